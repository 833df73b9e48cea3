/** Random and mutated commands into the project's own server, for seconds; `fuzz.long.test.ts` goes on for longer. */

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { SEED } from "../../../support/random/seed.ts";
import { type Served, startServed } from "../../../support/server/start-served.ts";
import { everyCommand, expectSound, fuzzRound } from "./serve-fuzz.ts";

const ROUNDS = 150;

describe("random input", () => {
  let served: Served | undefined;
  beforeAll(async () => {
    served = await startServed();
  });
  afterAll(async () => await served?.stop());

  it("gets complete replies and causes no internal error", { tags: "slow" }, async () => {
    const commands = await everyCommand(served!);
    let replies = 0;
    for (let round = 0; round < ROUNDS; round++) {
      replies += await fuzzRound(served!, commands, SEED + round);
      if (round % 25 === 24) await expectSound(served!);
    }
    expect(replies).toBeGreaterThan(ROUNDS);
  });
});
