/** The hint for each kind of mistake, and the failures that a check finds without an assertion. */

import assert from "node:assert/strict";
import { describe, expect, it } from "vitest";
import {
  defineQueue,
  type JobOptions,
  Limiter,
  type Step,
  snooze,
  typed,
  UnrecoverableError,
} from "../../../../../src/index.ts";
import { checkFaults, type FaultScenario, VIRTUAL_EPOCH_MS } from "../../../../../src/integrations/testing/index.ts";
import { billing, createFakes, failureOf, jobs } from "./scenarios.ts";

type Fakes = ReturnType<typeof createFakes>;

const QUICK_RETRY = { attempts: 3, backoff: "1s" } as const;

/** A plain job that must have its effect once. `use` gets that effect and a way to make it a service. */
function once(
  use: (effect: () => void, service: Parameters<FaultScenario>[1]["service"]) => (job: { id: string }) => unknown,
  options: JobOptions = QUICK_RETRY,
): FaultScenario {
  return async (world, { service }) => {
    let count = 0;
    const effect = () => void count++;
    world.worker(jobs, use(effect, service));
    await world.queue(jobs).add("bill", {}, options);
    await world.drain();
    assert.equal(count, 1);
  };
}

const flows = defineQueue("flows", { workflows: { order: {}, part: {} } });

/** A workflow that must charge 30 euros, in a scenario that does not wait for its result. */
function flowing(
  order: (fakes: Fakes, step: Step) => Promise<unknown>,
  atEnd = (): unknown => undefined,
): FaultScenario {
  return async (world, tools) => {
    const fakes = createFakes(tools);
    tools.atEnd(atEnd);
    const handlers = flows.handlers({
      order: (_job, { step }) => order(fakes, step as Step),
      part: (_job, { step }) => step.run("pay", ({ key }) => fakes.pay.charge(30, key)),
    });
    world.worker(flows, handlers);
    await world.queue(flows).add("order", {});
    await world.drain();
    assert.equal(fakes.paid(), 30);
  };
}

const giveUp = () => Promise.reject(new UnrecoverableError("declined"));

const sending = (argumentsOf: (id: string) => unknown[]) =>
  once((effect, service) => {
    const send = service("send", async (..._: unknown[]) => effect());
    return ({ id }) => send(...argumentsOf(id));
  });

