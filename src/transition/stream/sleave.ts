/** `SLEAVE`: deletes a consumer from its group, unless that would discard pending records. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSleave } from "../check/stream/sleave.generated.ts";
import { SLEAVE_ARG, SLEAVE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { deleteConsumer, hasPendingRecords } from "../store/streams.ts";

/** Keys: stream, base. Arguments: name, group, consumer. Returns 1, or 0 if the consumer stays. */
export function sleave(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSleave(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  if (hasPendingRecords(s, keys[SLEAVE_KEY.stream], args[SLEAVE_ARG.group], args[SLEAVE_ARG.consumer])) return 0;
  deleteConsumer(s, keys[SLEAVE_KEY.stream], args[SLEAVE_ARG.group], args[SLEAVE_ARG.consumer]);
  return 1;
}
