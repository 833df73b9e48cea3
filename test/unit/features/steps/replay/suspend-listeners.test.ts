/** A handler that releases its resources at a suspension, and the async context of its callbacks. */

import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { defineQueue, Limiter, type Middleware } from "../../../../../src/index.ts";
import { openWorld } from "../../../../support/worlds/test-world.ts";

const trials = defineQueue("trials", { workflows: { trial: {} } });

/** What a listener can do to its handler. */
interface Scope {
  readonly work: () => Promise<void>;
  readonly reject: () => void;
  readonly resolve: () => void;
  readonly callStep: () => void;
  readonly pause: () => Promise<void>;
}

const passOn: Middleware = (_job, _context, next) => next();

describe.each(["alone", "in middleware", "in a limiter"])("a handler %s", (place) => {
  /** Starts a long sleep, and returns how often the job has run some seconds later. */
  async function runsWith(listener: (scope: Scope) => unknown) {
    const world = openWorld();
    const limiter = new Limiter("api", { connection: world.connection, concurrency: 1 });
    const pause = () => new Promise<void>((resolve) => world.clock.after(100, resolve));
    let runs = 0;
    const handlers = trials.handlers(
      {
        trial(_job, context) {
          const { step } = context;
          const work = () => {
            const running: Promise<void> = new Promise<void>((resolve, reject) => {
              const callStep = () => void step.run("late", () => {});
              const scope = { reject: () => reject(new Error("aborted")), resolve, callStep, pause };
              if (++runs === 1) step.onSuspend(() => listener({ ...scope, work: () => running }));
              step.sleep("trial", "5m").then(resolve, reject);
            });
            return running;
          };
          return place === "in a limiter" ? limiter.run(context, work) : work();
        },
      },
      { use: place === "in middleware" ? [passOn] : [] },
    );
    world.worker(trials, handlers);
    const job = await world.queue(trials).add("trial", {}, { attempts: 1, removeOnComplete: false });
    await world.clock.advance("5s");
    const runsSoon = runs;
    await world.clock.advance("6m");
    expect(await job.getState()).toBe("completed");
    await limiter.close();
    expect(world.logger.messages("error")).toEqual([]);
    return runsSoon;
  }

  it.each<[string, (scope: Scope) => unknown]>([
    ["as the listener runs", ({ reject }) => reject()],
    ["with the work that the listener awaits", ({ reject, pause, work }) => pause().then(reject).then(work)],
    ["as a slow listener starts", ({ reject, pause }) => Promise.resolve(reject()).then(pause)],
    ["just after the listener settles", ({ reject, pause }) => pause().then(reject)],
    [
      "just before the listener settles",
      async ({ reject, pause }) => {
        await pause().then(reject);
        for (let tick = 0; tick < 100; tick++) await Promise.resolve();
      },
    ],
  ])("stays suspended if it rejects %s", async (_when, listener) => {
    expect(await runsWith(listener)).toBe(1);
  });

  it.each<[string, (scope: Scope) => unknown]>([
    ["rejects after the listener's turn", ({ reject, pause }) => void pause().then(reject)],
    ["rejects between the listener's turns", ({ reject, pause }) => pause().then(reject).then(pause)],
    ["returns", ({ resolve }) => resolve()],
    ["calls a step", ({ callStep }) => callStep()],
    ["rejects, and another branch goes on", ({ reject, pause, callStep }) => [reject(), pause().then(callStep)]],
  ])("is resumed if it %s", async (_what, listener) => {
    expect(await runsWith(listener)).toBe(2);
  });
});

it.each([
  ["rejects", "5s", 1],
  ["returns", "5s", 1],
  ["calls a step", "5s", 0],
  ["calls a step", "2m", 1],
  ["is awaited by its listener", "2m", 0],
  ["is silenced", "2m", 0],
] as const)("an aborted handler that cleans up and %s has within %s warned %d times", async (end, time, count) => {
  const world = openWorld();
  const handlers = trials.handlers({
    async trial(_job, { step }) {
      const work: Promise<void> = new Promise<void>((resolve, reject) => {
        step.onSuspend(() => {
          reject(new Error("aborted"));
          return end === "is awaited by its listener" ? work : undefined;
        });
        step.sleep("trial", "1h").then(resolve, reject);
      }).catch(async (error: unknown) => {
        await new Promise<void>((resolve) => world.clock.after(100, resolve));
        throw error;
      });
      await (end === "returns" || end === "calls a step" ? work.catch(() => {}) : work);
      if (end === "calls a step") await step.run("report", () => {});
    },
  });
  world.worker(trials, handlers, { concurrency: 2, silenceWarnings: end === "is silenced" ? ["unawaited_abort"] : [] });
  await world.queue(trials).addBulk([1, 2].map((data) => ({ name: "trial", data })));
  await world.clock.advance(time);
  expect(world.logger.lines.filter(({ fields }) => fields["code"] === "unawaited_abort")).toHaveLength(count);
});

it("a suspend listener and the schemas of children run in the handler's async context", async () => {
  const world = openWorld();
  const tenant = new AsyncLocalStorage<string>();
  const firstSeen: Record<string, string> = {};
  const note = (what: string) => (firstSeen[what] ??= tenant.getStore() ?? "none");
  const parts = defineQueue("parts", { jobs: { part: { data: z.string().refine(note) } } });
  const inTenant: Middleware = (_job, _context, next) => tenant.run("acme", () => next());
  const handlers = trials.handlers(
    {
      async trial(_job, { step, children }) {
        step.onSuspend(() => note("listener"));
        await step.sleep("pause", "1m");
        await step.add("add", parts.job("part", "add"));
        await step.call("call", parts.job("part", "call"));
        await children.run({ one: parts.job("part", "run") });
      },
    },
    { use: [inTenant] },
  );
  world.worker(trials, handlers);
  world.worker(parts, parts.handlers({ part() {} }));
  await world.waitForState(await world.queue(trials).add("trial"), "completed");
  expect(firstSeen).toEqual({ listener: "acme", add: "acme", call: "acme", run: "acme" });
});
