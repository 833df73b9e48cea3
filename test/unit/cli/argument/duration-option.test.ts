/** Durations as the tool shows them. */

import { expect, it } from "vitest";
import { durationOption } from "../../../../src/cli/argument/duration-option.ts";
import { durationText, spanText } from "../../../../src/core/support/duration-text.ts";

it.each([
  [0, "0ms"],
  [250, "250ms"],
  [1500, "1500ms"],
  [30_000, "30s"],
  [5_400_000, "90m"],
  [86_400_000, "1d"],
  [604_800_000, "1w"],
])("%d ms is formatted as %s, which parses back to the same value", (ms, text) => {
  expect(durationText(ms)).toBe(text);
  expect(durationOption("--age")(text)).toBe(ms);
});

it.each([
  [0, "0s"],
  [999, "0s"],
  [59_999, "59s"],
  [60_000, "1m 0s"],
  [303_000, "5m 3s"],
  [11_100_000, "3h 5m"],
  [694_800_000, "8d 1h"],
])("an elapsed %d ms is shown as %s", (ms, text) => {
  expect(spanText(ms)).toBe(text);
});
