/** Keeps a lost lease from ending the process through a write that the handler did not await. */

import { isEchoMQError } from "../../../protocol/errors.ts";

/** Returns a promise like `write` that is never an unhandled rejection with `lease_lost`. */
export function safeToIgnore<Reply>(write: Promise<Reply>): Promise<Reply> {
  const reply: Promise<Reply> = write.catch((error: unknown) => {
    if (isEchoMQError(error, "lease_lost")) reply.catch(() => {});
    throw error;
  });
  return reply;
}
