/** The advice for a job that keeps throwing `RateLimitError`, which a worker's warning and `long_wait` share. */

import { shellWord } from "../../protocol/printable.ts";

/** Only the provider knows which of the two causes applies. */
export function refusalText(queue: string, id: string): string {
  return (
    `Either your quota is used up, or the provider refuses job ${id} alone, as it may if a request is too large. ` +
    `In that case it holds up the other jobs until you run \`echomq cancel ${shellWord(queue)} ${shellWord(id)}\`.`
  );
}
