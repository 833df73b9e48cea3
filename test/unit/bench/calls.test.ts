/** A call that the suite `calls` does not time can become slow without anyone noticing. */

import { expect, it } from "vitest";
import { ROWS } from "../../../bench/calls/rows.ts";
import { tablesOf } from "../../../bench/calls/tables.ts";
import { Lane } from "../../../src/features/lane/lane.ts";
import { FlowProducer, Limiter, Queue } from "../../../src/index.ts";
import { Outbox } from "../../../src/integrations/outbox/index.ts";

/** The first two handle the same connection as those of `Queue`, and the third is protected. */
const UNTIMED = ["waitUntilReady", "close", "onFlowAdded"];

function methodsOf(prototype: object): string[] {
  if (prototype === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype))
    .filter(([name, { value }]) => name !== "constructor" && typeof value === "function")
    .map(([name]) => name);
  return [...own, ...methodsOf(Object.getPrototypeOf(prototype) as object)];
}

const timed = ROWS.filter(({ echomq }) => echomq !== undefined).flatMap(({ name, covers }) => [name, ...covers]);

it("every public method of Queue has a row", () => {
  const methods = methodsOf(Queue.prototype);
  expect(methods).toEqual(expect.arrayContaining(["add", "getOverview"]));
  expect(methods.filter((method) => !timed.includes(method))).toEqual([]);
});

it.each(Object.entries({ Lane, FlowProducer, Limiter, Outbox }))(
  "every call of %s has a row",
  (name, { prototype }) => {
    const methods = methodsOf(prototype).filter((method) => !UNTIMED.includes(method));
    expect(methods.filter((method) => !timed.includes(`${name}.${method}`))).toEqual([]);
  },
);

it("every row has two sizes and a check", () => {
  expect(ROWS.filter(({ sizes, check }) => new Set(sizes).size !== 2 || typeof check !== "function")).toEqual([]);
});

it("the published table has the rows that EchoMQ loses, each at its worse size and the worst first", () => {
  const [won, lost, worst] = ["won", "lost", "worst"].map((name) => ({ name, of: "jobs" }));
  const rounds = (clientUs: number) => [{ clientUs, serverUs: 10, commands: 1 }];
  const line = (row: unknown, size: number, us: number) => ({
    row,
    size,
    sides: { echomq: rounds(us), bullmq: rounds(90) },
  });
  const lines = [line(won, 1, 40), line(lost, 1, 140), line(lost, 2, 190), line(worst, 1, 290), line(worst, 2, 40)];
  const [published] = tablesOf(lines, { rounds: 1, isBusy: false }).split("<!--");
  expect(published?.match(/^\| `.*/gm)).toEqual([
    "| `worst` | 1 jobs | call | 300 | 100 | 3.00 (3.00 to 3.00) |",
    "| `lost` | 2 jobs | call | 200 | 100 | 2.00 (2.00 to 2.00) |",
  ]);
});