it.each<[string, RegExp, FaultScenario]>([
  ["lost-reply at bill/send", /^send was repeated with other arguments/, sending(() => [Math.random()])],
  ["lost-reply at bill/send", /^send was repeated with the same key/, sending((id) => ["to", `mail-${id}`])],
  ["crash at bill/send", /^send was repeated\. Pass/, sending(() => [1n])],
  [
    "lost-reply at bill/pay.charge",
    /^pay.charge was repeated\. Pass/,
    billing(({ pay }) => pay.charge(30).catch(() => pay.charge(30))),
  ],
  [
    "error at bill/pay.charge",
    /^The function did not throw the error.*rethrow\.$/,
    billing(({ pay, db }, id) => pay.charge(30, id).catch(() => db.set("failed", true))),
  ],
  [
    "lost-reply at bill/pay.charge",
    /^The function did not throw the error.*may have gone through\.$/,
    billing(({ pay }, id) => pay.charge(30, id).catch(() => pay.refund(id))),
  ],
  [
    "error at bill/pay.charge",
    /^The function was not tried again.*when it fails\.$/,
    billing(({ pay }, id) => pay.charge(30, id).catch(giveUp)),
  ],
  [
    "outage at bill/pay.charge",
    /^The function gave up during the outage without throwing/,
    billing(({ pay }, id) => pay.charge(30, id).catch(() => "later")),
  ],
  ["lost-reply at bill", /^bill calls no service.* and runs again.*"lost-reply at bill"/, once((effect) => effect)],
  ["error at bill", /^bill calls no service.*no further attempt/, once((effect) => effect, { attempts: 1 })],
  [
    "crash at bill",
    /^After a crash, the function runs again/,
    once((effect, service) => {
      const read = service("read", async () => 1);
      return () => read().then(effect);
    }),
  ],
  [
    "http-503 at bill/post",
    /^fetch does not throw on an error status/,
    once((effect, service) => {
      const post = service("post", async () => {
        effect();
        return new Response();
      });
      return () => post().then(({ status }) => status);
    }),
  ],
  [
    "lost-reply at bill/take",
    /^take returned nothing when it was repeated/,
    once((effect, service) => {
      const inbox = ["letter"];
      const take = service("take", async () => inbox.pop());
      return async () => (await take()) && effect();
    }),
  ],
  [
    "lost-reply at bill/db.set",
    /^The retry left out a call of pay.charge/,
    billing(async ({ db, pay, rows }, id) => {
      if (rows.has("billed")) return;
      await db.set("billed", true);
      await pay.charge(30, id);
    }),
  ],
  [
    "slow at bill/db.get",
    /^Other steps and jobs go on during a slow call/,
    billing(async ({ db, pay }, id) => {
      await db.get("price");
      await pay.charge(Date.now() - VIRTUAL_EPOCH_MS === 3000 ? 31 : 30, id);
    }),
  ],
  [
    "error at bill/pay.charge",
    /^A retry runs the whole function again, at a later time/,
    billing(({ pay }, id) => pay.charge(Date.now() === VIRTUAL_EPOCH_MS ? 30 : 31, id)),
  ],
  [
    "replay at order/plan",
    /^Code outside steps runs again on every replay/,
    flowing(async ({ pay }, step) => {
      await pay.charge(30);
      for (const name of ["plan", "ship"]) await step.run(name, () => {});
    }),
  ],
])("after %s, the hint is %s", async (only, hint, scenario) => {
  const { message } = await failureOf(scenario, { only });
  expect(/^Hint: (.*)/m.exec(message)?.[1], message).toMatch(hint);
});

it("numbers the jobs that a repeated handler has added, and says so in the hint", async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    const queue = world.queue(jobs);
    world.worker(jobs, ({ data }) => (data === "plan" ? queue.add("bill", "pay").then(() => {}) : pay.charge(30)));
    await queue.add("bill", "plan", QUICK_RETRY);
    await world.drain();
    assert.equal(paid(), 30);
  };
  const { message } = await failureOf(scenario, { only: "lost-reply at bill" });
  expect(message).toMatch(/bill #2 completes.*bill runs again.*bill #3 runs.*Hint: bill ran again, and more jobs/s);
});

it("names the repeated call, and no later one, if the scenario fails while its workflow waits", async () => {
  const reviewed = defineQueue("reviewed", { workflows: { order: { messages: { review: typed() } } } });
  const scenario: FaultScenario = async (world, tools) => {
    const { db, pay, paid } = createFakes(tools);
    const handlers = reviewed.handlers({
      async order(_job, { step }) {
        await step.run("charge", () => pay.charge(30), QUICK_RETRY);
        await step.wait("review");
        await step.run("record", () => db.set("reviewed", true));
      },
    });
    world.worker(reviewed, handlers);
    const queue = world.queue(reviewed);
    const { id } = await queue.add("order", {});
    await world.drain();
    assert.equal(paid(), 30);
    await queue.send(id, "review", {});
    await world.drain();
  };
  const { message } = await failureOf(scenario, { only: "lost-reply at order/charge/pay.charge" });
  expect(message).toMatch(/^Hint: pay.charge was repeated\./m);
});

