/** A copy of examples/project, outside the repository, with the packed tarball. */

import { once } from "node:events";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { json } from "node:stream/consumers";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { startProgram } from "../../ecosystem/web/start-program.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { ConsumerProject } from "../package/consumer-project.ts";
import { readText, root } from "../tidy/repository.ts";

/** `test:newest` updates these. */
const TOOLS = [
  "pino",
  "@sentry/node",
  "@hono/otel",
  ...["api", "core", "context-async-hooks", "sdk-trace", "resources", "exporter-trace-otlp-http"].map(
    (name) => `@opentelemetry/${name}`,
  ),
];

const folder = suiteFolder();
const server = useServer({ tcp: true });
let project: ConsumerProject;

beforeAll(async () => {
  project = new ConsumerProject(folder, { url: server().url });
  const filter = (path: string) => basename(path) !== "node_modules";
  cpSync(join(root, "examples/project"), folder, { recursive: true, filter });
  const { filename } = packedOf(await project.run("npm", "pack", root, "--ignore-scripts", "--json"));
  const newest = process.env["ECHOMQ_NEWEST"] === "1" ? TOOLS.map((name) => `${name}@latest`) : [];
  // The locked versions would conflict with the peer ranges of a new major version.
  if (newest.length > 0) rmSync(join(folder, "package-lock.json"));
  await project.run("npm", "install", "--ignore-scripts", filename, ...newest);
}, 600_000);

function start(command: string, env: Record<string, string> = {}) {
  return startProgram(command.split(" "), { PATH: process.env["PATH"]!, PORT: "0", ...env }, folder);
}

