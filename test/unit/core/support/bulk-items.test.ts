/** A generator's items are encoded only once all have been read. */

import { expect, it } from "vitest";
import { readItems } from "../../../../src/core/support/bulk-items.ts";

const RULES = { owner: "addBulk", noun: "jobs", max: 10 };

function* rows(toItem: (n: number) => unknown) {
  for (const n of [1, 2, 3]) yield toItem(n);
}

const reusing = <Shared>(shared: Shared, fill: (shared: Shared, n: number) => unknown) =>
  rows((n) => {
    fill(shared, n);
    return { data: { shared } };
  });

it.each([
  ["an object", () => reusing({ n: 0 }, (row, n) => Object.assign(row, { n }))],
  ["an array that grows", () => reusing<number[]>([], (list, n) => list.push(n))],
  ["an array that shrinks", () => reusing([1, 2, 3], (list) => list.pop())],
])("refuses a generator that fills %s again, and its async form", async (_, generate) => {
  const refusal = expect.objectContaining({ code: "invalid_option", message: expect.stringContaining("new objects") });
  expect(() => readItems(generate(), RULES)).toThrow(refusal);
  await expect(
    readItems(
      (async function* () {
        yield* generate();
      })(),
      RULES,
    ),
  ).rejects.toThrow(refusal);
});

it("takes items that share what does not change, or only changes by itself", () => {
  const cycle: unknown[] = [Number.NaN];
  cycle.push(cycle);
  const cache = new (class Cache {
    reads = 0;
  })();
  const shared = Object.defineProperty({ cycle, cache }, "fresh", { get: () => ({}), enumerable: true });
  expect(
    readItems(
      reusing(shared, () => cache.reads++),
      RULES,
    ),
  ).toHaveLength(3);
});
