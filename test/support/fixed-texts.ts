/** The texts that EchoMQ itself stores as an error or a reason, and reports that state a cause. */

import * as shared from "../../src/protocol/shared-values.ts";

export const FIXED_TEXTS = [
  shared.EXPIRED_ERROR,
  shared.CRASHED_ERROR,
  shared.REMOVED_ERROR,
  `${shared.DISCARDED_PREFIX}removed`,
  shared.DEADLINE_REASON,
  shared.CALL_DEADLINE_REASON,
  shared.NO_REASON,
  `${shared.CAUSE_MARK}craboom`,
  `${shared.CAUSE_MARK}reqboom`,
  shared.CLEAN_UP_FAILED_PREFIX + shared.CRASHED_ERROR,
  `${shared.CLEAN_UP_FAILED_PREFIX}a\nThe job ended because of: ${shared.CRASHED_ERROR}`,
];
