/** An order waits for its payment, is cancelled, and resumes on code that has other steps. */

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Context, Handler, Step, WorkerJob } from "../../../../../src/index.ts";
import { always, effectLog, failing, timedWorld } from "../step-world.ts";

type Style = "catch" | "undo";

/** Code before the charge, and between it and the shipment. The handler returns if `before` gives "stop". */
interface Code {
  /** Whether another branch runs beside the order, and gets further. */
  readonly isParallel?: boolean;
  readonly before?: (context: Context, done: string[], job: WorkerJob) => Promise<unknown>;
  readonly between?: (context: Context, done: string[]) => Promise<unknown>;
}

const RESULT = { ok: true, status: "fine", customer: { name: "a" }, items: [1] };
const REFUNDED = ["charge", "refund"];
const paid = ({ step }: Context) => step.wait("paid");

async function cancelAfterDeploy(style: Style, oldCode: Code, newCode: Code, resumesFirst = false) {
  const { done, effect } = effectLog();
  const orderOf =
    ({ before, between = paid }: Code): Handler =>
    async (job, context) => {
      const { step } = context;
      if ((await before?.(context, done, job)) === "stop") return "stopped";
      await step.run("charge", effect("charge"), style === "undo" ? { undo: effect("refund") } : {});
      try {
        await between(context, done);
        return await step.run("ship", effect("ship"));
      } catch (error) {
        if (style === "catch") await step.run("refund", effect("refund"));
        throw error;
      }
    };
  const handlerOf =
    (code: Code): Handler =>
    (job, context) => {
      if (job.name === "child") return RESULT;
      const { step } = context;
      const other = code.isParallel && step.sleep("pick", 500).then(() => step.wait("packed"));
      return Promise.all([orderOf(code)(job, context), other]).then(([result]) => result);
    };
  const { world, queue, worker, start, started, finished } = timedWorld("5m", handlerOf(oldCode));
  const job = await started();
  await world.clock.advance("1s");
  await worker.close();
  const next = start(handlerOf(newCode));
  if (resumesFirst) await queue.send(job.id, "paid").then(() => world.clock.advance("1s"));
  await queue.cancel(job.id);
  const retryOn = async (code: Code) => {
    await next.close();
    await queue.retry(job.id, { cleanUp: true });
    start(handlerOf(code));
    return await finished(job, "dead");
  };
  return { done, world, queue, retryOn, dead: await finished(job, "dead") };
}

