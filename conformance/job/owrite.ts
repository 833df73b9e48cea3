/** `OWRITE` scenarios: order, fencing, repeats, and how long output stays. */

import { same } from "../expectation.ts";
import { outputOf, write } from "../output-world.ts";
import type { ScenarioDraft } from "../scenario.ts";

const YEAR_MS = 365 * 86_400_000;

export const owriteScenarios: readonly ScenarioDraft[] = [
  {
    name: "owrite_idempotent",
    contract:
      "A write that is sent again is stored once, one behind a gap is not stored, and only the token that holds the job can write.",
    async run(t) {
      const { id } = await t.active();
      same(await write(t, id, [1, "b1 p\0a"], [2, "o2 p\0b"]), [1, 2], "the lengths");
      same(await write(t, id, [1, "b1 p\0a"], [2, "o2 p\0b"], [3, "o3 p\0c"]), [1, 2, 3], "the lengths of a repeat");
      same(await t.act("OWRITE", ["w", "1000", id, "2", "g", "4", "o4 p\0d"]), [0], "another token");
      same(await write(t, id, [5, "o5 p\0e"], [6, "o6 p\0f"]), [4, 4], "the place that a gap starts at");
      same(await outputOf(t, id), ["b1 p\0a", "o2 p\0b", "o3 p\0c"], "the output");
    },
  },
  {
    name: "owrite_no_expiry",
    contract: "The output of an unfinished job does not expire, and `OOPEN` lifts an expiry that it already has.",
    async run(t) {
      const { id } = await t.active();
      const keys = [`${t.row(id)}:output`, `${t.row(id)}:watch`];
      const lives = async () => await Promise.all(keys.map(async (key) => Number(await t.command("PTTL", key))));
      await write(t, id, [1, "b1 p\0a"]);
      same(await lives(), [-1, -1], "the expiries after the first entry");
      for (const key of keys) await t.command("PEXPIRE", key, String(YEAR_MS));
      await t.act("OOPEN", [id, "1"]);
      same(
        (await lives()).map((ms) => ms > 99 * YEAR_MS),
        [true, true],
        "whether they outlast the job",
      );
    },
  },
  {
    name: "owrite_outlasts_job",
    contract: "Output expires after its job has been deleted on completion, and `REMOVE` deletes it at once.",
    async run(t) {
      const { id } = await t.active();
      await write(t, id, [1, "b1 p\0a"]);
      await t.jobs.complete(t.queue, id, 1);
      const lifeMs = Number(await t.command("PTTL", `${t.row(id)}:output`));
      same([await t.field(id, "state"), lifeMs > 0 && lifeMs <= 600_000], [null, true], "the job and the expiry");
      await t.jobs.removeJob(t.queue, id);
      same(await t.command("EXISTS", `${t.row(id)}:output`, `${t.row(id)}:watch`), 0, "keys after the removal");
    },
  },
];
