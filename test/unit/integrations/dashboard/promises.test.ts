/** What the dialogs for a cancellation, a rerun, a message and End sleep say, and what then happens. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import { describe, expect, it } from "vitest";
import { type Context, type Step, UnrecoverableError } from "../../../../src/index.ts";
import { failing } from "../../features/steps/step-functions.ts";
import { actionFixture } from "./action-fixture.ts";
import { pageOf } from "./page-of.ts";

const refused = (text: string) => ({ code: "state", message: expect.stringContaining(text) as string });

function setup(handler: (step: Step, context: Context, name: string) => Promise<unknown>) {
  const site = actionFixture(({ name }, context) => handler(context.step, context, name));
  const { get } = pageOf(site.world, "q");
  /** The names in each list of a preview that has some. */
  async function lists(name: string, input: object) {
    const reply = Object.entries<{ names?: string[] }>(await get(name, input));
    return Object.fromEntries(reply.flatMap(([list, { names = [] }]) => (names.length > 0 ? [[list, names]] : [])));
  }
  const stepOf = async (id: string, name: string) =>
    ((await get("run", { id })).run.steps as { name: string; decided?: object }[]).find((step) => step.name === name);
  return { ...site, get, lists, stepOf };
}

describe("the dialog that cancels a workflow", () => {
  const undone: string[] = [];
  const charge = (step: Step, name = "charge") => step.run(name, () => {}, { undo: () => void undone.push(name) });
  const slowRetry = { commit: true, attempts: 2, backoff: "1h" } as const;

  it.each([false, true])(
    "promises no undo of a step that a rerun has kept (no worker has seen it: %s)",
    async (isNew) => {
      undone.length = 0;
      let runs = 0;
      const { lists, started, queue, world, finished } = setup(async (step) => {
        await charge(step);
        await charge(step, "label");
        if (await step.run("check", () => runs++ > 0)) await step.sleep("pause", "1d");
      });
      const { id } = await started();
      if (isNew) await queue.pause();
      await queue.retry(id, { state: "completed", fromStep: "label" });
      await world.clock.advance(1);
      expect(await lists("cancelPreview", { id })).toEqual({ kept: ["charge"], ...(!isNew && { undos: ["label"] }) });
      await queue.cancel(id);
      await queue.resume();
      await finished({ id }, "dead");
      expect(undone).toEqual(isNew ? [] : ["label"]);
    },
  );

  it.each([
    ["in a shield", { unlessCommitted: ["charge"], shielded: ["ship"], inDoubt: ["ship"] }, []],
    ["outside a shield", { undos: ["charge"], inDoubt: ["ship"] }, ["charge"]],
    ["with an undo", { undos: ["ship", "charge"], inDoubtWithUndo: ["ship"] }, ["charge"]],
  ])("warns of a commit that has lost its reply, %s", async (place, promised, refunds) => {
    undone.length = 0;
    const send = ({ attempt }: { attempt: number }) => attempt > 1 || failing("timeout")();
    const ship = (step: Step) =>
      step.run("ship", send, { ...slowRetry, ...(place === "with an undo" && { undo() {} }) });
    const { lists, started, queue, finished } = setup(async (step) => {
      await charge(step);
      await (place === "in a shield" ? step.shield(ship) : ship(step));
    });
    const { id } = await started();
    expect(await lists("cancelPreview", { id })).toEqual(promised);
    await queue.cancel(id);
    await finished({ id }, "dead");
    expect(undone).toEqual(refunds);
  });

  it("is refused if a commit has lost its reply since it was opened", async () => {
    const { post, see, intent, started, approve } = setup(async (step) => {
      await charge(step);
      await step.wait("approve");
      await step.run("ship", failing("timeout"), slowRetry);
    });
    const { id } = await started();
    const seen = await see(id, "cancelPreview");
    await approve(id);
    expect(await post("changeJob", { id, change: "cancel", ...intent(seen) })).toEqual(refused("A commit step has"));
  });

  it("says that a job whose handler has returned still completes", async () => {
    undone.length = 0;
    const { get, lists, started, queue, finished } = setup(async (step) => {
      await step.onFailure("notify", () => {});
      void step.run("receipt", failing("down"), { attempts: 2, backoff: "1h" });
      await charge(step);
    });
    const { id } = await started();
    expect((await get("cancelPreview", { id })).completes).toBe(true);
    expect(await lists("cancelPreview", { id })).toEqual({ kept: ["charge"] });
    await queue.cancel(id);
    await finished({ id });
    expect(undone).toEqual([]);
  });
});

