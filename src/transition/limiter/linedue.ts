/** `LINEDUE`: returns the limiter lines that are due for a check, and keeps other workers from checking them too. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLinedue } from "../check/limiter/linedue.generated.ts";
import { LINEDUE_ARG, LINEDUE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { countLines, nextCheckAt, takeDueLines } from "../store/limits/lines.ts";

const LINES_MAX = 50;

/** How long the caller has for its checks. */
const CHECK_MS = 1000;

/** Keys: lines, base. Arguments: overdue. Returns the ms to the next check or -1, the number of lines, and lines. */
export function linedue(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLinedue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[LINEDUE_KEY.base];
  const time = Math.max(0, s.now() - s.num(args[LINEDUE_ARG.overdueMs]));
  const lines = takeDueLines(s, base, time, LINES_MAX, s.now() + CHECK_MS);
  const next = nextCheckAt(s, base);
  return [next < 0 ? -1 : Math.max(0, next - time), countLines(s, base), lines];
}
