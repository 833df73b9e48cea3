/** `DTRIM` scenarios. */

import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";

const KEPT = 10_000;
const DEFAULT_RETENTION = ["t", "1", "0", "0", String(KEPT), "0", "0"];
const WEEK_MS = 7 * 86_400_000;

export const dtrimScenarios: readonly ScenarioDraft[] = [
  {
    name: "dtrim_deletes_only_old_failures",
    contract: "Default retention deletes failures beyond 10,000 once they are a week old, at a death or with `trim`.",
    async run(t) {
      const rows: string[] = [];
      const fail = async () => {
        await t.act("ADMIT", ["", "1", t.id(), "p"]);
        const { id = "", attempts = 0 } = (await t.jobs.claim(t.queue, 600_000)) ?? {};
        rows.push(t.key(`job:${id}`));
        await t.act("TURN", ["w", "600000", "0", ...DEFAULT_RETENTION, "k", "1", id, String(attempts), "no"]);
        return await t.command("ZCARD", t.key("dead"));
      };
      await fail();
      const now = await t.port.serverNow();
      // Entries without a job are as good as jobs for the count, and much quicker to make.
      const addDead = (length: number, diedAt: number) =>
        t.command("ZADD", t.key("dead"), ...Array.from({ length }, () => [String(diedAt), t.id()]).flat());
      for (let made = 0; made < KEPT; made += 1000) await addDead(1000, now - 1);
      same(await fail(), KEPT + 2, "the dead jobs after a death");
      await addDead(1, now - WEEK_MS);
      same(await fail(), KEPT + 3, "the dead jobs after a death beside an old failure");
      await addDead(101, now - WEEK_MS);
      for (const mode of ["spare", "report"]) same(await t.act("DTRIM", [mode]), [0, 0], `the reply to ${mode}`);
      for (const checked of [100, 1, 0]) same(await t.act("DTRIM", ["trim"]), [checked, 0], "the reply to trim");
      same(await t.command("ZCARD", t.key("dead")), KEPT + 3, "the dead jobs that are left");
      await t.command("DEL", t.key("dead"), ...rows);
    },
  },
  {
    name: "dtrim_with_limits",
    contract: "With `count` and `age_ms`, it deletes the dead jobs beyond both, except those that are kept.",
    async run(t) {
      const ids = t.ids(4);
      for (const id of ids) {
        await t.act("ADMIT", ["", "1", id, "p"]);
        await t.claimed();
        const ms = id === ids[0] ? "60000" : "0";
        await t.act("TURN", ["w", "600000", "0", "t", "1", "0", "0", "9", ms, "0", "k", "1", id, "1", "no"]);
        await t.advance(2);
      }
      same(await t.act("DTRIM", ["trim", "1", "60000"]), [0, 0], "the reply for recent jobs");
      same(await t.act("DTRIM", ["trim", "1"]), [3, 0], "the first reply");
      same(await t.act("DTRIM", ["trim", "1"]), [0, 0], "the second reply");
      same(await t.members("dead"), [ids[0], ids[3]], "the dead jobs that are left");
    },
  },
];
