/** Backoffs stay within a day, and old failures do not count against a workflow that has gone on. */

import { expect, it } from "vitest";
import { type Context, defineQueue } from "../../../../../src/index.ts";
import { stepWorld } from "../../../../support/worlds/test-world.ts";
import { failing } from "../step-functions.ts";

it("a definition's default backoff grows to a day, and no further", async () => {
  const { world } = stepWorld(() => {});
  const accounts = defineQueue("accounts", { jobs: { credit: { opts: { attempts: 25 } } } });
  world.worker(accounts, accounts.handlers({ credit: failing("down") }));
  const queue = world.queue(accounts);
  const { id } = await queue.add("credit", {});
  const hours: number[] = [];
  for (let failure = 1; failure < 25; failure++) {
    await world.drain();
    for (const reason of (await queue.explain(id)).reasons)
      if (reason.kind === "delayed") hours.push(reason.inMs / 3.6e6);
    await queue.promote(id);
  }
  expect(Math.max(...hours)).toSatisfy((longest: number) => longest > 12 && longest <= 24);
});

/** Returns the attempt of each run. Those with the given tokens throw before they call `code`. */
async function attemptsOf(code: (context: Context) => Promise<unknown>, failingRuns: number[], declaresFirst = true) {
  const attempts: number[] = [];
  const { world, started } = stepWorld({
    child: (_, { step }) => step.sleep("work", "1s"),
    async flow({ attempt, token }, context) {
      attempts.push(attempt);
      if (failingRuns.includes(token)) throw new Error("down");
      if (declaresFirst) await context.step.version(1);
      await code(context);
    },
  });
  await started({ attempts: 3, backoff: "1s" });
  await world.clock.advance("20s");
  return attempts;
}

const sleep = ({ step }: Context) => step.sleep("pause", "1s");

it.each([
  ["a sleep", sleep],
  ["a call", ({ step }: Context) => step.call("child", { queueName: "q", name: "child" })],
  ["children", ({ children }: Context) => children.run({ one: { queueName: "q", name: "child" } })],
])("failures count from zero after a suspension for %s", async (_, code) => {
  expect(await attemptsOf(code, [1, 2, 4, 5])).toEqual([1, 2, 3, 1, 2, 3]);
});

it("the end of a stored step counts as new", async () => {
  const both = ({ step }: Context) => Promise.all([step.sleep("short", "1s"), step.sleep("long", "9s")]);
  expect(await attemptsOf(both, [2])).toEqual([1, 1, 2, 1]);
});

it("another attempt of a step does not", async () => {
  expect(await attemptsOf(({ step }) => step.run("call", failing("down")), [2])).toEqual([1, 1, 2, 2]);
});

it("a job that was blocked on its last attempt has them all again, and its tries use none", async () => {
  let errors = 2;
  const stumble = async (context: Context) => {
    await sleep(context);
    if (errors-- > 0) throw new Error("ECONNRESET");
  };
  expect(await attemptsOf(stumble, [2, 3, 4, 5, 6])).toEqual([1, 1, 2, 3, 1, 1, 1, 2, 3]);
});

it("a job that only meets older code on its last attempt keeps its count", async () => {
  const versions = [2, 1];
  const deploying = async (context: Context) => {
    await context.step.version(versions.shift() ?? 2);
    await sleep(context);
  };
  expect(await attemptsOf(deploying, [2, 3], false)).toEqual([1, 1, 2, 3, 3]);
});
