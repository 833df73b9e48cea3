/**
 * A child's report to its parent and a kept outcome usually hold only a text. A reason or an error that
 * equals one of EchoMQ's own texts must still have the outcome of any other text.
 */

import { describe, expect, it, vi } from "vitest";
import {
  type EchoMQError,
  FlowProducer,
  type Handler,
  type JobDeath,
  UnrecoverableError,
} from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { FIXED_TEXTS } from "../../../support/fixed-texts.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { setToDie } from "../steps/set-to-die.ts";
import { failing, untilAborted } from "../steps/step-functions.ts";

const ENCRYPTED = { codec: withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] }) };

const BUSY: Handler = (job, context) => job.updateProgress("busy").then(() => untilAborted(context as never));
const SLEEPING: Handler = (_, { step }) => step.sleep("wait", "1h");
const withUndo =
  (undo: () => unknown, then: Handler = SLEEPING): Handler =>
  async (job, context) => {
    await context.step.run("reserve", () => {}, { undo, undoAttempts: 1 });
    await then(job, context);
  };

describe.each([
  ["in clear", {}],
  ["with encryption", ENCRYPTED],
])("%s", (_, codec) => {
  function setUp(handlers: Record<string, Handler>, worker = {}) {
    const setup = stepWorld(handlers, { queue: codec, worker: { ...codec, ...worker } });
    const { world, queue } = setup;
    /** The virtual clock waits neither for a busy handler nor for encryption. */
    const until = <Value>(read: () => Promise<Value>) =>
      vi.waitUntil(() => world.clock.advance(20).then(read), { interval: 1, timeout: 4000 });
    const untilDead = (id: string) => until(async () => (await queue.getState(id)) === "dead");
    /** Returns the ID of the job with this name once it is busy, suspended or dead. */
    const underway = (name: string) =>
      until(async () => {
        const [found] = (await queue.searchJobs({ name })).jobs;
        const job = found && (await queue.getJob(found.id));
        return (job?.progress === "busy" || job?.state === "scheduled" || job?.state === "dead") && job.id;
      });
    return { ...setup, until, untilDead, underway };
  }

  /** A workflow that catches the failure of its call. A child that had crashed would block it instead. */
  async function called(ship: Handler) {
    const deaths: JobDeath["reason"][] = [];
    const onPoison = vi.fn();
    const flow: Handler = (_, { step }) =>
      step.call("ship", { queueName: "q", name: "ship", opts: { attempts: 1 } }).catch(() => "caught");
    const setup = setUp({ flow, ship }, { onPoison, ...setToDie("ship") });
    const { queue, worker, until, untilDead, underway } = setup;
    worker.on("dead", (_, death) => void deaths.push(death.reason));
    const { id } = await queue.add("flow", {});
    const childId = await underway("ship");
    async function outcome() {
      await untilDead(childId);
      const result = await until(() => queue.getJob(id).then((job) => job?.returnValue ?? job?.blocked?.stopped));
      const child = (await queue.getJob(childId))?.deathReason;
      return { result, child, hasCrashed: deaths.includes("crashed") || onPoison.mock.calls.length > 0 };
    }
    return { ...setup, childId, outcome };
  }

  /** The state of a parent in another queue, which starts early after a child's failure and not after its removal. */
  async function parentAfter(ship: Handler, reason?: string) {
    const { world, queue, underway, untilDead } = setUp({ ship });
    const flows = new FlowProducer({ connection: world.connection, queues: { q: codec } });
    const children = [
      { queueName: "q", name: "ship", opts: { attempts: 1, continueParentOnFailure: true } },
      { queueName: "idle", name: "other" },
    ];
    const { job } = await flows.add({ queueName: "parents", name: "order", children });
    await flows.close();
    const childId = await underway("ship");
    if (reason !== undefined) await queue.cancel(childId, reason);
    await untilDead(childId);
    await world.clock.advance("1m");
    return await world.queue("parents").getState(job.id);
  }

  describe.each(["any other text", ...FIXED_TEXTS])("%j", (text) => {
    describe("as the reason to cancel", () => {
      const CANCELLED = { result: "caught", child: "cancelled", hasCrashed: false };

      it.each<[string, Handler, boolean]>([
        ["a running job", BUSY, false],
        ["a workflow", SLEEPING, false],
        ["a workflow by force", SLEEPING, true],
        ["a workflow with an undo", withUndo(() => {}), false],
        ["a workflow whose undo fails", withUndo(failing("no refund")), false],
      ])("%s fails its call", async (_, ship, force) => {
        const { queue, childId, outcome } = await called(ship);
        await queue.cancel(childId, text, { force });
        expect(await outcome()).toEqual(CANCELLED);
      });

      it("by force is no crash when the clean-up is retried", async () => {
        const { queue, childId, outcome } = await called(withUndo(() => {}));
        await queue.cancel(childId, text, { force: true });
        expect(await outcome()).toEqual(CANCELLED);
        await queue.retry(childId, { cleanUp: true });
        expect(await outcome()).toEqual(CANCELLED);
      });

      it("a child continues its parent", async () => {
        expect(await parentAfter(BUSY, text)).toBe("pending");
      });

      it.each([false, true])("reaches a hook as a cancellation (force: %s)", async (force) => {
        const hook = vi.fn();
        const { queue, underway, untilDead } = setUp({
          flow: (job, context) => context.step.onFailure("notice", hook).then(() => SLEEPING(job, context)),
        });
        const { id } = await queue.add("flow", {});
        await underway("flow");
        await queue.cancel(id, text, { force });
        if (force) await queue.retry(id, { cleanUp: true });
        await untilDead(id);
        expect(hook.mock.calls).toMatchObject([[{ error: { code: "cancelled", details: { reason: text } } }]]);
      });
    });

    describe.each([
      ["a thrown string", vi.fn<() => Promise<never>>().mockRejectedValue(text)],
      ["an error's message", () => Promise.reject(new Error(text))],
    ])("as %s", (_, fail) => {
      it.each<[string, Handler]>([
        ["a job", fail],
        ["a workflow with an undo", withUndo(() => {}, fail)],
        ["a workflow whose undo fails", withUndo(fail, fail)],
      ])("of %s fails its call", async (_, ship) => {
        const { outcome } = await called(ship);
        expect(await outcome()).toEqual({ result: "caught", child: "failed", hasCrashed: false });
      });

      it("of a child continues its parent", async () => {
        expect(await parentAfter(fail)).toBe("pending");
      });

      it("is a failure in the kept outcome of a deleted job", async () => {
        const { queue, until } = setUp({ flow: fail });
        const { id } = await queue.add("flow", {}, { attempts: 1, removeOnFail: true, keepResult: "1h" });
        await until(async () => (await queue.getState(id)) === "absent");
        const { message, details } = (await queue.result(id).catch((error: unknown) => error)) as EchoMQError;
        expect(message).toBe(`Job ${id} is dead: ${String(details["error"])}`);
        expect(details["cancelled"]).toBeUndefined();
      });
    });
  });

  it.each(["Unrecoverable", "UnrecoverableError: Declined", "Declined"])(
    "a dying job's hook gets the same error after a cancellation with the reason %j",
    async (reason) => {
      const hook = vi.fn().mockRejectedValueOnce(new Error("The mailer is down"));
      const { queue, underway, untilDead } = setUp({
        async flow(_, { step }) {
          await step.onFailure("notice", hook);
          throw new UnrecoverableError("Declined");
        },
      });
      const { id } = await queue.add("flow", {}, { backoff: "1s" });
      await underway("flow");
      await queue.cancel(id, reason);
      await untilDead(id);
      const call = [{ error: { name: "UnrecoverableError", message: "Declined" } }];
      expect(hook.mock.calls).toMatchObject([call, call]);
    },
  );
});
