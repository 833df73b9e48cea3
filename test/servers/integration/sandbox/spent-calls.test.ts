/** A sandbox holds a failed call and keeps a child's error encrypted, although only its worker has the keys. */

import { expect, it, onTestFinished } from "vitest";
import type * as Api from "../../../../src/index.ts";
import type * as Codecs from "../../../../src/integrations/codec/index.ts";
import type * as Testing from "../../../../src/integrations/testing/index.ts";
import { writeModule } from "./sandboxed.ts";

const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);
const { createTestWorld, dumpQueue } = require("echomq/testing") as typeof Testing;
const { json, withEncryption } = require("echomq/codec") as typeof Codecs;

const SOURCE = `
export default async (job, { step, children }) => {
  const label = { queueName: "printing", name: "label" };
  await step.run("charge", () => {}, { undo() {} });
  if (job.name === "required") return void (await children.run({ label }));
  await step.call("label", label).catch(async (error) => {
    await job.log(error.message);
    if (job.name === "reacting") await step.run("unlock", () => {});
    throw error;
  });
};`;

it("blocks orders until a retry, and stores no secret", { tags: "slow" }, async () => {
  const world = createTestWorld({ patience: "30s" });
  onTestFinished(() => world.close());
  const codec = withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32) }] });
  let isDown = true;
  world.worker("printing", () => (isDown ? Promise.reject(new Error("No paper for X0000042")) : undefined), { codec });
  const queues = { printing: { codec, defaultJobOptions: { attempts: 1 } } };
  world.worker("q", writeModule(SOURCE) as never, { sandbox: "thread", queues, removeOnComplete: false });
  const queue = world.queue("q");
  const jobs = await Promise.all(["call", "required", "reacting"].map((name) => queue.add(name, {})));
  async function read(): Promise<(Api.StoredJob | undefined)[]> {
    await world.advance("1s");
    await world.drain();
    return await Promise.all(jobs.map(({ id }) => queue.getJob(id)));
  }
  const blocked = (part: string) => ({ blocked: { stopped: "expired", part } });
  await expect.poll(read).toMatchObject([blocked("step"), blocked("child"), blocked("handler")]);
  expect(JSON.stringify(await dumpQueue(world.connection, "q"))).not.toContain("X0000042");
  isDown = false;
  for (const { id, name } of jobs) await queue.retry(id, name === "reacting" ? { fromStep: "label" } : {});
  await expect.poll(read).toMatchObject(jobs.map(() => ({ state: "completed" })));
});
