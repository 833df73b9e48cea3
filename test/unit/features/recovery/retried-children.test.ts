/** Which children a workflow's retry or cancellation removes, stops or leaves alone. */

import { describe, expect, it } from "vitest";
import type { JobOptions, RetrySkip } from "../../../../src/index.ts";
import { type Code, child, loggedShop } from "../steps/logged-shop.ts";
import { failing } from "../steps/step-functions.ts";
import { asUndoneEarlier } from "../steps/undone-earlier.ts";

const waits: Code = (step) => step.wait("go");
const calls =
  (name: string, opts?: JobOptions): Code =>
  (step) =>
    step.call("call", child(name, opts));
const refunded =
  (code: Code): Code =>
  (step, work, context) =>
    step.run("charge", work("charge"), { undo: work("refund") }).then(() => code(step, work, context));
const stuck: Code = (step) => step.run("book", () => {}, { undo: failing("no"), undoAttempts: 1 }).then(failing("no"));

describe("redoing a call", () => {
  it.each<[string, string, JobOptions, string | undefined]>([
    ["removes a dead child", "ship", {}, undefined],
    ["removes a dead child that has cleaned up", "undone", {}, undefined],
    ["removes a completed child with a jobId", "pack", { jobId: "one" }, undefined],
    ["keeps any other completed child", "pack", {}, "completed"],
    ["keeps a child whose clean-up has failed", "stuck", {}, "dead"],
  ])("%s", async (_, name, opts, state) => {
    const { queue, run, childOf, settled } = loggedShop({
      stuck,
      undone: refunded(failing("no")),
      flow: (step) => step.call("call", child(name, opts)).then(failing("no")),
    });
    const id = await run();
    const old = await childOf(id);
    await settled(queue.retry(id, { fromStep: "call" }));
    expect((await queue.getJob(old))?.state).toBe(state);
    expect(await childOf(id)).not.toBe(old);
  });

  it("keeps a job that existed before the call", async () => {
    const { queue, run, settled, done } = loggedShop({ flow: calls("pack", { jobId: "one" }) });
    const old = await run("pack", { jobId: "one" });
    await settled(queue.retry(await run(), { fromStep: "call", state: "completed" }));
    expect([await queue.getState(old), done]).toEqual(["completed", ["pack"]]);
  });

  it("repeats the grandchildren that were undone or failed, but no other", async () => {
    const { queue, run, settled, done, down } = loggedShop({
      flow: calls("middle"),
      async middle(step, work) {
        await step.call("label", child("label", { jobId: "label" }));
        await step.call("pack", child("pack", { jobId: "pack" }), { undo: work("unpack") });
        await step.call("ship", child("ship", { jobId: "ship" }));
      },
    });
    const id = await run();
    down.clear();
    await settled(queue.retry(id, { fromStep: "call" }));
    expect(done).toEqual(["label", "pack", "unpack", "pack", "ship"]);
  });

  it("cancels the unfinished child of a blocked job", async () => {
    const { queue, world, run, childOf, settled, code } = loggedShop({
      waits,
      flow: (step) => step.version(2).then(() => Promise.all([step.call("call", child("waits")), step.wait("poke")])),
    });
    const id = await run();
    const old = await childOf(id);
    code["flow"] = (step) => step.version(1).then(() => step.wait("poke"));
    await settled(queue.send(id, "poke"));
    expect(await queue.getBlockedCount()).toBe(1);
    await queue.retry(id, { fromStep: "call" });
    await world.clock.advance(100);
    expect([await queue.getState(id), await queue.getBlockedCount()]).toEqual(["completed", 0]);
    expect(await queue.send(old, "go")).toMatch(/finished|gone/);
  });
});

