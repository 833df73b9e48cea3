/** A worker in shared mode, after plain commands have left the keys as a protocol 3 client leaves them. */

import { describe, expect, it, onTestFinished } from "vitest";
import { inspectQueue } from "../../../../../src/features/doctor/doctor.ts";
import { FlowProducerCore } from "../../../../../src/features/queue/flow-producer.ts";
import { QueueCore } from "../../../../../src/features/queue/queue.ts";
import { Repeats } from "../../../../../src/features/scheduler/repeat-commands.ts";
import { WorkerCore } from "../../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../../src/features/worker/worker-options.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { EmbeddedEngine } from "../../../../../src/storage/embedded/embedded-engine.ts";
import { failCalls } from "../../../../support/fail-calls.ts";

function setup(wireVersion = "echomq:3.0.0") {
  const ports = createTestPorts();
  const { clock, logger } = ports;
  const engine = new EmbeddedEngine({ ports, wireVersion });
  const lease = { engine, release: async () => {} };
  const queue = new QueueCore<Record<string, unknown>>("q", lease, { node: 1 });
  const raw = (command: string, suffix: string, ...args: unknown[]) =>
    engine.command([command, `emq:{q}:${suffix}`, ...args.map(String)]);
  const move = async (id: string, from: string, to: string, state: string) => {
    await raw("ZREM", from, id);
    await raw("ZADD", to, state === "active" ? clock.now() + 3_600_000 : 0, id);
    await raw("HSET", `job:${id}`, "state", state);
  };
  const claim = async (id: string) => {
    await move(id, "pending", "active", "active");
    await raw("HINCRBY", `job:${id}`, "attempts", 1);
  };
  const complete = async (id: string) => {
    for (const set of ["pending", "active"]) await raw("ZREM", set, id);
    await raw("DEL", `job:${id}`);
  };
  const runs: string[] = [];
  const handler = (job: { name: string; attempt: number }) => {
    runs.push(job.name);
    if (job.name === "flaky" && job.attempt === 1) throw new Error("once");
  };
  const work = async (options: WorkerOptions = {}) => {
    const worker = new WorkerCore("q", handler, lease, options);
    onTestFinished(async () => void (await Promise.all([worker.close(), clock.advance(1000)])));
    await clock.advance(5000);
  };
  const findings = async () => (await inspectQueue(engine, "q")).findings;
  const flows = new FlowProducerCore(lease, { node: 2 });
  return { clock, logger, engine, queue, flows, raw, move, claim, complete, runs, work, findings };
}

describe("a worker in shared mode", () => {
  it("unblocks an ordered lane once its retry is promoted, and keeps the order", async () => {
    const { clock, queue, move, runs, work, findings } = setup();
    await queue.lane("a").ordered(true);
    const { id } = await queue.add("flaky", 1, { lane: "a", backoff: "1h" });
    await work();
    await queue.add("second", 2, { lane: "a", lifo: true });
    await work();
    expect(runs).toEqual(["flaky"]);
    await move(id, "schedule", "g:a:pending", "pending");
    await clock.advance(5000);
    expect(runs).toEqual(["flaky", "flaky", "second"]);
    expect(await findings()).toEqual([]);
  });

  it.each(["completed", "dead"])(
    "releases a follower on a later page once its holder is %s",
    { tags: "slow" },
    async (end) => {
      const { clock, queue, move, claim, complete, runs, work } = setup();
      let holder = "";
      for (let at = 0; at <= 100; at++) {
        const options = { deduplication: { id: `d${at}`, keepLastIfActive: true } };
        holder = (await queue.add("holder", 1, options)).id;
        await claim(holder);
        await queue.add(`follower ${at}`, 2, options);
      }
      await work();
      expect(runs).toEqual([]);
      await (end === "dead" ? move(holder, "active", "dead", "dead") : complete(holder));
      await clock.advance(7000);
      expect(runs).toEqual(["follower 100"]);
    },
  );

  it("does not start a cancelled job that was retried", async () => {
    const { queue, move, claim, runs, work } = setup();
    const jobs = [await queue.add("cancelled", 1), await queue.add("other", 1)];
    for (const { id } of jobs) await claim(id);
    await queue.cancel(jobs[0].id, "stop");
    for (const { id } of jobs) await move(id, "active", "schedule", "scheduled");
    await work();
    expect(runs).toEqual(["other"]);
    expect(await queue.getState(jobs[0].id)).toBe("dead");
  });

  it.each([3, 4])("leaves nothing of a released parent that protocol %i completes", async (protocol) => {
    const { flows, raw, move, complete, runs, work, findings } = setup();
    const child = { name: "child", queueName: "q" };
    const { job, children } = await flows.add({ name: "parent", queueName: "q", children: [child] });
    await complete(children[0].job.id);
    await raw("SET", `job:${job.id}:dependencies`, 0);
    await raw("HSET", `job:${job.id}:processed`, children[0].job.id, "1");
    await move(job.id, "pending", "pending", "pending");
    if (protocol === 3) await complete(job.id);
    await work();
    expect(runs).toEqual(protocol === 3 ? [] : ["parent"]);
    expect(await raw("ZCARD", "awaiting")).toBe(0);
    expect(await findings()).toEqual([]);
  });

  it("deletes orphaned names and logs, but not live names or keys that protocol 3 may read", async () => {
    const { queue, raw, complete, work } = setup();
    const named = await queue.add("a", 1, { jobId: "done" });
    const foreign = await queue.add("a", 1);
    await raw("SET", "de:theirs", foreign.id);
    await queue.add("a", 1, { jobId: "live", delay: "1h" });
    await raw("HSET", `job:${foreign.id}:processed`, named.id, "1");
    for (const { id } of [named, foreign]) {
      await raw("RPUSH", `job:${id}:logs`, "line");
      await complete(id);
    }
    await work();
    const exist = (...keys: string[]) => Promise.all(keys.map((key) => raw("EXISTS", key)));
    expect(await exist("de:%id:done", `job:${named.id}:logs`)).toEqual([0, 0]);
    expect(await exist("de:%id:live", "de:theirs", `job:${foreign.id}:processed`)).toEqual([1, 1, 1]);
  });

  it("warns once if it may not scan", async () => {
    const { engine, logger, work } = setup();
    failCalls(engine, "command", { error: new EchoMQError("permission", "NOPERM"), only: ([name]) => name === "SCAN" });
    await work();
    expect(logger.messages("warn")).toEqual([expect.stringContaining("not permitted to delete orphaned keys")]);
  });

  it.each([
    [{}, 0],
    [{ flowRelay: true }, 1],
    [{ flowRelay: true, schedulers: false }, 0],
  ])("with %j fires a protocol 3 repeat %i times", async (options, count) => {
    const { engine, runs, work } = setup();
    await new Repeats(engine).register("q", "old", { everyMs: 60_000, template: "1" });
    await work(options);
    expect(runs).toHaveLength(count);
  });
});

it("runs no repairs outside shared mode", async () => {
  const { queue, raw, complete, work } = setup("echomq:4.0.0");
  await complete((await queue.add("a", 1, { jobId: "done" })).id);
  await work();
  expect(await raw("EXISTS", "de:%id:done")).toBe(1);
});
