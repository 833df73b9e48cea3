/**
 * Fails a test file that leaves a global replaced. Vitest runs it before each file.
 *
 * Quick test files share threads. A fake `setTimeout` that stays behind would hang some later file instead, and which
 * one depends on the order of the run.
 */

import { afterAll, expect } from "vitest";

const NAMES = ["setTimeout", "clearTimeout", "setInterval", "setImmediate", "Date", "performance", "fetch", "process"];

const before = new Map<string, unknown>(NAMES.map((name) => [name, Reflect.get(globalThis, name)]));

afterAll(() => {
  const replaced = [...before].filter(([name, value]) => Reflect.get(globalThis, name) !== value);
  Object.assign(globalThis, Object.fromEntries(replaced));
  expect(
    replaced.map(([name]) => name),
    "globals that this file has left replaced",
  ).toEqual([]);
});
