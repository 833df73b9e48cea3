/** With history on, every feature of the guarantee checker behaves as it does without, and each ending has its row. */

import { expect, it } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import type { Database } from "./database.ts";
import { twins } from "./twins.ts";

const build = currentBuild();

it("history changes nothing in the queue, and records every ending", async () => {
  const kinds = await twins.checkSeeds(randomSeeds(60), { build });
  expect(kinds).toEqual(expect.arrayContaining(["completed", "dead", "cancelled", "expired", "removed"]));
});

const PLANTED = {
  everyEndingHasItsRow: (database: Database) =>
    database.sql(`CREATE TRIGGER planted BEFORE INSERT ON echomq_history WHEN new.ending = 'removed'
      BEGIN SELECT raise(IGNORE); END`),
  // A history that keeps finished jobs until it has copied them.
  async historyChangesNothing({ engine }: Database) {
    const queue = new build.api.Queue("a", { connection: engine, logger: SILENT });
    await queue.setRetention({ removeOnComplete: 1000 });
    await queue.close();
  },
};

it.for(Object.entries(PLANTED))("%s finds a planted fault", async ([rule, plant]) => {
  const site = { build, plant };
  expect([...(await twins.findFaults(twins.programsOf(fixedSeeds(60), site), site, [rule])).keys()]).toContain(rule);
});