describe("a bulk retry of a call's dead child", () => {
  const catches =
    (react: Code): Code =>
    (step, work, context) =>
      step.call("call", child("ship")).catch(() => react(step, work, context));

  it.each<[string, Code, boolean]>([
    ["has gone on", refunded(catches(waits)), false],
    ["has completed without another step", refunded(catches(() => {})), false],
    ["has rolled back", refunded(catches((step) => step.rollback("back").then(() => step.wait("go")))), true],
    ["has rolled back with nothing to undo", catches((step) => step.rollback("back")), true],
    [
      "rolled back before the call",
      refunded((step, ...rest) => step.rollback("back").then(() => catches(waits)(step, ...rest))),
      false,
    ],
    ["is in a backoff, and may yet undo", refunded(catches(failing("no"))), true],
    ["is in a backoff, without undos", catches(failing("no")), false],
  ])("whose parent %s", async (_, flow, isSkipped) => {
    const { queue, run, childOf } = loggedShop({ flow }, { worker: { workflows: { flow: { ifExhausted: "dead" } } } });
    const id = await run("flow", { attempts: 2, backoff: "1h" });
    const skips: RetrySkip[] = [];
    expect(await queue.retryJobs({}, { onSkip: (skip) => skips.push(skip) })).toBe(isSkipped ? 0 : 1);
    expect(skips).toEqual(
      isSkipped ? [{ id: await childOf(id), reason: "rolled_back", cause: { id, queueName: "q" } }] : [],
    );
  });

  it.each<[string, Code, number]>([
    ["waits for it again", calls("ship"), 1],
    ["adds a new child", refunded(calls("ship")), 0],
    ["goes on without it", catches((step, work) => step.run("post", work("ship"))), 0],
  ])("whose parent's pending retry %s", async (_, flow, count) => {
    const { queue, world, run } = loggedShop({ flow });
    const id = await run();
    await asUndoneEarlier(world);
    await queue.pause();
    await queue.retry(id);
    expect(await queue.retryJobs({})).toBe(count);
  });

  it("finds a parent in another queue that has yet to handle the failure", async () => {
    const { queue, world, run } = loggedShop({
      flow: (step) => step.call("call", { queueName: "post", name: "ship" }),
    });
    const id = await run();
    await queue.pause();
    world.worker("post", failing("no"), { attempts: 1 }).on("dead", () => {});
    await world.clock.advance(10);
    const skips: RetrySkip[] = [];
    await world.queue("post").retryJobs({}, { onSkip: (skip) => skips.push(skip) });
    expect(skips).toMatchObject([{ reason: "rolled_back", cause: { id, queueName: "q" } }]);
  });

  it("is skipped if a later job with its parent's jobId was cancelled", async () => {
    const { queue, settled } = loggedShop({
      flow: (step) => step.wait("go").then(() => step.call("call", child("ship"))),
    });
    for (let sent = 0; sent < 3; sent++) await settled(queue.send("ada", "go", sent, { add: { name: "flow" } }));
    const { id } = (await queue.getJob("ada"))!;
    await queue.cancel("ada");
    const skips: RetrySkip[] = [];
    expect(await queue.retryJobs({}, { onSkip: (skip) => skips.push(skip) })).toBe(0);
    expect(skips.filter(({ reason, cause }) => reason === "cancelled" && cause?.id === id)).toHaveLength(4);
  });

  it("leaves the parent dead if the job that its call joined was cancelled", async () => {
    const { queue, world, run, settled } = loggedShop({ waits, flow: refunded(calls("waits", { jobId: "one" })) });
    const joined = await run("waits", { jobId: "one" });
    const id = await run();
    await settled(queue.cancel(joined));
    await asUndoneEarlier(world);
    const skips: RetrySkip[] = [];
    await queue.retryJobs({ name: "flow" }, { onSkip: (skip) => skips.push(skip) });
    expect(skips).toEqual([{ id, reason: "cancelled", cause: { id: joined, queueName: "q" } }]);
  });
});

describe("a cancellation", () => {
  const call =
    (name: string): Code =>
    (step) =>
      step.call(name, child("waits", { jobId: name }));
  const own =
    (name: string): Code =>
    (_step, _work, { children }) =>
      children.run({ part: child("waits", { jobId: name }) });

  it.each([
    ["spares a shielded call, but no other", call, call, false, "scheduled"],
    ["spares a shielded call, but not children.run", call, own, false, "scheduled"],
    ["spares a shielded children.run, but no call", own, call, false, "scheduled"],
    ["with force spares nothing", call, own, true, "dead"],
  ])("%s", async (_, inside, outside, force, state) => {
    const { queue, run, settled } = loggedShop({
      waits,
      flow: (step, ...rest) =>
        step
          .sleep("nap", 1)
          .then(() =>
            Promise.all([step.shield((shielded) => inside("in")(shielded, ...rest)), outside("out")(step, ...rest)]),
          ),
    });
    await settled(queue.cancel(await run(), "left", { force }));
    expect([await queue.getState("in"), await queue.getState("out")]).toEqual([state, "dead"]);
    expect((await queue.getJob("out"))?.lastError).toContain("left");
  });

  it.each([
    [false, "scheduled"],
    [true, "dead"],
  ])("with force %s leaves the child of a clean-up %s", async (force, state) => {
    const { queue, run, settled } = loggedShop({
      waits,
      flow: (step, ...rest) => step.wait("go").catch(() => step.shield(() => call("refund")(step, ...rest))),
    });
    const id = await run();
    await settled(queue.cancel(id));
    await settled(queue.cancel(id, "again", { force }));
    expect(await queue.getState("refund")).toBe(state);
  });

  it.each<[string, Code, boolean, string]>([
    ["reaches its dead child", calls("ship", { jobId: "one" }), false, "finished"],
    [
      "spares a dead child in a shield",
      (step, ...rest) => step.shield((s) => calls("ship", { jobId: "one" })(s, ...rest)),
      false,
      "kept",
    ],
    ["spares a dead job that its call joined", calls("ship", { jobId: "one" }), true, "kept"],
  ])("of a dead workflow %s", async (_, flow, exists, outcome) => {
    const { queue, run, settled } = loggedShop({ flow });
    if (exists) await run("ship", { jobId: "one", delay: 15 });
    await settled(queue.cancel(await run()));
    expect(await queue.send("one", "note", 1, { ifDead: "keep" })).toBe(outcome);
  });

  it("of a dead workflow stops a child that has been retried", async () => {
    const { queue, run, settled, down, childOf } = loggedShop({
      flow: calls("parcel"),
      parcel: (step, work) => step.run("ship", work("ship")).then(() => step.wait("go")),
    });
    const id = await run();
    down.clear();
    await settled(queue.retry(await childOf(id)));
    await settled(queue.cancel(id));
    expect(await queue.getState(await childOf(id))).toBe("dead");
  });

  it("reaches below a child that has a message but no steps", async () => {
    const { queue, childOf, run, settled } = loggedShop({
      waits,
      flow: (step) => step.call("call", { ...child("pack"), children: [child("waits", { jobId: "leaf" })] }),
    });
    const id = await run();
    expect(await queue.send(await childOf(id), "early")).toBe("sent");
    await settled(queue.cancel(id));
    expect(await queue.getState("leaf")).toBe("dead");
  });
});