describe.each<Style>(["catch", "undo"])("with a refund in %s", (style) => {
  it("a new wait and a new result at the top do not prevent the refund", async () => {
    const before = async ({ step }: Context) => {
      await step.wait("review");
      return (await step.run("audit", () => RESULT)).customer.name;
    };
    expect((await cancelAfterDeploy(style, {}, { before })).done).toEqual(REFUNDED);
  });

  it("the order does not ship once its approval stage is removed", async () => {
    const between = ({ step }: Context) => step.run("ask", () => {}).then(() => step.wait("approved"));
    const { done, dead } = await cancelAfterDeploy(style, { between }, { between: async () => {} });
    expect(done).toEqual(REFUNDED);
    expect(dead.cleanUp).not.toBe("failed");
  });

  it("a refund behind a new early return is reported, and a retry on other code makes it", async () => {
    const before = async ({ step }: Context) => ((await step.wait("review"))?.data === "yes" ? "go" : "stop");
    const { done, dead, retryOn } = await cancelAfterDeploy(style, {}, { before });
    expect([done, dead.cleanUp]).toEqual([["charge"], "failed"]);
    expect((await retryOn({})).cleanUp).not.toBe("failed");
    expect(done).toEqual(REFUNDED);
  });

  it("no function runs on the result of a skipped step", async () => {
    const before = async ({ step }: Context, done: string[]) => {
      const message = await step.wait("address");
      await step.shield((own) => own.run("save", () => done.push(`saved ${String(message?.data)}`)));
    };
    expect((await cancelAfterDeploy(style, {}, { before })).done).toEqual(REFUNDED);
  });

  it("a new function before the place gives the clean-up its real result", async () => {
    const between = async ({ step }: Context, done: string[]) => {
      const hold = await step.run("reserve", () => "seat");
      await always(step.wait("paid"), () => step.run("release", () => done.push(`release ${hold}`)));
    };
    expect((await cancelAfterDeploy(style, {}, { between })).done).toEqual(["charge", "release seat", "refund"]);
  });

  it("a completed step does not run again under a new name", async () => {
    const codeOf = (name: string): Code => ({
      between: ({ step }, done) => step.run(name, () => done.push("mail")).then(() => step.wait("paid")),
    });
    const { done, dead } = await cancelAfterDeploy(style, codeOf("mail"), codeOf("send-mail"));
    expect(done).toEqual(["charge", "mail", "refund"]);
    expect(dead.lastError).toContain('Step "send-mail" was skipped');
  });

  it.each<[string, (context: Context) => Promise<unknown>]>([
    ["function that fails", async ({ step }) => (await step.run<{ id: 1 }>("audit", failing("down"))).id],
    [
      "polling loop",
      async ({ step }) => {
        for (let at = 0; !(await step.run(`poll-${at}`, () => false)); at++) await step.sleep(`pause-${at}`, "1h");
      },
    ],
  ])("a new %s at the top does not prevent the refund", async (_, before) => {
    expect((await cancelAfterDeploy(style, {}, { before })).done).toEqual(REFUNDED);
  });

  it("a skipped step decides no race, so a retry can still be vetoed", async () => {
    const before = async ({ step }: Context) => {
      const branches = { go: (own: Step) => own.sleep("delay", "1h"), stop: (own: Step) => own.wait("veto") };
      return (await step.race("review", branches)).winner;
    };
    const { world, queue, dead } = await cancelAfterDeploy(style, {}, { before });
    await queue.retry(dead.id);
    await queue.send(dead.id, "veto");
    await world.clock.advance("1m");
    expect((await queue.getJob(dead.id))?.returnValue).toBe("stopped");
  });

  it("nothing is stored from a placeholder", async () => {
    const before = async ({ step, children }: Context, _: string[], job: WorkerJob) => {
      await step.run("audit", () => {});
      const address = String((await step.wait("address"))?.data);
      await job.updateData({ address });
      await job.updateProgress({ address });
      await children.add({ label: { queueName: "c", name: address } });
    };
    const between = ({ step }: Context, done: string[]) =>
      step.run("label", () => done.push("label")).then(() => step.wait("paid"));
    const { done, world, dead } = await cancelAfterDeploy(style, {}, { before, between });
    expect([done, dead.data, dead.progress, await world.queue("c").count()]).toEqual([REFUNDED, {}, undefined, 0]);
  });

  it("a dry run adds no children", async () => {
    const between = async ({ step, children }: Context) => {
      await step.wait("paid-2");
      await children.add({ pack: { queueName: "c", name: "pack" } });
    };
    const { done, world } = await cancelAfterDeploy(style, {}, { between });
    expect([done, await world.queue("c").count()]).toEqual([REFUNDED, 0]);
  });

  it("a new endless loop of steps ends", async () => {
    const between = async ({ step }: Context) => {
      for (let turn = 0; ; turn++) await step.sleep(`poll-${turn}`, "1h");
    };
    expect((await cancelAfterDeploy(style, {}, { between })).done).toEqual(REFUNDED);
  });
});

it("a job that waits at an added step reports the catch block behind it, and a retry runs that", async () => {
  const before = ({ step }: Context) => step.run("audit", () => {}).then(() => step.wait("review"));
  const { done, dead, retryOn } = await cancelAfterDeploy("catch", {}, { before }, true);
  expect([done, dead.cleanUp]).toEqual([["charge"], "failed"]);
  await retryOn({ before });
  expect(done).toEqual(REFUNDED);
});

/** Runs a handler's first version. `deploy` replaces it, sends a message, and lets a second pass. */
async function versions(handlerOf: (version: number) => Handler) {
  const setup = timedWorld("5m", handlerOf(1));
  const job = await setup.started();
  let { worker } = setup;
  async function deploy(version: number, message: string) {
    await worker.close();
    worker = setup.start(handlerOf(version));
    await setup.queue.send(job.id, message);
    await setup.world.clock.advance("1s");
  }
  const cancel = () => setup.queue.cancel(job.id).then(() => setup.world.clock.advance("1s"));
  return { deploy, cancel, dead: () => setup.finished(job, "dead") };
}

it.each(["catch", "finally"])("a deploy during a %s block that renames the place still refunds", async (block) => {
  const { done, effect } = effectLog();
  const { deploy, cancel, dead } = await versions((version) => async (_, { step }) => {
    const settle = (how: string) => step.wait("bank").then(() => step.run(how, effect(how)));
    if (version === 2) await step.run("audit", () => {});
    await step.run("charge", effect("charge"));
    let hasShipped = false;
    try {
      await step.wait(`packed-${version}`);
      await step.run("ship", effect("ship"));
      hasShipped = true;
    } finally {
      if (block === "finally" || !hasShipped) await settle(hasShipped ? "capture" : "refund");
    }
  });
  await cancel();
  await deploy(2, "bank");
  expect([(await dead()).cleanUp, done]).toEqual([undefined, REFUNDED]);
});

