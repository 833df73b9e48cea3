/**
 * Makes it safe to resend an add that can replace a waiting job.
 *
 * Such an add may run under the other job's ID, so its own ID does not identify a resend. The server keeps a receipt
 * for it instead, which must outlast the job (docs/protocol/jobs.md, Receipts).
 */

import type { Ports } from "../../core/engine/ports.ts";
import {
  ADMIT_LETTER_DEDUP_MODE,
  ADMIT_LETTER_RECEIPT,
  ADMIT_LETTER_RECEIPT_TTL,
} from "../../transition/spec-names.generated.ts";
import type { Draft } from "./job-draft.ts";

const REPLACING_MODES: ReadonlySet<string | undefined> = new Set(["replace", "debounce", "follow", "latest"]);

/** How long a receipt outlasts the retry window, for a last try that a slow server executes late. */
const RECEIPT_MARGIN_MS = 60_000;

/** How long to keep the receipt of an add that is retried for `retryMs`. */
export function receiptLifetimeMs(retryMs: number): number {
  return Math.min(retryMs + RECEIPT_MARGIN_MS, Number.MAX_SAFE_INTEGER);
}

/** Returns the draft with a receipt if it is retried for `retryMs` and can replace a job; otherwise the same draft. */
export function withReceipt<Given extends Draft>(draft: Given, id: string, retryMs: number, ports: Ports): Given {
  const { plan } = draft;
  if (retryMs === 0 || !REPLACING_MODES.has(plan.values[plan.shape.indexOf(ADMIT_LETTER_DEDUP_MODE)])) return draft;
  // The random part tells adds apart whose IDs collide, or whose caller reuses an ID.
  const name = `%rq:${id}${Math.floor(ports.random() * 2 ** 32).toString(36)}`;
  const values = [...plan.values, name, String(receiptLifetimeMs(retryMs))];
  const letters = ADMIT_LETTER_RECEIPT + ADMIT_LETTER_RECEIPT_TTL;
  return { ...draft, plan: { ...plan, shape: plan.shape + letters, namedShape: plan.namedShape + letters, values } };
}
