/** The defaults that a definition chooses. */

import { describe, expect, it } from "vitest";
import { checkReplay, type Step } from "../../../../src/index.ts";
import { ACME, billing, mail, openWorld } from "./defined-world.ts";

const MINUTE = 60_000;

describe("retries", () => {
  it.each(["job", "step", "undo"] as const)("a failing %s gets ten attempts over 21 to 43 minutes", async (kind) => {
    const world = openWorld();
    const times: number[] = [];
    const fail = (): never => {
      times.push(world.clock.now());
      throw new Error("down");
    };
    world.worker(mail, { send: fail, count: fail });
    world.worker(billing, {
      async trial(_job, { step }) {
        await step.run("charge", kind === "step" ? fail : () => 1, kind === "undo" ? { undo: fail } : {});
        await step.run("ship", () => Promise.reject(new Error("no stock")), { attempts: 1 });
      },
    });
    const { id } = await (kind === "job" ? world.queue(mail).add("send", ACME) : world.queue(billing).add("trial"));
    await world.waitForState(id, "dead");
    expect(times).toHaveLength(10);
    expect(times.at(-1)! - times[0]!).toBeGreaterThan(21 * MINUTE);
    expect(times.at(-1)! - times[0]!).toBeLessThan(43 * MINUTE);
  });

  it("the add comes before the job's opts, and those before the worker's options", async () => {
    const world = openWorld();
    const runs: Record<string, number> = {};
    const fail = ({ id }: { id: string }): never => {
      runs[id] = (runs[id] ?? 0) + 1;
      throw new Error("down");
    };
    world.worker(mail, fail, { attempts: 4 });
    const queue = world.queue(mail);
    const jobs = [
      await queue.add("count", ACME, { attempts: 3 }),
      await queue.add("count", ACME),
      await queue.add("send", ACME),
    ];
    await world.drain({ scheduled: true });
    expect(jobs.map(({ id }) => runs[id])).toEqual([3, 2, 4]);
  });
});

it("a declared result can be read for a minute after its job is deleted", async () => {
  const world = openWorld();
  world.worker(mail, { send() {}, count: () => 7 });
  const queue = world.queue(mail);
  const { id } = await queue.add("count", ACME, { jobId: "monthly" });
  await world.clock.advance("59s");
  expect([await queue.getState(id), await queue.result("monthly")]).toEqual(["absent", 7]);
});

describe("versions", () => {
  /** Starts a workflow under one handler, and continues it under another. */
  async function deploy(before: (step: Step) => Promise<unknown>, after: (step: Step) => Promise<unknown>) {
    const world = openWorld();
    const queue = world.queue(billing);
    const handlersOf = (run: typeof before) => billing.handlers({ trial: (_job, { step }) => run(step) });
    const old = world.worker(billing, handlersOf(before));
    const { id } = await queue.add("trial", {}, { removeOnComplete: false });
    await world.drain();
    await old.close();
    const report = await checkReplay(queue, handlersOf(after));
    world.worker(billing, handlersOf(after));
    await world.clock.advance("2h");
    return { world, report, job: await queue.getJob(id), blocked: await queue.getBlockedCount() };
  }
  const sleeps = (step: Step) => step.sleep("pause", "1h");

  it("a workflow has version 1 until its handler declares another", async () => {
    const { world, job, report } = await deploy(sleeps, async (step) => {
      const version = await step.version(2);
      await sleeps(step);
      return version;
    });
    expect([job?.returnValue, report.versions]).toEqual([1, [{ name: "trial", version: 1, count: 1 }]]);
    expect(world.logger.messages("warn")).toEqual([]);
  });

  it("a failure before the first step does not make the job an unversioned one", async () => {
    const { job } = await deploy(
      () => Promise.reject(new Error("not yet")),
      (step) => step.version(2),
    );
    expect(job?.returnValue).toBe(2);
  });

  it.each([
    ["renames a step", sleeps, (step: Step) => step.sleep("nap", "1h"), 'Expected step.sleep("pause")'],
    ["removes all steps", sleeps, async () => 1, 'returned before it called step.sleep("pause")'],
    ["goes back to version 1", (step: Step) => step.version(2).then(() => sleeps(step)), sleeps, "needs version 2"],
  ])("a deploy that %s blocks the job", async (_, before, after, text) => {
    const { blocked, report } = await deploy(before, after);
    expect([blocked, report.blocked[0]?.message]).toEqual([1, expect.stringContaining(text)]);
  });

  it("a wait for children before the first step is a step too", async () => {
    const world = openWorld();
    world.worker(mail, { send() {}, count: () => 7 });
    world.worker(billing, {
      async trial(_job, { step, children }) {
        const { count } = await children.run({ count: mail.job("count", ACME) });
        await step.sleep("first", "1h");
        await step.sleep("second", "1h");
        return count;
      },
    });
    const queue = world.queue(billing);
    const { id } = await queue.add("trial", {}, { removeOnComplete: false });
    await world.waitForState(id, "completed");
    expect((await queue.getJob(id))?.returnValue).toBe(7);
  });

  it("a workflow that started without a definition finishes as version 0", async () => {
    const world = openWorld();
    const old = world.worker("billing", (_job, { step }) => sleeps(step));
    const { id } = await world.queue("billing").add("trial", {}, { removeOnComplete: false });
    await world.drain();
    await old.close();
    world.worker(billing, { trial: (_job, { step }) => sleeps(step).then(() => "done") });
    await world.waitForState(id, "completed");
    expect((await world.queue(billing).getJob(id))?.returnValue).toBe("done");
  });
});