describe("the dialog that reruns a workflow", () => {
  it("does not say that the children of children.run run again", async () => {
    let pages = 0;
    const { lists, started, post, finished } = setup(async (step, { children }, name) => {
      if (name === "page") return ++pages;
      await step.run("load", () => {});
      await step.run("split", () => {});
      await children.run({ pages: { queueName: "q", name: "page" } });
      return await step.run("merge", () => {});
    });
    const { id } = await finished(await started());
    expect(await lists("redoneSteps", { id, step: "split" })).toEqual({
      kept: ["load"],
      repeated: ["split", "merge"],
      children: ["pages"],
    });
    await post("retryFromStep", { id, step: "split", state: "completed" });
    await finished({ id });
    expect(pages).toBe(1);
  });

  it("warns of a commit that has lost its reply, and would get a new key", async () => {
    const { lists, started, queue } = setup((step) =>
      Promise.all([
        step.run("quote", () => {}),
        step.run("ship", failing("timeout"), { commit: true, attempts: 2, backoff: "1h" }),
      ]),
    );
    const { id } = await started();
    await queue.cancel(id, "stuck", { force: true });
    expect(await lists("redoneSteps", { id, step: "ship" })).toHaveProperty("inDoubt", ["ship"]);
    expect(await lists("redoneSteps", { id, step: "quote" })).toEqual({ repeated: ["quote"], resumed: ["ship"] });
  });

  it("tells a step that keeps its key from one that gets a new one", async () => {
    const { lists, started } = setup((step) =>
      Promise.all([step.run("quote", () => {}), step.run("ship", () => Promise.reject(new UnrecoverableError("no")))]),
    );
    const { id } = await started();
    expect(await lists("redoneSteps", { id, step: "quote" })).toEqual({ repeated: ["quote"], resumed: ["ship"] });
  });
});

describe("a message", () => {
  const review = (step: Step, name = "manager") => step.wait(name, { for: ["approve", "reject"], timeout: "1h" });
  const reject = { step: "manager", name: "reject" };

  it("is refused, also from a new page, while its wait has an unread answer", async () => {
    const { post, see, intent, started, queue, stepOf } = setup((step) => review(step));
    const { id } = await started();
    const old = await see(id);
    await queue.pause();
    await queue.send(id, "approve");
    expect((await stepOf(id, "manager"))?.decided).toEqual({ by: "message", message: "approve" });
    expect(await post("sendMessage", { id, ...reject, ...intent(old) })).toEqual(refused("has received a message"));
    const fresh = intent(await see(id));
    expect(await post("sendMessage", { id, ...reject, ...fresh })).toEqual(refused("already has an answer"));
  });

  it("is refused if the answer is behind many other messages", async () => {
    const { post, started, queue } = setup((step) => review(step));
    const { id } = await started();
    await queue.pause();
    await Promise.all(Array.from({ length: 120 }, () => queue.send(id, "note", "x".repeat(4000))));
    await queue.send(id, "approve");
    expect(await post("sendMessage", { id, ...reject })).toEqual(refused("already has an answer"));
  });

  it("is refused if an answer arrives just before it", async () => {
    const { post, see, intent, started, queue, beforeWrite } = setup((step) => review(step));
    const { id } = await started();
    await queue.pause();
    beforeWrite(() => queue.send(id, "approve"));
    expect(await post("sendMessage", { id, ...reject, ...intent(await see(id)) })).toMatchObject({ code: "state" });
  });

  it("is refused after a timeout that no worker has seen", async () => {
    const { post, started, queue, world } = setup((step) => review(step));
    const { id } = await started();
    await queue.pause();
    await world.clock.advance("1h");
    expect(await post("sendMessage", { id, ...reject })).toEqual(refused("has timed out"));
  });

  it.each([
    ["race", refused("race has ended")],
    ["all", { warnings: [expect.any(String)] }],
  ] as const)("beside an answered wait in Promise.%s", async (method, reply) => {
    const { post, started, queue } = setup((step) => Promise[method]([step.wait("approve"), step.wait("reject")]));
    const { id } = await started();
    await queue.pause();
    await queue.send(id, "approve");
    expect(await post("sendMessage", { id, step: "reject", name: "reject" })).toEqual(reply);
  });

  it("is refused if another wait would take it", async () => {
    const { post, started } = setup((step) => Promise.all([review(step, "finance"), review(step)]));
    const { id } = await started();
    expect(await post("sendMessage", { id, ...reject })).toEqual(refused('"finance" would take it'));
    expect(await post("sendMessage", { id, ...reject, step: "finance" })).toEqual({});
  });

  it("reaches a cancelled job only for a wait in a shield", async () => {
    const { post, see, intent, started, queue, stepOf } = setup((step) =>
      Promise.all([review(step), step.shield((step) => step.wait("returned"))]),
    );
    const { id } = await started();
    await queue.pause();
    await queue.cancel(id);
    expect((await stepOf(id, "manager"))?.decided).toEqual({ by: "ending" });
    const seen = await see(id);
    for (const input of [reject, { name: "note" }])
      expect(await post("sendMessage", { id, ...input, ...intent(seen) })).toEqual(refused("has been cancelled"));
    expect(await post("sendMessage", { id, step: "returned", name: "returned" })).not.toHaveProperty("code");
  });
});