describe("although the assertions hold, a check fails for", () => {
  it("a retry that dies of an error of its own", async () => {
    const scenario = once((effect, service) => {
      let isStored = false;
      const insert = service("insert", async () => {
        if (isStored) throw new Error("duplicate row");
        isStored = true;
        effect();
      });
      return () => insert();
    });
    const { message } = await failureOf(scenario, { only: "lost-reply at bill/insert" });
    expect(message).toMatch(/bill died, although the fault was over: duplicate row\n\nHint: Every retry throws/);
  });

  it("a replay that calls other steps", async () => {
    const scenario = flowing(async ({ pay }, step) => {
      await step.run("pay", ({ key }) => pay.charge(30, key));
      await step.run(`ship-${Date.now()}`, () => {});
      await step.run("mail", () => {});
    });
    const { message } = await failureOf(scenario, { only: "replay at order/ship-*" });
    expect(message).toMatch(/order is replayed.*order is blocked, although the fault is over/s);
  });

  it("an undo that gives up", async () => {
    const scenario = flowing(({ pay }, step) => step.run("pay", ({ key }) => pay.charge(30, key), { undo: giveUp }));
    const { message } = await failureOf(scenario, { only: "cancel at order/pay" });
    expect(message).toMatch(/order: the undo of "pay" runs.*The clean-up of order failed: .*"pay"/s);
  });

  it("a step that is refused after a cancellation, with its cures", async () => {
    const scenario = flowing(async ({ pay }, step) => {
      try {
        await step.run("pay", ({ key }) => pay.charge(30, key));
        await step.run("ship", () => {});
      } catch {
        await step.run("refund", () => {});
      }
    });
    const { message } = await failureOf(scenario, { only: "cancel at order/pay" });
    expect(message).toMatch(/The clean-up of order failed: Step "refund" did not run.*step.shield.*throwIfAborted/);
  });
});

it("cancels the outermost workflow, and reports a thrown value that is no error", async () => {
  let runs = 0;
  const scenario = flowing(
    (_, step) => step.call("part", flows.job("part", {})),
    // The two runs without faults come first.
    // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- users' assertions can reject with a string
    () => (++runs > 2 ? Promise.reject("half done") : undefined),
  );
  const { message } = await failureOf(scenario, { only: "cancel at part/pay" });
  expect(message).toMatch(/order is dead \(cancelled\).*\n\nhalf done\n\n/s);
});

it("waits for a handler that snoozes after a synchronous service has thrown", async () => {
  const errors: unknown[] = [];
  const scenario = once((effect, service) => {
    const write = service("write", effect);
    return () => {
      try {
        write();
      } catch (error) {
        errors.push(error);
        throw snooze("5s");
      }
    };
  });
  await checkFaults(scenario, { only: "error at bill/write" });
  expect(errors).toMatchObject([{ code: "ECONNRESET" }]);
  expect((await failureOf(scenario, { only: "slow at bill/write" })).code).toBe("invalid_option");
});

it("does not count a slow call towards the scenario's own clock, and repeats random values", async () => {
  const [times, randoms] = [[] as number[], new Set<number>()];
  const scenario: FaultScenario = async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    world.worker(jobs, ({ id }) => randoms.add(Math.random()) && pay.charge(30, id));
    await world.queue(jobs).add("bill", {}, { delay: "1s" });
    await world.clock.settle();
    await world.clock.advance("2s");
    assert.equal(paid(), 30);
    times.push(world.clock.now() - new Date(VIRTUAL_EPOCH_MS).getTime());
  };
  await checkFaults(scenario, { only: "slow at bill/pay.charge" });
  expect([times, randoms.size]).toEqual([[2000, 2000, 5000], 1]);
});

it("rejects a scenario or a final assertion that is no function", async () => {
  const errors = [await failureOf({} as never), await failureOf((_, { atEnd }) => atEnd(true as never))];
  expect(errors).toMatchObject([{ code: "invalid_option" }, { code: "invalid_option" }]);
});

