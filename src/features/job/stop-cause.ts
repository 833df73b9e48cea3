/** Why a job was told to stop. Code decides by the cause; the reason is free text for people. */

import type { EchoMQError } from "../../protocol/errors.ts";

/** `call_deadline` is that of the `step.call` which added the job. A parent passes its own cause on to its children. */
export type StopCause = "requested" | "deadline" | "call_deadline";

/** A cancellation. */
export interface Stop {
  readonly cause: StopCause;
  readonly reason: string;
}

/** Reads an error with the code `cancelled`. */
export function stopOf({ details }: EchoMQError): Stop {
  return { cause: (details["cause"] as StopCause | undefined) ?? "requested", reason: String(details["reason"]) };
}
