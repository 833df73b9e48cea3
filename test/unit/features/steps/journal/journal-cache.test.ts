/** A worker's cache of journals stays within `stepCacheBytes`. */

import { expect, it } from "vitest";
import { JournalCache } from "../../../../../src/features/steps/journal/journal-cache.ts";

/** Two fields, each of which also counts its name and 80 bytes of overhead. */
const journalOf = (bytes: number) => new Map(["a", "b"].map((field) => [field, "x".repeat(bytes / 2 - 81)]));

it.each([
  ["keeps journals that fit exactly", "a:400 b:600", "ab"],
  ["keeps one journal that fills it", "a:1000", "a"],
  ["evicts the oldest journal", "a:400 b:300 c:302", "bc"],
  ["evicts as many as it must", "a:400 b:400 c:800", "c"],
  ["evicts nothing for a journal that cannot fit", "a:400 b:1002", "a"],
  ["forgets a journal that has outgrown it", "a:400 a:1002", ""],
  ["counts a job once, as its newest entry", "a:400 b:400 a:400 c:400", "ac"],
])("a cache of 1,000 bytes %s", (_, puts, kept) => {
  const cache = new JournalCache(() => 1000);
  for (const [id, bytes] of puts.split(" ").map((put) => put.split(":"))) cache.put(id!, journalOf(Number(bytes)));
  expect(["a", "b", "c"].filter((id) => cache.take(id) !== undefined).join("")).toBe(kept);
});

it("hands a journal out once", () => {
  const cache = new JournalCache(() => 1000);
  cache.put("a", journalOf(400));
  expect([cache.take("a"), cache.take("a")]).toEqual([journalOf(400), undefined]);
});
