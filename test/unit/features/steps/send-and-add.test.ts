/** `send` with `add`: one workflow per key, which loses no message as it ends. */

import { expect, it, vi } from "vitest";
import type { Handler } from "../../../../src/index.ts";
import { stepWorld, timedWorld } from "./step-world.ts";

const add = { name: "flow", data: { plan: "free" } };

/** Reads messages until it has waited a minute for one, and then takes `lingerMs` to end. */
function reader(lingerMs = 0) {
  const seen: [id: string, data: unknown][] = [];
  const handler: Handler = async (job, { step }) => {
    for (let i = 0; ; i++) {
      const message = await step.wait(`next-${i}`, { for: "event", timeout: "1m" });
      if (message === undefined) break;
      await step.run(`note-${i}`, () => void seen.push([job.id, message.data]));
    }
    await step.sleep("linger", lingerMs);
    return job.data;
  };
  return { seen, handler, data: () => seen.map(([, data]) => data), jobs: () => new Set(seen.map(([id]) => id)).size };
}

it("adds one job for many messages, in call order also beside plain sends", async () => {
  const { handler, data, jobs } = reader();
  const { queue, world } = stepWorld(handler);
  const sends = [0, 1, 2, 3, 4, 5].map((n) => queue.send("ada", "event", n, n % 3 === 1 ? {} : { add }));
  expect(new Set(await Promise.all(sends))).toEqual(new Set(["sent"]));
  await world.drain();
  expect([data(), jobs()]).toEqual([[0, 1, 2, 3, 4, 5], 1]);
  expect(await queue.getJob("ada")).toMatchObject({ name: "flow", data: add.data, jobId: "ada" });
});

it.each([true, false])("passes unread messages and keys on, with removeOnComplete %s", async (removeOnComplete) => {
  const { handler, data, jobs } = reader(10_000);
  const { queue, world, worker } = stepWorld(handler, { worker: { removeOnComplete } });
  const completed = vi.fn();
  worker.on("completed", completed);
  const opts = { lane: "a", priority: 3, deadline: "100s" } as const;
  await queue.setLimits({ maxWaiting: 1 });
  await queue.send("ada", "event", 1, { add: { ...add, opts }, key: "one" });
  const first = (await queue.getJob("ada"))!;
  const result = first.result({ timeout: "1h" });
  await world.clock.advance("65s");
  await queue.updateData("ada", { plan: "changed" });
  await queue.send("ada", "event", 2, { add });
  await queue.send("ada", "event", 3);
  await world.clock.advance("10s");
  expect([await result, data(), jobs()]).toEqual([{ plan: "changed" }, [1, 2, 3], 2]);
  expect(await queue.getJob("ada")).toMatchObject({ state: "scheduled", data: add.data, lane: "a", priority: 3 });
  expect(await queue.send("ada", "event", 1, { add, key: "one" })).toBe("duplicate");
  await world.clock.advance("2m");
  expect(completed).toHaveBeenCalledTimes(2);
});

it("passes on a message that arrives while a handler without steps runs, but not forever", async () => {
  const warn = vi.fn();
  const runs = vi.fn();
  const logger = { debug() {}, info() {}, warn, error() {} };
  const { queue, world } = stepWorld(runs, { worker: { logger } });
  await queue.send("ada", "never read", 1, { add });
  await world.drain();
  expect(runs).toHaveBeenCalledTimes(2);
  expect(warn.mock.calls.join()).toContain("without reading its messages");
});

it("starts a new job beside a dead one, which keeps its error", async () => {
  const { queue, world } = stepWorld(async (_, { step }) => {
    if ((await step.wait("event")).data === "bad") throw new Error("no");
  });
  await queue.send("ada", "event", "bad", { add: { ...add, opts: { attempts: 1 } }, key: "k" });
  await world.drain();
  const dead = (await queue.getJob("ada"))!;
  expect(await queue.send("ada", "event", "bad", { add, key: "k" })).toBe("duplicate");
  await queue.send("ada", "event", "good", { add });
  await world.drain();
  expect([await dead.getState(), await queue.getState("ada")]).toEqual(["dead", "completed"]);
});

it("completes through an outage, once", async () => {
  let finish = () => {};
  const finished = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const { queue, world, worker } = timedWorld("1s", async (_, { step }) => {
    await step.wait("event");
    await finished;
  });
  const completed = vi.fn();
  worker.on("completed", completed);
  for (const n of [1, 2]) await queue.send("ada", "event", n, { add });
  await world.clock.advance(10);
  world.faults.outage("2s");
  finish();
  await world.clock.advance("10s");
  expect(completed).toHaveBeenCalledTimes(2);
});

it("stores nothing if the job is invalid or the queue is full", async () => {
  const { queue, worker } = stepWorld(() => {});
  await worker.close();
  const codeOf = (id: string, job: unknown) =>
    queue.send(id, "event", 1, { add: job as never }).catch((error: { code: string }) => error.code);
  expect(await codeOf("JOB0Nb1VTbfnu4", add)).toBe("invalid_job_id");
  expect(await codeOf("ada", { data: {} })).toBe("invalid_name");
  expect(await codeOf("ada", { ...add, opts: { jobId: "x" } })).toBe("unknown_option");
  expect(await codeOf("ada", { ...add, opts: { attempts: 0 } })).toBe("invalid_option");
  await queue.setLimits({ maxWaiting: 1 });
  expect([await codeOf("bob", add), await codeOf("ada", add), await codeOf("bob", add)]).toEqual([
    "sent",
    "backlog_full",
    "sent",
  ]);
  expect((await queue.searchJobs({})).jobs.map(({ jobId }) => jobId)).toEqual(["bob"]);
});
