/** The newest Medusa on the newest BullMQ, switched to the backend as docs/guide/bullmq-backend.md says. */

import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { ConsumerProject } from "../../project/package/consumer-project.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder } from "../../support/temp-folder.ts";

const GUIDE = readText("docs/guide/bullmq-backend.md");

const server = useServer({ tcp: true });
const folder = suiteFolder();

async function install(): Promise<ConsumerProject> {
  const project = new ConsumerProject(folder, { url: server().url });
  Object.assign(project.env, { MEDUSA_DISABLE_TELEMETRY: "true", XDG_CONFIG_HOME: join(folder, "config") });
  // The variable only stops new events. Without this setting, Medusa still starts a detached sender when it exits.
  mkdirSync(join(folder, "config/medusa"), { recursive: true });
  project.write("config/medusa/config.json", '{ "telemetry": { "enabled": false } }');
  const { filename } = packedOf(await project.run("npm", "pack", root, "--ignore-scripts", "--json"));
  const add = (...names: string[]) =>
    project.run("npm", "install", "--ignore-scripts", "--prefer-online", "--no-prefer-offline", ...names);
  await add(filename, "bullmq", "ioredis");
  await project.run("npm", "pkg", "set", "overrides.bullmq=$bullmq");
  await add("@medusajs/framework", "@medusajs/event-bus-redis", "@medusajs/workflow-engine-redis");
  process.stdout.write(await project.run("npm", "ls"));
  project.write("use-echomq.cjs", /^require\("bullmq"\).*$/m.exec(GUIDE)![0]);
  cpSync(join(import.meta.dirname, "medusa"), folder, { recursive: true });
  return project;
}

it("Medusa retries a subscriber and a step, undoes a workflow and runs a schedule, as on BullMQ's own keys", async () => {
  const project = await install();
  const postgres = await startTestPostgres();
  onTestFinished(() => postgres.stop());
  const addresses = [`redis://127.0.0.1:${server().port}`, `${postgres.url}?sslmode=disable`];
  const run = (...more: string[]) => project.run(process.execPath, "main.cjs", ...addresses, ...more);
  const expected = 'result {"order":{"id":7},"subscriber":2,"charge":3,"release":1}';
  await run("migrate");
  expect(await run()).toContain(expected);

  await server().command("FLUSHALL");
  project.env["NODE_OPTIONS"] = "--require ./use-echomq.cjs";
  expect(await run()).toContain(expected);
  for (const prefix of ["bull", "RedisEventBusService"])
    expect(await server().command("KEYS", `${prefix}:*`)).toEqual([]);
  expect(await server().command("KEYS", "emq:{medusa-workflows}:*")).not.toEqual([]);
}, 900_000);
