/** Fails a trial whose injected error nobody handles, as after `forEach(async …)`. Node.js would end the process. */

import { causeText } from "../../../protocol/cause-text.ts";
import { printable } from "../../../protocol/printable.ts";
import { currentFrame } from "./activity.ts";

/** The failure of such a trial. */
export class UnawaitedCallError extends Error {}

/** Whether an unhandled rejection follows from a fault. It goes by the async context, because errors get wrapped. */
export function claimRejection(reason: unknown): boolean {
  const frame = currentFrame();
  if (frame?.isHit !== true) return false;
  const message = `Nothing handled this error, which would end the worker's process: ${causeText(reason)}`;
  // A real crash would have ended the function before it could throw.
  if (!frame.host.isDead) frame.fail(new UnawaitedCallError(printable(message), { cause: reason }));
  return true;
}
