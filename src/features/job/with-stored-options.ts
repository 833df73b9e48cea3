/**
 * Adds internal fields (trace context, callback condition) to a job's `opts`. Jobs without them pay nothing.
 */

import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { ADMIT_LETTER_OPTS } from "../../transition/spec-names.generated.ts";
import type { Draft } from "./job-draft.ts";
import { withLetter } from "./with-letter.ts";

/** Returns a copy of the draft with `fields` added to its stored options. */
export function withStoredOptions(draft: Draft, fields: Readonly<Record<string, unknown>>): Draft {
  const { plan } = draft;
  const at = plan.shape.indexOf(ADMIT_LETTER_OPTS);
  const options: unknown = at < 0 ? {} : JSON.parse(textOf(plan.values[at] ?? "{}"));
  const opts = bytesOf(JSON.stringify(Object.assign({}, options, fields)));
  return { ...draft, plan: withLetter(plan, ADMIT_LETTER_OPTS, opts) };
}
