/** docs/recipes/nextjs.md, as it is printed, on the newest Next.js. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { ConsumerProject } from "../../project/package/consumer-project.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { freePort } from "../../support/server/start-server.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { APP, writeRecipe } from "../web/recipe-project.ts";
import { startProgram } from "../web/start-program.ts";

const RECIPE = readText("docs/recipes/nextjs.md");

/** Its request is still in progress when the worker has closed. */
const SLOW_ROUTE = `
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

export async function POST() {
  const signal = once(process, "SIGTERM");
  console.log("answering");
  await signal;
  return new Response(await sleep(2000, "answered"));
}
`;

/** The mount in the HTTP guide. */
const API_ROUTE = `
import { Queue } from "echomq";
import { createHttpApi } from "echomq/http";

const api = createHttpApi({ queues: [new Queue("mail")], basePath: "/api", authorize: () => true });
${/^\| Next\.js \| `(.+?)`/m.exec(readText("docs/guide/http-api.md"))![1]};
`;

const fileOf = (path: string, code: string) => `\n\`\`\`js\n// ${path}\n${code}\n\`\`\`\n`;

const server = useServer({ tcp: true });
const folder = suiteFolder();
let project: ConsumerProject;

beforeAll(async () => {
  project = new ConsumerProject(folder, { url: server().url });
  const { filename } = packedOf(await project.run("npm", "pack", root, "--ignore-scripts", "--json"));
  await project.run("npm", "install", "--prefer-online", "--no-prefer-offline", filename, "next", "react", "react-dom");
  process.stdout.write(await project.run("npm", "ls"));
  writeRecipe(
    folder,
    RECIPE + fileOf("app/slow/route.js", SLOW_ROUTE) + fileOf("app/api/[...path]/route.js", API_ROUTE),
  );
  // `next start` runs the same build as the standalone server. `agentUpgrade` would check for updates.
  project.write("next.config.mjs", 'export default { output: "standalone", experimental: { agentUpgrade: false } };');
  await project.run(project.bin("next"), "build");
}, 900_000);

beforeEach(async () => void (await server().command("FLUSHALL")));

/** Runs a command that the recipe prints. */
function start(command: string, port = 0) {
  expect(RECIPE).toContain(command);
  const flags = command.includes(".bin/next") ? ["--hostname=127.0.0.1"] : [];
  const env = { ...project.env, ECHOMQ_URL: server().url, HOSTNAME: "127.0.0.1", PORT: String(port) };
  return startProgram([...command.split(" "), ...flags], env, folder);
}

async function startNext(command: string) {
  const port = await freePort();
  const next = start(command, port);
  await next.prints(/Ready/);
  const post = (path: string, body: object) =>
    fetch(`http://127.0.0.1:${port}${path}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(body),
    });
  return { ...next, post, origin: `http://127.0.0.1:${port}` };
}

it.for(["node_modules/.bin/next start", "node .next/standalone/server.js"])(
  "%s finishes its job and its request on SIGTERM, and ends its streams",
  async (command) => {
    const next = await startNext(command);
    const { id } = (await (await next.post("/signup", { email: "slow" })).json()) as { id: string };
    await next.prints(/sending to slow/);
    await next.post("/api/queues/mail/jobs", { name: "later", opts: { jobId: "later", delay: "1h" } });
    const events = await fetch(`${next.origin}/api/queues/mail/jobs/later/events`);
    const slow = next.post("/slow", {});
    await next.prints(/answering/);
    expect([await next.terminate(), await (await slow).text()]).toEqual([143, "answered"]);
    await next.prints(/sent to slow/);
    expect(await events.text()).toMatch(/^retry: /);
    const queue = new Queue("mail", { connection: server().url });
    onTestFinished(() => queue.close());
    expect(await queue.getJob(id)).toBeUndefined();
  },
);

it("next dev runs an edited handler, and no old one", async () => {
  const next = await startNext("node_modules/.bin/next dev");
  const worker = start("node --watch worker.mjs");
  await next.post("/signup", { email: "ada" });
  await worker.prints(/sent to ada/);

  project.write("app.mjs", APP.replace("sent to", "mailed to"));
  const route = "app/signup/route.js";
  project.write(route, readFileSync(join(folder, route), "utf8").replace("id: job.id", "edited: true"));
  await worker.prints(/Restarting/);
  const signUp = async () => (await next.post("/signup", { email: "bob" })).text();
  await expect.poll(signUp, { timeout: 120_000 }).toContain("edited");
  await worker.prints(/mailed to bob/);
  const queue = new Queue("mail", { connection: server().url });
  onTestFinished(() => queue.close());
  await expect.poll(() => queue.workers(), { timeout: 60_000 }).toHaveLength(1);
});

it("a worker inside next dev warns that it keeps its old code", async () => {
  const code = `
    import { Worker } from "echomq";
    new Worker("inside", () => {}, { logger: { ...console, warn: console.log } });
    export const POST = () => new Response();
  `;
  writeRecipe(folder, fileOf("app/inside/route.js", code));
  const next = await startNext("node_modules/.bin/next dev");
  expect((await next.post("/inside", {})).status).toBe(200);
  expect(await next.prints(/A worker inside next dev.*/)).toContain("docs/recipes/nextjs.md");
});
