/** `ACK`: completes a job with the retention and result settings from its own options. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkAck } from "../check/job/ack.generated.ts";
import { jobPolicy, readOptions } from "../logic/options/job-policy.ts";
import { ACK_ARG, ACK_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { jobKey } from "../store/keys.ts";
import { readJobFields } from "../store/states/acknowledgement.ts";
import { completeWith } from "./complete.ts";

/** Keys: base, pending. Arguments: id, token, optionally a result. Returns 1, or 0 when the job is gone. */
export function ack(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkAck(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[ACK_KEY.base];
  const row = jobKey(base, args[ACK_ARG.id]);

  return completeWith(s, base, readJobFields(s, row), args, jobPolicy(s, readOptions(s, row)));
}
