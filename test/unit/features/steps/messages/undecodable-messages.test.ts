/** A message that a worker cannot decode ruins no workflow. */

import { describe, expect, it } from "vitest";
import type { Handler, Step, StepInfo, WorkerOptions } from "../../../../../src/index.ts";
import { json, withEncryption } from "../../../../../src/integrations/codec/index.ts";
import { stepWorld, warningsOf } from "../../../../support/worlds/test-world.ts";
import { setToDie } from "../set-to-die.ts";

const key = (id: string) => ({ id, key: new Uint8Array(32).fill(id.length) });
const codec = withEncryption(json, { keys: [key("old")], required: true });

async function setup(decide: (step: Step) => Promise<unknown>, options: WorkerOptions = {}) {
  const handler: Handler = async (_, { step }) => {
    const decision = await decide(step);
    // The job is replayed with the skipped message still in its mailbox.
    await step.sleep("rest", "1s");
    return decision;
  };
  const base = stepWorld(handler, { worker: { codec, ...options }, queue: { codec } });
  const { world, queue } = base;
  const job = await base.started();
  const read = async () => (await queue.getJob(job.id))!;
  return {
    ...base,
    job,
    handler,
    read,
    sendPlain: (name = "approve") => world.queue("q").send(job.id, name, "plain"),
    send: (data = "ada") => queue.send(job.id, "approve", data),
    resultSoon: () =>
      world
        .advance("1m")
        .then(read)
        .then(({ returnValue }) => returnValue),
  };
}

const approval = (step: Step, name = "review") =>
  step.wait(name, { for: "approve", timeout: "1d" }).then((message) => message?.data ?? "expired");

const DECISIONS: Record<string, (step: Step) => Promise<unknown>> = {
  "a timeout": approval,
  "step.race": async (step) => {
    const { value } = await step.race("race", {
      async approved(own) {
        const { data } = await own.wait("review", { for: "approve" });
        return await own.run("book", () => data);
      },
      expired: (own) => own.sleep("day", "1d").then(() => "expired"),
    });
    return value;
  },
  "Promise.race": async (step) => {
    const message = await Promise.race([step.wait("review", { for: "approve" }), step.sleep("day", "1d")]);
    return message?.data ?? "expired";
  },
};

describe.each(Object.entries(DECISIONS))("plain text at a wait with %s", (_, decide) => {
  it("is reported once and kept, and the next good message is taken", async () => {
    const { world, queue, job, read, sendPlain, send, resultSoon } = await setup(decide);
    await Promise.all([sendPlain(), sendPlain()]);
    await world.advance("1h");
    expect((await read()).blocked).toBeUndefined();
    await send();
    expect(await resultSoon()).toBe("ada");
    const wait = ((await queue.getSteps(job.id)) as StepInfo[]).find(({ name }) => name === "review");
    expect(wait?.failures).toMatchObject([{ error: { code: "invalid_payload" } }]);
    expect(warningsOf(world, 'skipped a message at step "review"')).toHaveLength(1);
    expect(warningsOf(world, "2 unread")).toHaveLength(1);
  });

  it("blocks the job when its time is up, until the message is sent again", async () => {
    const { world, read, sendPlain, send, resultSoon } = await setup(decide);
    await sendPlain();
    await world.advance("25h");
    const message = expect.stringContaining('"approve" is not encrypted') as unknown;
    expect((await read()).blocked).toMatchObject({ reason: "failing", expected: "review", message });
    await send();
    expect(await resultSoon()).toBe("ada");
  });

  it("times out once an operator has discarded it", async () => {
    const { world, queue, job, sendPlain, resultSoon } = await setup(decide);
    await Promise.all([sendPlain(), sendPlain()]);
    await world.advance("25h");
    await expect(queue.completeStep(job.id, "review", "ada")).rejects.toMatchObject({ code: "invalid_step" });
    await queue.completeStep(job.id, "review");
    expect(await resultSoon()).toBe("expired");
    expect(warningsOf(world, "unread")).toEqual([]);
  });

  it("holds nothing if it has another name, or arrives too late", async () => {
    const { world, worker, start, sendPlain, resultSoon } = await setup(decide);
    await sendPlain("other");
    await worker.close();
    await world.advance("25h");
    await sendPlain();
    start();
    expect(await resultSoon()).toBe("expired");
  });
});

it.each<[string, (step: Step) => Promise<unknown>[]]>([
  ["the wait", (step) => [DECISIONS["Promise.race"]!(step), step.sleep("nap", "1h")]],
  ["the sleep", (step) => [approval(step), Promise.race([step.sleep("nap", "1h"), step.wait("alarm")])]],
])("a parallel sleep ends on time if only %s is in a race", async (_, branches) => {
  const { world, job, sendPlain, states } = await setup((step) => Promise.all(branches(step)));
  await sendPlain();
  await world.advance("2h");
  expect(await states(job)).toEqual(expect.arrayContaining(["review waiting", "nap completed"]));
});

it("a later wait blocks for the same message, and can discard it", async () => {
  const { world, queue, job, read, sendPlain, send, resultSoon } = await setup(async (step) => [
    await approval(step),
    await step.wait("withdrawn", { for: "approve", timeout: 0 }),
  ]);
  await sendPlain();
  await send();
  await world.advance("1m");
  expect((await read()).blocked).toMatchObject({ expected: "withdrawn" });
  await queue.completeStep(job.id, "withdrawn");
  expect(await resultSoon()).toEqual(["ada", null]);
});

it("a request to discard spares plain text that arrives later", async () => {
  const { world, queue, job, read, sendPlain } = await setup(approval);
  await expect(queue.completeStep(job.id, "review")).rejects.toMatchObject({ code: "invalid_step" });
  await sendPlain();
  await world.advance("1m");
  await queue.completeStep(job.id, "review");
  await sendPlain();
  await world.advance("25h");
  expect((await read()).blocked).toMatchObject({ expected: "review" });
});

it("a job that is set to die blocks too, and a deploy that reads plain text frees it", async () => {
  const { world, worker, handler, read, sendPlain, resultSoon } = await setup(approval, setToDie());
  await sendPlain();
  await world.advance("25h");
  expect((await read()).blocked).toMatchObject({ expected: "review" });
  await worker.close();
  world.worker("q", handler, { codec: withEncryption(json, { keys: [key("old")] }), removeOnComplete: false });
  await world.advance("10m");
  expect(await resultSoon()).toBe("plain");
});

it("a cancellation ends an overdue wait", async () => {
  const { world, queue, job, sendPlain, finished } = await setup(approval);
  await sendPlain();
  await world.advance("25h");
  await queue.cancel(job.id, "withdrawn");
  expect((await finished(job, "dead")).lastError).toContain("withdrawn");
});

it("a missing key blocks the job, and each completeStep discards one such message", async () => {
  const { world, queue, job, read, send, resultSoon } = await setup(async (step) => {
    await step.run("charge", () => {}, { undo() {} });
    return await approval(step);
  });
  const stranger = world.queue("q", { codec: withEncryption(json, { keys: [key("newer")] }) });
  await Promise.all([stranger.send(job.id, "approve", "bob"), stranger.send(job.id, "approve", "eve")]);
  await send();
  await world.advance("23h");
  const blocked = { error: expect.stringContaining("unknown_key") as unknown };
  expect((await read()).blocked).toMatchObject({ ...blocked, stopped: "expired" });
  await queue.completeStep(job.id, "review");
  await world.advance("20h");
  expect((await read()).blocked).toMatchObject(blocked);
  await queue.completeStep(job.id, "review");
  expect(await resultSoon()).toBe("ada");
});
