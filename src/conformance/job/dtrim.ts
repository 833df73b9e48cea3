/** `DTRIM` scenarios. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";

const KEPT = 10_000;
const DEFAULT_RETENTION = ["t", "1", "0", "0", String(KEPT), "0", "0"];
const WEEK_MS = 7 * 86_400_000;

export const dtrimScenarios: readonly ScenarioDraft[] = [
  {
    name: "dtrim_spares_recent_failures_until_it_trims",
    contract: "After `spare`, a death deletes only old failures. `trim` deletes the recent excess, and counts it.",
    async run(t) {
      const fail = async () => {
        await t.act("ADMIT", ["", "1", t.id(), "p"]);
        const { id = "", attempts = 0 } = (await t.jobs.claim(t.queue, 600_000)) ?? {};
        await t.act("TURN", ["w", "600000", "0", ...DEFAULT_RETENTION, "k", "1", id, String(attempts), "no"]);
        return await t.command("ZCARD", t.key("dead"));
      };
      await fail();
      const now = await t.port.serverNow();
      // Entries without a job are as good as jobs for the count, and much quicker to make.
      for (let made = 0; made < KEPT; made += 1000) {
        const entries = Array.from({ length: 1000 }, (_, at) => [`${now - (made + at === 0 ? WEEK_MS : 1)}`, t.id()]);
        await t.command("ZADD", t.key("dead"), ...entries.flat());
      }
      same(await t.act("DTRIM", ["spare"]), [0, 0], "the reply to spare");
      same([await fail(), await fail()], [KEPT + 1, KEPT + 2], "the dead jobs after two deaths");
      same(await t.act("DTRIM", ["trim"]), [2, 2], "the reply to trim");
      same(await fail(), KEPT, "the dead jobs after a death without the allowance");
      same([await t.act("DTRIM", ["report"]), await t.act("DTRIM", ["report"])].flat(), [0, 1, 0, 0], "the reports");
      await t.command("DEL", t.key("dead"), ...(await t.members("dead")).slice(-4).map((id) => t.key(`job:${id}`)));
    },
  },
];
