/** Handlers that wrap or swallow a limiter's refusal, or that wait for their own permit. */

import { describe, expect, it } from "vitest";
import type { Context } from "../../../../src/features/worker/handler/context.ts";
import { setup } from "./limited-world.ts";

const ONE_A_SECOND = { rate: { max: 1, duration: "1s" } } as const;

describe("a refusal", () => {
  it.each(["handler", "step"])("makes the job wait if its %s wraps it in other errors", async (scope) => {
    const { world, calls, seen, call, work, add, limiterOf } = setup(ONE_A_SECOND);
    const limiter = limiterOf();
    await add("a", 3, 0);
    const send = (context: Context) =>
      limiter
        .run(context, () => call("send"))
        .catch((cause: unknown) => Promise.reject(new Error("outer", { cause: new Error("inner", { cause }) })));
    work("a", (_, context) => (scope === "step" ? context.step.run("send", () => send(context)) : send(context)));
    await world.advance(2500);
    expect([calls.length, seen.completed, seen.failures]).toEqual([3, 3, 0]);
  });

  const STYLES = {
    all: (calls: Promise<unknown>[]) => Promise.all(calls),
    allSettled: (calls: Promise<unknown>[]) => Promise.allSettled(calls),
    "another error": (calls: Promise<unknown>[]) => Promise.all(calls).catch(() => Promise.reject(new Error("other"))),
  };

  describe.each(["handler", "step"])("of one of a %s's parallel calls", (scope) => {
    it.each(Object.entries(STYLES))("loses and repeats no call with %s", async (_, gather) => {
      const { world, seen, work, add, limiterOf } = setup({ concurrency: 3 });
      const limiter = limiterOf();
      const made: string[] = [];
      const send = async (name: string) => {
        made.push(name);
        await world.pause(1 + (made.length % 3));
      };
      await add("a", 8, 0);
      const handle = async ({ id }: { id: string }, context: Context) => {
        const sendAll = async () => {
          await gather([1, 2, 3, 4, 5].map((part) => limiter.run(context, () => send(`${id}.${part}`))));
        };
        await (scope === "step" ? context.step.run("send", sendAll) : sendAll());
      };
      work("a", handle, { concurrency: 8 });
      await world.advance(10_000);
      expect([made.length, new Set(made).size, seen.completed, seen.failures]).toEqual([40, 40, 8, 0]);
    });
  });

  it("repeats no call if the handler asks again until it gets a permit", async () => {
    const { world, calls, seen, call, work, add, limiterOf } = setup(ONE_A_SECOND);
    const limiter = limiterOf();
    await add("a", 2, 0);
    work("a", async (_, context) => {
      const send = () => limiter.run(context, () => call("send"));
      await send().catch(() => world.pause(1100).then(send));
    });
    await world.advance(5000);
    expect([calls.length, seen.runs, seen.completed]).toEqual([2, 2, 2]);
  });

  it("is reported if the handler swallows it after maxWait, and only then", async () => {
    const { world, seen, call, work, add, limiterOf } = setup({ ...ONE_A_SECOND, maxWait: 0 });
    const limiter = limiterOf();
    const warnings: string[] = [];
    const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
    await add("a", 2, 0);
    work("a", (_, context) => limiter.run(context, () => call("a")), { logger });
    await world.advance(1100);
    expect([seen.completed, warnings]).toEqual([2, []]);
    await add("b", 1, 0);
    work("b", (_, context) => Promise.allSettled([limiter.run(context, () => call("b"))]).then(() => {}), { logger });
    await world.advance(100);
    expect(warnings).toEqual([expect.stringContaining('completed without a call that the limiter "api" refused')]);
  });
});

describe("a limiter inside its own call", () => {
  /** Runs one job that nests `depth` calls, and returns the codes of its failures. */
  async function nest(concurrency: number, depth: number) {
    const { world, seen, work, add, limiterOf } = setup({ concurrency });
    const limiter = limiterOf();
    const codes: unknown[] = [];
    const enter = async (context: Context, left: number): Promise<void> => {
      await world.pause(1);
      if (left > 0) await limiter.run(context, () => enter(context, left - 1));
    };
    await add("a", 1, 0);
    work("a", (_, context) => enter(context, depth)).on("failed", (_, error) => {
      codes.push(Reflect.get(error as object, "code"));
    });
    await world.advance(11_000);
    return { codes, runs: seen.runs, completed: seen.completed };
  }

  it.each([1, 2])("fails the job if the outer calls hold all %i permits", async (concurrency) => {
    expect(await nest(concurrency, concurrency + 1)).toEqual({ codes: ["invalid_option"], runs: 1, completed: 0 });
  });

  it("works while a permit is left", async () => {
    expect(await nest(2, 2)).toEqual({ codes: [], runs: 1, completed: 1 });
  });

  it("is told apart from parallel calls that wait for each other", async () => {
    const { world, seen, call, work, add, limiterOf } = setup({ concurrency: 1, maxWait: 100 });
    const limiter = limiterOf();
    await add("a", 1, 0);
    work("a", (_, context) => Promise.all([1, 2].map((name) => limiter.run(context, () => call(name, 200)))));
    await world.advance(5000);
    expect([seen.completed, seen.failures]).toEqual([1, 0]);
  });
});