describe("the hint for a loop of mails", () => {
  const mailing =
    (work: (send: (...args: unknown[]) => Promise<void>, sent: readonly unknown[]) => Promise<void>): FaultScenario =>
    async (world, { service }) => {
      const sent: unknown[] = [];
      const send = service("send", async (to: unknown) => void sent.push(to));
      world.worker(jobs, () => work(send, sent));
      await world.queue(jobs).addAndWait("bill", {});
      assert.deepEqual(sent, ["ada", "bob"]);
    };
  const hintOf = async (scenario: FaultScenario, only: string) =>
    /^Hint: (.*)/m.exec((await failureOf(scenario, { only })).message)?.[1];

  it("pairs equal calls although their order changes, and advises a key for each", async () => {
    const scenario = mailing(async (send, sent) => {
      for (const to of sent.length === 0 ? ["ada", "bob"] : ["bob", "ada"]) await send(to);
    });
    expect(await hintOf(scenario, "lost-reply at bill/send")).toMatch(/^send was repeated\. Pass each call its own/);
  });

  it("does not take another mail for a repeat with other arguments, and advises no shared key", async () => {
    const scenario = mailing(async (send) => {
      for (const to of ["ada", "bob"]) await send(to, Math.random());
    });
    expect(await hintOf(scenario, "lost-reply at bill/send")).toMatch(
      /^A call that throws may have gone through\. Make/,
    );
  });
});

describe("a failure hook", () => {
  const scenario = (isJudged: boolean): FaultScenario => {
    return async (world, tools) => {
      const { pay, db, rows, paid } = createFakes(tools);
      if (isJudged) tools.atEnd(() => assert.ok(!rows.has("apology")));
      const order = async (_job: unknown, { step }: { step: Step }) => {
        await step.onFailure("notify", () => db.set("apology", true));
        await step.run("pay", ({ key }) => pay.charge(30, key));
        await step.run("ship", () => {});
      };
      world.worker(flows, flows.handlers({ order, part() {} }));
      await world.queue(flows).addAndWait("order", {});
      assert.equal(paid(), 30);
    };
  };

  it("is not called an undo", async () => {
    const { message } = await failureOf(scenario(true), { only: "cancel at order/pay" });
    expect(message).toMatch(/the failure hook "notify" runs.*Hint: The cancellation ran a failure hook, and no undo/s);
  });

  it.each(["onFailure", "undo"])("is found in only as %s, and needs atEnd", async (word) => {
    const only = `cancel at order/pay, then error at order/${word} notify/db.set`;
    expect((await failureOf(scenario(false), { only })).message).toContain("failure hooks, and nothing judged them");
  });
});

it.each([
  [{}, {}, true],
  [{}, { maxWait: "1m" }, true],
  [{ scheduled: true }, {}, false],
])("after drain(%j), a job that waits for a limiter with %j is named: %s", async (options, wait, isNamed) => {
  const { message } = await failureOf(async (world) => {
    const limiter = new Limiter("pay", { connection: world.connection, rate: { max: 1, duration: "9s" }, ...wait });
    world.worker(jobs, (_job, context) => limiter.run(context, () => {}), { concurrency: 3 });
    for (const part of [1, 2]) await world.queue(jobs).add("bill", part);
    await world.drain(options);
    assert.fail("not paid");
  });
  expect(message.includes("not paid\n\nHint: bill #2 was still waiting for a limiter's permit"), message).toBe(isNamed);
});

it("does not blame drain for a permit if it has run the scheduled jobs", async () => {
  const { message } = await failureOf(async (world) => {
    const limiter = new Limiter("pay", { connection: world.connection, rate: { max: 1, duration: "9s" } });
    world.worker(jobs, (_job, context) => limiter.run(context, () => {}));
    await world.queue(jobs).add("bill", 1);
    await world.drain({ scheduled: true });
    await world.queue(jobs).add("bill", 2);
    await world.advance("1s");
    assert.fail("not paid");
  });
  expect(message).toMatch(/not paid$/);
});

it("says how a database can prevent a repeat, before it says that nothing can", async () => {
  const { message } = await failureOf(billing(({ pay }) => pay.charge(30)));
  expect(message).toMatch(/In a database, store the key in a unique column.*nothing can prevent/);
});

it("shows both stories when two runs without faults differ, and says that it can be a race", async () => {
  let runs = 0;
  const { message } = await failureOf(billing(({ pay }) => pay.charge(30 + runs++)));
  expect(message).toMatch(
    /race in your code.*first run passed.*charge\(30\).*later run failed.*charge\(31\).*31 !== 30/s,
  );
});
