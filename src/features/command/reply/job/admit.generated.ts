/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Reply } from "../../../../core/engine/engine.ts";
import type { Bytes } from "../../../../protocol/bytes.ts";
import { bytesReply, flatReply, listOf, numberReply, unexpected } from "../../command-reply.ts";

/** A part of the reply of `ADMIT`, in one of several forms. */
export type AdmitVerdict =
  | {
      /** A job with this ID exists. */
      readonly outcome: "duplicate";
      /** That job's state. */
      readonly state: Bytes;
    }
  | {
      /** Another job holds the alias. */
      readonly outcome: "alias_held";
      /** That job's ID. */
      readonly id: Bytes;
      /** That job's state. */
      readonly state: Bytes;
    }
  | {
      /** Another job holds the deduplication ID. */
      readonly outcome: "deduplicated";
      /** That job's ID. */
      readonly id: Bytes;
      /** That job's state after the call, or `absent`. */
      readonly state: Bytes;
    }
  | {
      /** A waiting job has received the values of this row. */
      readonly outcome: "replaced_waiting";
      /** That job's ID. */
      readonly id: Bytes;
      /** That job's state after the call, or `absent`. */
      readonly state: Bytes;
    }
  | {
      /** The row was enqueued in place of a finished or cancelled job, or of a waiting one that had started. */
      readonly outcome: "replaced_finished";
      /** That job's ID. */
      readonly id: Bytes;
      /** That job's state. */
      readonly state: Bytes;
    }
  | {
      /** A backlog cap or the backlog of history has rejected the row. */
      readonly outcome: "backlog_full";
      /** Whose cap it is. History rejects no call that has a time limit. */
      readonly scope: "lane" | "queue" | "history";
    };

function decodeAdmitVerdict(reply: Reply | undefined): AdmitVerdict {
  const items = listOf(reply);
  switch (items[0]) {
    case 0:
      return { outcome: "duplicate", state: bytesReply(items[1]) };
    case 1:
      return { outcome: "alias_held", id: bytesReply(items[1]), state: bytesReply(items[2]) };
    case 2:
      return { outcome: "deduplicated", id: bytesReply(items[1]), state: bytesReply(items[2]) };
    case 3:
      return { outcome: "replaced_waiting", id: bytesReply(items[1]), state: bytesReply(items[2]) };
    case 4:
      return { outcome: "replaced_finished", id: bytesReply(items[1]), state: bytesReply(items[2]) };
    case 5:
      return { outcome: "backlog_full", scope: bytesReply(items[1]) as "lane" | "queue" | "history" };
    default:
      throw unexpected(reply);
  }
}

/** One record of a flat list in the reply of `ADMIT`. */
export interface AdmitException {
  /** The row's position, from 0. */
  readonly position: number;
  /** Why the row was not simply enqueued. */
  readonly verdict: AdmitVerdict;
}

function readAdmitException(items: readonly Reply[], at: number): AdmitException {
  return {
    position: numberReply(items[at]),
    verdict: decodeAdmitVerdict(items[at + 1]),
  };
}

export function decodeAdmitExceptionList(reply: Reply | undefined): AdmitException[] {
  return flatReply(reply, 2, readAdmitException);
}

/** The reply of `ADMIT`. */
export type AdmitReply = AdmitException[];

export function decodeAdmitReply(reply: Reply | undefined): AdmitReply {
  return decodeAdmitExceptionList(reply);
}
