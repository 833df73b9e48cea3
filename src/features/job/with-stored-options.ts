/**
 * Adds internal fields (trace context, callback condition) to a job's `opts`. Jobs without them pay nothing.
 */

import { bytesOf, textOf } from "../../protocol/bytes.ts";
import type { Draft } from "./job-draft.ts";

/** Returns a copy of the draft with `fields` added to its stored options. */
export function withStoredOptions(draft: Draft, fields: Readonly<Record<string, unknown>>): Draft {
  const { plan } = draft;
  const at = plan.shape.indexOf("o");
  const options: unknown = at < 0 ? {} : JSON.parse(textOf(plan.values[at] ?? "{}"));
  const opts = bytesOf(JSON.stringify(Object.assign({}, options, fields)));
  if (at >= 0) return { ...draft, plan: { ...plan, values: plan.values.with(at, opts) } };
  const shape = `${plan.shape}o`;
  return { ...draft, plan: { ...plan, shape, namedShape: `n${shape}`, values: [...plan.values, opts] } };
}
