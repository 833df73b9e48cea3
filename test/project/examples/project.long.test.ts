/** A copy of examples/project, outside the repository, with the packed tarball. */

import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { packedOf } from "../../../scripts/release/npm-pack.mjs";
import { startProgram } from "../../ecosystem/web/start-program.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";
import { ConsumerProject } from "../package/consumer-project.ts";
import { readText, root } from "../tidy/repository.ts";

const folder = suiteFolder();
const server = useServer({ tcp: true });
let project: ConsumerProject;

beforeAll(async () => {
  project = new ConsumerProject(folder, { url: server().url });
  const filter = (path: string) => basename(path) !== "node_modules";
  cpSync(join(root, "examples/project"), folder, { recursive: true, filter });
  const { filename } = packedOf(await project.run("npm", "pack", root, "--ignore-scripts", "--json"));
  await project.run("npm", "install", "--ignore-scripts", filename);
}, 600_000);

function start(command: string, env: Record<string, string> = {}) {
  return startProgram(command.split(" "), { PATH: process.env["PATH"]!, PORT: "0", ...env }, folder);
}

async function clientOf(web: ReturnType<typeof start>) {
  const origin = (await web.prints(/http:\/\/[\d.:]+\n/)).trim();
  return async (path: string, tenant: string, body = "") =>
    (await fetch(`${origin}/trials/${path}`, { method: "POST", headers: { "x-tenant": tenant }, body })).status;
}

it("compiles, and passes its own tests", async () => {
  project.env["NODE_TEST_CONTEXT"] = undefined;
  expect(await project.run("npm", "test")).toMatch(/^. pass 3\n. fail 0$/m);
});

it("starts with one command and no server", async () => {
  const app = start("npm start", { npm_config_update_notifier: "false" });
  await app.prints(/Schedulers: 2 added/);
  const post = await clientOf(app);
  expect(await post("ada@example.com", "acme")).toBe(200);
  await app.prints(/\[acme send\] Mailed "Welcome" to ada@example.com/);
  expect([
    await post("nobody", "acme"),
    await post("ada@example.com", "initech"),
    await post("ada@example.com/subscribe", "globex", '{"plan":"yearly"}'),
    await post("ada@example.com/subscribe", "acme", '{"plan":"free"}'),
    await post("ada@example.com/subscribe", "acme", "{"),
    await post("ada@example.com/subscribe", "acme", '{"plan":"yearly"}'),
  ]).toEqual([422, 401, 404, 422, 400, 200]);
  await app.prints(/\[acme trial\] Charged the yearly plan/);
});

it("continues a trial after a release with the README's commands", async () => {
  const [, release = ""] = /For each release:\n\n```sh\n(.*?)\n```/s.exec(readText("examples/project/README.md"))!;
  const [check = "", deploy = "", startWorker = "", startWeb = ""] = release.split("\n");
  const env = { ECHOMQ_URL: server().url };
  Object.assign(project.env, env);
  const [oldWorker, web] = [start(startWorker, env), start(startWeb, env)];
  const post = await clientOf(web);
  await post("ada@example.com", "acme");
  await oldWorker.prints(/Mailed "Welcome"/);
  expect(await oldWorker.stop("SIGTERM")).toBe(0);

  expect(await project.run("sh", "-c", check)).toContain("checked one job: 0 would be blocked");
  expect(await project.run("sh", "-c", deploy)).toContain("Schedulers: 2 added, 0 removed");
  const worker = start(startWorker, env);
  await post("ada@example.com/subscribe", "acme", '{"plan":"monthly"}');
  // At 07:00 UTC the worker also mails digests, but to the owners.
  expect(await worker.prints(/Mailed "[^"]+" to ada@/)).toBe('Mailed "Your receipt" to ada@');
  expect([await worker.stop("SIGTERM"), await web.stop("SIGTERM")]).toEqual([0, 0]);
});
