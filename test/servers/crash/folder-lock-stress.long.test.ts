/** As folder-lock.long.test.ts, for many more rounds and processes. */

import { expect, it } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { raceForFolder } from "./folder-races.ts";
import { temporaryFolder } from "./lock-process.ts";

it("exactly one of eight competing processes gets the folder in every round", async () => {
  const folder = temporaryFolder();
  await raceForFolder(Array<string>(8).fill(folder), { rounds: rounds(1000), killEvery: 25 });
  expect.hasAssertions();
});
