import { it } from "vitest";
import { OLDER_RELEASES } from "./release.ts";
import { expectWrittenDataOpens } from "./written-data.ts";

it.each(OLDER_RELEASES)("opens data that %s has just written, including keys that expire", async (release) => {
  await expectWrittenDataOpens(release);
});
