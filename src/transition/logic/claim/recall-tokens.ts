/**
 * Continues the fencing tokens of removed jobs (remove/tokens.ts) when their IDs are claimed again.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, tokensKey } from "../../store/keys.ts";
import { TOKEN_SPAN } from "../remove/tokens.ts";
import { CLAIMED_DEFERRED, CLAIMED_TOKEN, CLAIMED_WIDTH, type Claim } from "./claim-state.ts";
import type { Pass } from "./pass.generated.ts";

/**
 * Raises the first-claim tokens of a pass by the saved tokens of reused IDs. Counts
 * those as interruptions, and deletes them.
 *
 * @cold
 */
export function recallTokens(s: Server, claim: Claim, pass: Pass): void {
  const base = claim.base;
  const jobs = claim.jobs;
  const stop = jobs.length;
  for (let at = pass.from; at < stop; at += CLAIMED_WIDTH) {
    const id = jobs[at] as Bytes;
    const score = jobs[at + CLAIMED_TOKEN] === 1 ? s.call("ZSCORE", tokensKey(base), id) : false;
    const packed = score === false ? 0 : s.num(score);
    const former = packed - Math.floor(packed / TOKEN_SPAN) * TOKEN_SPAN;
    if (former > 0) {
      s.call("ZREM", tokensKey(base), id);
      s.call("HSET", jobKey(base, id), "deferred", former);
      jobs[at + CLAIMED_TOKEN] = former + 1;
      jobs[at + CLAIMED_DEFERRED] = former;
    }
  }
}
