/** A run's changes reach the journal in order, in bounded writes and without gaps. */

import { expect, it, vi } from "vitest";
import type { Change } from "../../../../../src/features/steps/journal/journal.ts";
import { JournalWriter } from "../../../../../src/features/steps/journal/journal-writer.ts";

function setup() {
  const write = vi.fn((_: Change[]) => Promise.resolve());
  return {
    write,
    writer: new JournalWriter(write, queueMicrotask),
    written: () => write.mock.calls.map(([changes]) => changes),
  };
}

const changesOf = (count: number, value = "x") => Array.from({ length: count }, (_, at): Change => [`s:${at}`, value]);

it("sends only the latest value of a field", async () => {
  const { writer, written } = setup();
  await Promise.all([writer.save([["s:a", "1"]]), writer.save([["s:a", ""]])]);
  expect(written()).toEqual([[["s:a", ""]]]);
});

it.each([
  ["changes", changesOf(500), [498, 2]],
  ["bytes", changesOf(3, "x".repeat(2 ** 19)), [2, 1]],
])("bounds the %s of a write", async (_, changes, lengths) => {
  const { writer, written } = setup();
  await Promise.all(changes.map((change) => writer.save([change])));
  expect(written().map(({ length }) => length)).toEqual(lengths);
});

it("stores all of an oversized group, and its first changes last", async () => {
  const { writer, written } = setup();
  await writer.save(changesOf(1000));
  expect([written().flat().length, written().at(-1)?.[0]]).toEqual([1000, ["s:0", "x"]]);
});

it("stores nothing after a failed write", async () => {
  const { writer, write } = setup();
  write.mockRejectedValueOnce(new Error("refused"));
  await expect(writer.save([["s:a", "1"]])).rejects.toThrow("refused");
  await expect(writer.save([["s:b", "2"]])).rejects.toThrow("refused");
  expect(write).toHaveBeenCalledOnce();
});
