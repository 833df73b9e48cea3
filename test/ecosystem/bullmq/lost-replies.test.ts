/** The backend neither loses nor repeats a job when a connection is cut after the server has run a call. */

import { expect, it, onTestFinished, vi } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";
import { Session } from "../../../src/integrations/bullmq/session.ts";
import { EchoMQError } from "../../../src/protocol/errors.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { Application, emitted } from "./application.ts";

/** Loses the reply to the first call with each of `words` among its arguments. */
function setup(...words: string[]) {
  const engine = new EmbeddedEngine({ ports: nodePorts() });
  const left = new Set(words);
  const act = engine.act.bind(engine);
  engine.act = async (command, keys, args) => {
    const reply = await act(command, keys, args);
    if (args.some((word) => left.delete(word)))
      throw new EchoMQError("disconnected", "cut", { details: { sent: true } });
    return reply;
  };
  const app = new Application(createBackend({ connection: engine }), { connection: {} });
  onTestFinished(() => app.close().then(() => engine.close()));
  return { app, engine, left };
}

it("adds jobs and flows once", async () => {
  const { app, left } = setup("single", "leaf");
  expect((await app.queue.add("single", {})).id).toBe("1");
  const { job } = await app.flows.add({
    name: "root",
    queueName: "main",
    children: [{ name: "leaf", queueName: "main" }],
  });
  expect([left.size, await app.queue.getJobCounts()]).toMatchObject([0, { waiting: 2, "waiting-children": 1 }]);
  expect(await job.getDependenciesCount()).toMatchObject({ unprocessed: 1 });
});

it("runs each job once and in order when the lost call finished one and claimed the next", async () => {
  const { app, left } = setup("done", "fail");
  await app.queue.addBulk(["a", "fails", "c"].map((name) => ({ name, data: {} })));
  const ran: string[] = [];
  const worker = app.worker(async ({ name }) => {
    ran.push(name);
    if (name === "fails") throw new Error("no");
  });
  await Promise.all([emitted(worker, "completed", 2), emitted(worker, "failed")]);
  expect([left.size, ran]).toEqual([0, ["a", "fails", "c"]]);
  for (const id of ["2", "3"]) expect(await app.queue.getJob(id)).toMatchObject({ attemptsMade: 1, stalledCounter: 0 });
});

it("does not mistake another job with the same generated ID for its own earlier add", async () => {
  const { app } = setup();
  const generateIds = vi.spyOn(Session.prototype, "generateIds");
  onTestFinished(() => generateIds.mockRestore());
  const add = (...names: string[]) => app.queue.addBulk(names.map((name) => ({ name, data: name })));
  await add("a", "b");
  generateIds.mockReturnValueOnce(generateIds.mock.results[0]!.value as never);
  await add("c", "d");
  expect((await app.queue.getWaiting()).map(({ name }) => name)).toEqual(["a", "b", "c", "d"]);
});

it.each([
  ["disconnected", 11],
  ["permission", 1],
] as const)("gives up on a call that keeps failing with %s after %i tries", async (code, tries) => {
  const { app, engine } = setup();
  const job = await app.queue.add("a", {});
  const act = vi.spyOn(engine, "act").mockRejectedValue(new EchoMQError(code, "no", { details: { sent: true } }));
  await expect(job.updateProgress(1)).rejects.toBeInstanceOf(Error);
  expect(act).toHaveBeenCalledTimes(tries);
  act.mockRestore();
});
