/** An option that only a deploy can correct never makes a workflow undo its work. */

import { describe, expect, it } from "vitest";
import type { Context, Handler, JobOptions, Queue, Step } from "../../../../../src/index.ts";
import { effectLog, stepWorld } from "../step-world.ts";

const TIMESTAMP = Date.UTC(2030, 0);
const KEY = { idempotencyKey: "welcome" } as JobOptions;
const AGE = { removeOnComplete: { age: 3_600_000 } } as unknown as JobOptions;

const mail = (opts: JobOptions | false) => ({ queueName: "mail", name: "send", data: {}, opts: opts || {} });

/** The part of a workflow between its charge and its shipment, with the option or after its correction. */
type Middle = (step: Step, isWrong: boolean, more: { mails: Queue; children: Context["children"] }) => Promise<unknown>;

const STEPS: Record<string, Middle> = {
  "idempotencyKey in step.add": (step, isWrong) => step.add("x", mail(isWrong && KEY)),
  "an age in step.call": (step, isWrong) => step.call("x", mail(isWrong && AGE)),
  "an age in a call's child": (step, isWrong) => step.call("x", { ...mail({}), children: [mail(isWrong && AGE)] }),
  "a timestamp in step.call": (step, isWrong) => step.call("x", mail({}), { deadline: isWrong ? TIMESTAMP : "1h" }),
  "a timestamp in step.sleep": (step, isWrong) => step.sleep("x", isWrong ? TIMESTAMP : "1s"),
  "a timestamp in step.wait": (step, isWrong) => step.wait("x", { timeout: isWrong ? TIMESTAMP : "1s" }),
  "a timestamp in step.run": (step, isWrong) => step.run("x", () => {}, { timeout: isWrong ? TIMESTAMP : "1s" }),
};

describe.each([false, true])("with a version: %s", (hasVersion) => {
  function setup(middle: Middle, isWrong = true) {
    const { done, effect } = effectLog();
    const code = { isWrong };
    const handler: Handler = async (_, { step, children }) => {
      if (hasVersion) await step.version(1);
      await step.run("charge", effect("charge"), { undo: effect("refund") });
      await middle(step, code.isWrong, { mails, children });
      await step.run("ship", effect("ship"));
    };
    const tools = stepWorld(handler, { worker: { attempts: 2 } });
    const mails = tools.world.queue("mail");
    const sendMails = () => tools.world.worker("mail", () => {});
    const blockOf = async ({ id }: { id: string }) => (await tools.queue.getJob(id))?.blocked;
    return { ...tools, done, code, sendMails, blockOf };
  }

  it.each(
    Object.entries<Middle>({
      ...STEPS,
      "an age in children.run": (_, isWrong, { children }) => children.run({ x: mail(isWrong && AGE) }),
      "an age in children.add": (_, isWrong, { children }) =>
        children.add({ x: mail(isWrong && AGE) }).then(() => children.wait()),
      "idempotencyKey outside steps": (_, isWrong, { mails }) => mails.add("send", {}, isWrong ? KEY : {}),
    }),
  )("%s blocks the job until a deploy corrects it", async (_, middle) => {
    const { world, done, code, started, finished, sendMails, blockOf } = setup(middle);
    sendMails();
    const job = await started();
    const first = await blockOf(job);
    expect(first).toMatchObject({ reason: "error", message: expect.stringContaining("a deploy that corrects") });
    await world.advance("2m");
    expect([(await blockOf(job))?.since, done]).toEqual([first?.since, ["charge"]]);
    code.isWrong = false;
    await world.advance("3m");
    expect([(await finished(job)).blocked, done]).toEqual([undefined, ["charge", "ship"]]);
  });

  it.each(Object.entries(STEPS))("%s does not hold up a cancellation", async (_, middle) => {
    const { queue, done, started, finished } = setup(middle);
    const job = await started();
    await queue.cancel(job.id);
    await finished(job, "dead");
    expect(done).toEqual(["charge", "refund"]);
  });

  it.each(Object.entries(STEPS))("%s is replayed if its step has ended", async (_, middle) => {
    const { world, queue, done, code, started, finished, sendMails } = setup(async (step, ...more) => {
      await middle(step, ...more);
      await step.wait("go");
    }, false);
    sendMails();
    const job = await started();
    await world.advance("5s");
    code.isWrong = true;
    await queue.send(job.id, "go");
    await finished(job);
    expect(done).toEqual(["charge", "ship"]);
  });

  it("a wait that has begun with a timestamp still takes its message", async () => {
    const wait: Middle = (step, isWrong) => step.wait("go", { timeout: isWrong ? TIMESTAMP : `${TIMESTAMP}ms` });
    const { queue, done, code, started, finished } = setup(wait, false);
    const job = await started();
    code.isWrong = true;
    await queue.send(job.id, "go");
    await finished(job);
    expect(done).toEqual(["charge", "ship"]);
  });

  it("a call whose child is running waits for the correction, and no catch block runs", async () => {
    const call: Middle = (step, isWrong) => step.call("x", mail(isWrong && AGE)).catch(() => step.rollback("refund"));
    const { world, queue, done, code, finished, sendMails, blockOf } = setup(call, false);
    const job = await queue.add("flow", {});
    await world.advance("1s");
    code.isWrong = true;
    sendMails();
    await world.advance("1m");
    expect(await blockOf(job)).toMatchObject({ expected: "x" });
    code.isWrong = false;
    await world.advance("2m");
    await finished(job);
    expect(done).toEqual(["charge", "ship"]);
  });

  it("an add in a step's function is tried again after the job's attempts", async () => {
    const add: Middle = (step, isWrong, { mails }) =>
      step.run("x", async () => void (await mails.add("send", {}, isWrong ? KEY : {})));
    const { world, done, code, started, finished } = setup(add);
    const job = await started();
    await world.advance("20m");
    expect(done).toEqual(["charge"]);
    code.isWrong = false;
    await world.advance("20m");
    await finished(job);
    expect(done).toEqual(["charge", "ship"]);
  });
});