it("an undo runs although a rollback has restored a wait in front of it", async () => {
  const { done, effect } = effectLog();
  const { deploy, cancel, dead } = await versions((version) => async (_, { step }) => {
    if (version === 1) await step.wait("review");
    await step.run("charge", effect("charge"), { undo: effect("refund") });
    await step.wait("packed");
  });
  await deploy(2, "other");
  await deploy(1, "other");
  await cancel();
  expect([(await dead()).cleanUp, done]).toEqual(["done", REFUNDED]);
});

it("an order without clean-up does not ship because the handler checks the shipment's result", async () => {
  const { done, effect } = effectLog();
  const { queue, worker, start, started, finished } = timedWorld("1m", (_, { step }) =>
    step.run("ask", () => {}).then(() => step.wait("approved")),
  );
  const job = await started();
  await worker.close();
  await queue.cancel(job.id);
  start(async (_, { step }) => {
    if ((await step.run<unknown>("ship", effect("ship"))) !== "ok") throw new Error("rejected");
  });
  await finished(job, "dead");
  expect(done).toEqual([]);
});

describe("generated deploys", () => {
  type Result = typeof RESULT;
  const KINDS = {
    run: (step: Step, name: string, work: () => Result) => step.run(name, work),
    sleep: (step: Step, name: string) => step.sleep(name, 1).then(() => RESULT),
    wait: (step: Step, name: string) => step.wait(name, { timeout: 1 }).then(() => RESULT),
    call: (step: Step, name: string) => step.call(name, { queueName: "q", name: "child" }),
    all: (step: Step, name: string, work: () => Result) =>
      Promise.all([step.run(`${name}-a`, work), step.run(`${name}-b`, work)]).then(([first]) => first),
    race: (step: Step, name: string, work: () => Result) =>
      step
        .race(name, { a: (own) => own.run(`${name}-a`, work), b: (own) => own.sleep(`${name}-b`, "1h") })
        .then(({ value }) => value),
  };
  /** Each gives true for a real result. No placeholder passes the last. */
  const USES = {
    none: () => true,
    destructure: ({ ok }: Result) => ok !== null,
    method: ({ customer }: Result) => customer.name.toUpperCase() !== "",
    loop: ({ items }: Result) => [...items].every(Boolean),
    flag: (result: Result | undefined) => result?.ok,
    compare: (result: Result | undefined) => result?.status === "fine",
  };
  const keyOf = <Table extends object>(table: Table) => fc.constantFrom(...(Object.keys(table) as (keyof Table)[]));
  const stages = fc.array(
    fc.record({
      kind: keyOf(KINDS),
      use: keyOf(USES),
      otherwise: fc.constantFrom("throw", "stop"),
      change: fc.constantFrom("kept", "added", "removed", "renamed"),
    }),
    { maxLength: 3 },
  );
  type Stages = typeof stages extends fc.Arbitrary<infer List> ? List : never;

  async function runStages(list: Stages, label: string, version: number, step: Step, done: string[]) {
    for (const [at, { kind, use, otherwise, change }] of list.entries()) {
      if (change === (version === 1 ? "added" : "removed")) continue;
      const name = `${label}-${at}-${change === "renamed" ? version : 0}`;
      const work = () => {
        if (label === "later") done.push(name);
        return RESULT;
      };
      if (USES[use]((await KINDS[kind](step, name, work)) as Result)) continue;
      if (otherwise === "throw" || label !== "top") throw new Error("rejected");
      return "stop";
    }
    return "go";
  }

  it("never go forward, and refund once unless a new comparison is in the way, which is reported", async () => {
    const deploys = fc.record({
      style: fc.constantFrom<Style>("catch", "undo"),
      isParallel: fc.boolean(),
      top: stages,
      earlier: stages,
      place: fc.constantFrom("paid", "paid-2", undefined),
      later: stages,
    });
    const property = fc.asyncProperty(deploys, async ({ style, isParallel, top, earlier, place, later }) => {
      const codeOf = (version: number, wait: string | undefined): Code => ({
        isParallel,
        before: ({ step }, done) => runStages(top, "top", version, step, done),
        async between({ step }, done) {
          await runStages(earlier, "earlier", version, step, done);
          if (wait !== undefined) await step.wait(wait);
          await runStages(later, "later", version, step, done);
        },
      });
      const { done, dead } = await cancelAfterDeploy(style, codeOf(1, "paid"), codeOf(2, place));
      const isHidden = top.some(({ use, change }) => use === "compare" && ["added", "renamed"].includes(change));
      const mayBeMissed = isHidden && dead.cleanUp === "failed";
      expect(done, dead.lastError).toBeOneOf([REFUNDED, ...(mayBeMissed ? [["charge"]] : [])]);
    });
    await fc.assert(property, { numRuns: Number(process.env["ECHOMQ_PROGRAMS"] ?? 100) });
  });
});