describe("End sleep", () => {
  const pay = (step: Step) =>
    step.run("pay", ({ attempt }) => attempt > 1 || failing("down")(), { attempts: 2, backoff: "1h" });

  it.each([
    ["pay", ["pay completed", "trial waiting"]],
    ["trial", ["pay waiting", "trial completed"]],
  ])("ends only %s", async (step, expected) => {
    const { post, see, intent, started, states, world } = setup((step) =>
      Promise.all([pay(step), step.sleep("trial", "30d")]),
    );
    const job = await started();
    expect(await post("endSleep", { id: job.id, step, ...intent(await see(job.id)) })).toEqual({});
    await world.drain();
    expect(await states(job)).toEqual(expected);
  });

  it("waits for a branch that polls, and is not outdated by it", async () => {
    const { post, see, intent, queue, states, world } = setup(async (step) => {
      const poll = async () => {
        for (let turn = 0; turn < 4; turn++) {
          await step.sleep(`pause-${turn}`, "3s");
          await step.run(
            `poll-${turn}`,
            () => new Promise((resolve) => world.ports.clock.after(1000, () => resolve(0))),
          );
        }
      };
      await Promise.all([step.sleep("trial", "30d"), poll()]);
    });
    const job = await queue.add("flow", {});
    await world.clock.advance("1s");
    const seen = await see(job.id);
    await world.clock.advance("6500ms");
    expect(await job.getState()).toBe("active");
    const reply = post("endSleep", { id: job.id, step: "trial", ...intent(seen) });
    await world.clock.advance("20s");
    expect([await reply, (await states(job))[0]]).toEqual([{}, "trial completed"]);
  });

  it("leaves the sleep of the same name that follows a restart", async () => {
    const { post, see, intent, started, world } = setup(async (step) => {
      await step.sleep("nap", "1h");
      await step.restart({});
    });
    const { id } = await started();
    const seen = await see(id);
    await world.clock.advance("61m");
    expect(await post("endSleep", { id, step: "nap", ...intent(seen) })).toEqual(refused("another sleep"));
  });

  it("overrides changeDelay for its own step alone", async () => {
    const { post, started, queue, world } = setup((step) =>
      Promise.all([step.sleep("a", "1h"), step.sleep("b", "1h")]),
    );
    const { id } = await started();
    await queue.changeDelay(id, "5h");
    const dueAt = world.clock.now() + 5 * 3_600_000;
    await post("endSleep", { id, step: "a" });
    await world.drain();
    expect(await queue.getSteps(id)).toMatchObject([{ state: "completed" }, { state: "waiting", dueAt }]);
  });
});