async function clientOf(web: ReturnType<typeof start>) {
  const origin = await web.prints(/http:\/\/[\d.:]+(?=")/);
  const post = async (path: string, tenant: string, body = "") =>
    (await fetch(`${origin}/trials/${path}`, { method: "POST", headers: { "x-tenant": tenant }, body })).status;
  return { origin, post };
}

it("compiles, and passes its own tests", async () => {
  project.env["NODE_TEST_CONTEXT"] = undefined;
  expect(await project.run("npm", "test")).toMatch(/^. pass 7\n. fail 0$/m);
});

it("starts with one command and no server", async () => {
  const app = start("npm start", { npm_config_update_notifier: "false" });
  await app.prints(/Schedulers: 2 added/);
  const { origin, post } = await clientOf(app);
  expect(await post("ada@example.com", "acme")).toBe(200);
  await app.prints(/"tenantId":"acme","job":"send".*Mailed 'Welcome' to ada@example.com/);
  expect([
    await post("nobody", "acme"),
    await post("ada@example.com", "initech"),
    await post("ada@example.com/subscribe", "globex", '{"plan":"yearly"}'),
    await post("ada@example.com/subscribe", "acme", '{"plan":"free"}'),
    await post("ada@example.com/subscribe", "acme", "{"),
    await post("ada@example.com/subscribe", "acme", '{"plan":"yearly"}'),
  ]).toEqual([422, 401, 404, 422, 400, 200]);
  await app.prints(/"tenantId":"acme","job":"trial".*Charged the yearly plan/);
  const status = async () =>
    (await fetch(`${origin}/trials/ada@example.com`, { headers: { "x-tenant": "acme" } })).text();
  await expect.poll(status, { timeout: 60_000 }).toBe('{"state":"completed"}');
  expect((await fetch(`${origin}/queues/`)).status).toBe(200);
  expect(await (await fetch(`${origin}/queues/_api/overview?input={}`)).text()).toContain('"billing"');
});

it("continues a trial after a release with the README's commands", async () => {
  const [, release = ""] = /For each release:\n\n```sh\n(.*?)\n```/s.exec(readText("examples/project/README.md"))!;
  const [check = "", deploy = "", startWorker = "", startWeb = ""] = release.split("\n");
  const env = { ECHOMQ_URL: server().url };
  Object.assign(project.env, env);
  const [oldWorker, web] = [start(startWorker, env), start(startWeb, env)];
  const { post } = await clientOf(web);
  await post("ada@example.com", "acme");
  await oldWorker.prints(/Mailed 'Welcome'/);
  expect(await oldWorker.stop("SIGTERM")).toBe(0);

  expect(await project.run("sh", "-c", check)).toContain("checked one job: 0 would be blocked");
  expect(await project.run("sh", "-c", deploy)).toContain("Schedulers: 2 added, 0 removed");
  const worker = start(startWorker, env);
  await post("ada@example.com/subscribe", "acme", '{"plan":"monthly"}');
  // At 07:00 UTC the worker also mails digests, but to the owners.
  expect(await worker.prints(/Mailed '[^']+' to ada@/)).toBe("Mailed 'Your receipt' to ada@");
  expect(await project.run("npm", "run", "status")).toContain("No problems in 2 queues");
  expect([await worker.stop("SIGTERM"), await web.stop("SIGTERM")]).toEqual([0, 0]);
});

/** Starts the project with a mail provider that hangs up, and skips the backoffs. Sentry's transport only prints. */
const BROKEN_PROVIDER = `
import * as Sentry from "@sentry/node";
import { Queue } from "echomq";
import { mailer } from "./src/services.ts";

const { host } = new URL(process.env.OTEL_EXPORTER_OTLP_ENDPOINT);
const send = async ([, items]) => (console.log("sentry", JSON.stringify(items)), {});
const transport = () => ({ send, flush: async () => true });
const integrations = [Sentry.linkedErrorsIntegration()];
Sentry.init({ dsn: "http://key@" + host + "/1", transport, spotlight: false, defaultIntegrations: false, integrations });
mailer.send = (to) => to.startsWith("ada@") && fetch("http://" + host + "/mail", { method: "POST" });
await import("./src/dev.ts");
const queue = new Queue("mail");
setInterval(() => queue.promoteJobs({ retrying: true }), 50).unref();
`;

interface TraceExport {
  resourceSpans: { scopeSpans: { spans: { name: string; traceId: string; status: { message?: string } }[] }[] }[];
}

it("shows why its mail provider fails in the log, the error report and the trace", async () => {
  const exported: TraceExport[] = [];
  const outside = createServer((request, response) => {
    if (request.url === "/mail") request.socket.end();
    else void json(request).then((body) => exported.push(body as TraceExport) && response.end("{}"));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void outside.close());
  await once(outside, "listening");
  writeFileSync(join(folder, "broken.mjs"), BROKEN_PROVIDER);
  const endpoint = `http://127.0.0.1:${(outside.address() as AddressInfo).port}`;
  const app = start("node --import tsx broken.mjs", { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint });
  await (await clientOf(app)).post("ada@example.com", "acme");

  // The handler's own error says only "fetch failed".
  const cause = "other side closed";
  expect(await app.prints(/"level":40.*attempt 1.*\n/)).toContain(cause);
  const death = /(?:sentry |"level":50).*\n/;
  const [logged, reported] = [await app.prints(death), await app.prints(death)].sort();
  expect(logged).toMatch(new RegExp(`^"level":50.*${cause}`));
  expect(reported).toMatch(new RegExp(`^sentry .*"value":"${cause}"`));

  expect(await app.stop("SIGTERM")).toBe(0);
  const spans = exported
    .flatMap((body) => body.resourceSpans)
    .flatMap((resource) => resource.scopeSpans)
    .flatMap((scope) => scope.spans);
  const request = spans.find(({ name }) => name === "POST /trials/:email");
  const attempts = spans.filter(({ name, traceId }) => name === "process mail" && traceId === request?.traceId);
  expect(attempts.map(({ status }) => status.message)).toEqual(Array(10).fill(expect.stringContaining(cause)));
});
