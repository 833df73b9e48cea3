/** The arguments that steps accept, and those that they reject before anything is stored. */

import { expect, it } from "vitest";
import type { Step } from "../../../../../src/index.ts";
import { codeOf } from "../../../../support/errors.ts";
import { child, tracedFlow } from "../traced-flow.ts";

const work = () => 1;
const names = (count: number) => Array.from({ length: count }, (_, at) => `m${at}`);
const branches = (count: number) => Object.fromEntries(names(count).map((name) => [name, work]));

it("a sleep, a timeout and a deadline take an ISO time with any offset", async () => {
  const times: string[] = [
    "2024-07-02T06:00:00-05:00",
    "2024-07-02T16:30:00+05:30",
    "2024-07-02T11:00:00.000Z",
    "2024-07-02T11:00Z",
  ];
  const t = await tracedFlow(({ step }) =>
    Promise.all(
      times.flatMap((time, at) => [
        step.sleep(`sleep-${at}`, time),
        step.wait(`wait-${at}`, { timeout: time as never }),
        step.call(`call-${at}`, child("ship"), { deadline: time as never }),
      ]),
    ),
  );
  expect(await t.steps()).toMatchObject(names(12).map(() => ({ dueAt: Date.UTC(2024, 6, 2, 11) })));
});

it("a time of zero or in the past ends at once", async () => {
  const t = await tracedFlow(async ({ step, act, dateAt }) => {
    await step.sleep("zero", 0);
    await step.sleep("negative", -5);
    await step.sleep("past", dateAt(-5));
    await step.sleep("date", new Date(-5));
    await step.sleep("text", "1969-01-01T00:00:00Z");
    await step.wait("look", { timeout: 0 });
    await step.sleep("digits", "1200ms");
    await act("end");
  });
  expect(await t.traceAfter(1200)).toBe("end@1200");
});

it.each<[string, string, (step: Step) => Promise<unknown>[]]>([
  [
    "a value out of range",
    "invalid_option",
    (step) => [
      step.run("a", work, { attempts: 0 }),
      step.run("b", work, { attempts: 1.5 }),
      step.run("c", work, { undoAttempts: 0 }),
      step.run("d", work, { timeout: -1 }),
      step.call("e", child("ship"), { undoAttempts: 0 }),
      step.wait("f", { for: [] }),
      step.wait("g", { for: names(101) }),
      step.race("h", branches(1001)),
      step.sleep("i", new Date(Number.NaN)),
      step.sleep("j", "2024-07-02T25:00:00Z"),
    ],
  ],
  [
    "a value of the wrong type",
    "invalid_option",
    (step) => [
      step.run("a", 1 as never),
      step.run("b", work, { undo: 1 as never }),
      step.run("c", work, { backoff: work as never }),
      step.call("d", null as never),
      step.call("e", "ship" as never),
      step.call("f", { ...child("ship"), opts: { onFailure: "ignore" } }),
      step.add("g", null as never),
      step.add("h", "ship" as never),
      step.sleep("i", null as never),
      step.sleep("j", {} as never),
      step.race("k", null as never),
      step.race("l", [work] as never),
      step.race("m", { a: work, b: 1 as never }),
      step.shield(1 as never),
      Promise.resolve().then(() => step.onSuspend(1 as never)),
    ],
  ],
  [
    "an option of another method",
    "unknown_option",
    (step) => [
      step.run("a", work, { deadline: 1 } as never),
      step.call("b", child("ship"), { timeout: 1 } as never),
      step.wait("c", { deadline: 1 } as never),
      step.add("d", { ...child("ship"), children: [] } as never),
      step.send("e", "c", "cart", "item", 1, { key: "k" } as never),
    ],
  ],
  [
    "a bad name",
    "invalid_name",
    (step) => [
      step.run("", work),
      step.sleep("a}b", 1),
      step.wait("a", { for: ["fine", ""] }),
      step.send("b", "c", "cart", ""),
      Promise.resolve().then(() => step.has("")),
    ],
  ],
  [
    "a bad queue name",
    "invalid_queue",
    (step) => [step.send("c", "", "cart", "item"), step.add("d", { queueName: "", name: "ship" })],
  ],
])("%s is rejected as %s", async (_, code, calls) => {
  const t = await tracedFlow(({ step }) => Promise.all(calls(step).map((call) => call.catch(codeOf))));
  const codes = (await t.resultAfter(0)) as string[];
  expect([codes, await t.steps()]).toEqual([codes.map(() => code), []]);
});

it("a wait takes 100 names, and a race 1,000 branches", async () => {
  const t = await tracedFlow(async ({ step }) => [
    await step.wait("any", { for: names(100) }),
    await step.race("wide", branches(1000)),
  ]);
  await t.send("m99", 7);
  expect(await t.resultAfter(0)).toEqual([
    { name: "m99", data: 7 },
    { winner: "m0", value: 1 },
  ]);
});

it("a race or rollback with a used name starts no branch and no undo", async () => {
  const t = await tracedFlow(async ({ step, act, effect }) => {
    await act("charge", "refund");
    return [
      await step.race("charge", { a: effect("branch") }).catch(codeOf),
      await step.rollback("charge").catch(codeOf),
    ];
  });
  expect([await t.resultAfter(0), t.trace]).toEqual([["invalid_step", "invalid_step"], ["charge@0"]]);
});

it.each<[string, string, (step: Step) => Promise<unknown>]>([
  ["called twice", "invalid_step", (step) => step.version(1).then(() => step.version(1))],
  ["called after a step", "invalid_step", (step) => step.run("a", work).then(() => step.version(1))],
  ["given 0", "invalid_option", (step) => step.version(0)],
])("step.version that is %s throws %s", async (_, code, call) => {
  const t = await tracedFlow(({ step }) => call(step).catch(codeOf), { version: 0 });
  expect(await t.resultAfter(0)).toBe(code);
});
