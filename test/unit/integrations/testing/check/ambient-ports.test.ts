/** `Temporal.Now` follows the clock of a trial, and only there. */

import { expect, it } from "vitest";
import { withAmbient, withPatchedGlobals } from "../../../../../src/integrations/testing/check/ambient-ports.ts";

const ambient = { now: () => Date.UTC(2024, 6, 1, 23, 30) + 0.5 };

it("each function of Temporal.Now reads the trial's clock", () =>
  withPatchedGlobals(async () => {
    const { Now } = Temporal;
    const read = () => [
      Now.instant(),
      Now.zonedDateTimeISO("Asia/Tokyo"),
      Now.plainDateTimeISO("UTC"),
      Now.plainDateISO("Asia/Tokyo"),
      Now.plainTimeISO("UTC"),
    ];
    expect(withAmbient(ambient, read).map(String)).toEqual([
      "2024-07-01T23:30:00Z",
      "2024-07-02T08:30:00+09:00[Asia/Tokyo]",
      "2024-07-01T23:30:00",
      "2024-07-02",
      "23:30:00",
    ]);
    expect(withAmbient(ambient, () => Now.zonedDateTimeISO()).timeZoneId).toBe(Now.timeZoneId());
  }));

it("other code keeps the real clock, and the functions are restored", async () => {
  const before = Object.getOwnPropertyDescriptors(Temporal.Now);
  const start = Date.now();
  await withPatchedGlobals(async () => {
    expect(Temporal.Now.zonedDateTimeISO().epochMilliseconds).toBeGreaterThanOrEqual(start - 1000);
  });
  expect(Object.getOwnPropertyDescriptors(Temporal.Now)).toEqual(before);
});
