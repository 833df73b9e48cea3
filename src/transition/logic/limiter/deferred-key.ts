/** Clients of 0.13.0 declare the unused key `permits:deferred` in a limiter's commands, as their third. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { PERMIT_KEY } from "../../positions.generated.ts";

/** Returns the keys of a limiter's command as `spec/` lists them. */
export function withoutDeferredKey(given: Bytes[]): Bytes[] {
  const stop = given.length;
  if (stop <= PERMIT_KEY.usage || given[PERMIT_KEY.usage] !== `${given[PERMIT_KEY.permits]}:deferred`) return given;
  const keys: Bytes[] = [];
  for (let i = 0; i < stop; i += 1) if (i !== PERMIT_KEY.usage) keys.push(given[i]);
  return keys;
}
