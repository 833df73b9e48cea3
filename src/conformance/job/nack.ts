/** `NACK` scenarios: the server applies the job's own attempts and backoff. */

import { readServerNow } from "../../features/command/server-clock.ts";
import { holds, same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";

export const nackScenarios: readonly ScenarioDraft[] = [
  {
    name: "nack_backs_off",
    contract: "Retry delays double within their jitter until the attempts are used up.",
    async run(t) {
      const id = await t.activeWith('{"attempts":4,"backoff":{"type":"exponential","delay":1000000,"jitter":0.25}}');
      for (const failure of [1, 2, 3]) {
        const before = await readServerNow(t.engine);
        same(await t.act("NACK", [id, String(failure), "boom"]), "scheduled", "the reply");
        const due = Number(await t.score("schedule", id));
        const ms = 500_000 * 2 ** failure;
        holds(
          due >= before + ms * 0.75 && due <= (await readServerNow(t.engine)) + ms,
          `retry delay ${failure} is out of range`,
        );
        await t.act("RELEASE", [id]);
        await t.claimed();
      }
      same(await t.act("NACK", [id, "4", "boom"]), "dead", "the last reply");
      same(await t.rejectionOf("NACK", [id, "4", "boom"]), "EMQSTATE job is not active", "a repeated call");
      same(await t.rejectionOf("NACK", [id, "3", "boom"]), "EMQSTALE retry token mismatch", "a stale token");
      same(await t.rejectionOf("NACK", [t.id(), "1", "boom"]), "EMQSTALE job gone", "a missing job");
    },
  },
  {
    name: "nack_final",
    contract: "A final failure and a cancelled job are not retried.",
    async run(t) {
      const id = await t.activeWith('{"removeOnFail":true,"keepResult":60000}');
      same(await t.act("NACK", [id, "1", "boom", "final"]), "dead", "the reply");
      same(await t.act("RESULT", [id, "0"]), ["absent", "kboom"], "the outcome");
      const cancelled = (await t.active()).id;
      await t.act("CANCEL", [cancelled, "not needed"]);
      await t.act("NACK", [cancelled, "1", "boom"]);
      same(await t.act("RESULT", [cancelled, "0"]), ["dead", "knot needed"], "the outcome of a cancelled job");
    },
  },
];
