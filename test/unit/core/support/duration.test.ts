import { describe, expect, it } from "vitest";
import { type DurationInput, durationMs } from "../../../../src/core/support/duration.ts";
import { errorOf } from "../../../support/errors.ts";

describe("durationMs", () => {
  it.each([
    [0, 0],
    [1500, 1500],
    [2 ** 53 - 1, 2 ** 53 - 1],
    ["250ms", 250],
    [1500.4, 1500],
    [0.2, 1],
    ["5000", 5000],
    [" 5 Min ", 300_000],
    ["1h30m", 5_400_000],
    ["1 hour and 30 minutes", 5_400_000],
    ["2 days", 172_800_000],
    ["PT5M", 300_000],
    ["P1DT0.5S", 86_400_500],
    ["30s", 30_000],
    ["5m", 300_000],
    ["2h", 7_200_000],
    ["1d", 86_400_000],
    ["1w", 604_800_000],
    ["1.5h", 5_400_000],
    ["1.1s", 1100],
    ["0.001s", 1],
    ["2147483648ms", 2_147_483_648],
  ] as [DurationInput, number][])("reads %s as %d ms", (duration, ms) => {
    expect(durationMs(duration, "delay")).toBe(ms);
  });

  it.each([
    -1,
    -1e15,
    Number.NaN,
    Number.POSITIVE_INFINITY,
    2 ** 53,
    "5M",
    "1 month",
    "P1M",
    "1,5s",
    "1:30",
    "1m30m",
    "1h30",
    "5 mni",
    "PT",
    "1.2.3s",
    "-5m",
    "m",
    "",
    "1e3ms",
    "99999999999999999w",
    null,
    {},
    true,
    5n,
  ])("rejects %s and names the option", async (duration) => {
    const error = await errorOf(() => durationMs(duration as DurationInput, "delay"));
    expect(error.code).toBe("invalid_option");
    expect(error.message).toContain("delay");
    expect(error.details["option"]).toBe("delay");
  });
});

it.each(["2030-01-31T09:00:00Z", "2030-01-31", new Date(0)])("says that %s is a time and not a duration", (time) => {
  expect(() => durationMs(time as DurationInput, "deadline")).toThrow(
    /^deadline must be a duration.* is a point in time/,
  );
});
