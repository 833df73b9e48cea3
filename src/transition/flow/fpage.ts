/**
 * `FPAGE`: reads a page of a wide parent's children in one state, from its index.
 *
 * Older scripts do not maintain the index. It is used only if its counts and the page agree with the parent's keys.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkFpage } from "../check/flow/fpage.generated.ts";
import {
  CHILD_DONE,
  CHILD_FAILED,
  CHILD_FORGOTTEN,
  CHILD_IGNORED,
  CHILD_OPEN,
  hasChildIndex,
  stateOfChild,
} from "../logic/flow/child-index.ts";
import { openIn } from "../logic/flow/parent.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  childrenKey,
  childStatesKey,
  dependenciesKey,
  failedKey,
  processedKey,
  unsuccessfulKey,
} from "../store/keys.ts";

const NO_INDEX = -1;

function scoreOfState(word: Bytes): number {
  if (word === "open") return CHILD_OPEN;
  if (word === "failed") return CHILD_FAILED;
  if (word === "ignored") return CHILD_IGNORED;
  return word === "forgotten" ? CHILD_FORGOTTEN : CHILD_DONE;
}

/** Counts the children in a state without the index. `total` is the number of all children. */
function countInState(s: Server, row: Bytes, state: number, total: number): number {
  const blocking = openIn(s, s.call("GET", dependenciesKey(row)));
  const failed = s.call("HLEN", failedKey(row));
  const ignored = s.call("HLEN", unsuccessfulKey(row));
  const done = s.call("HLEN", processedKey(row));
  if (state === CHILD_OPEN) return blocking - failed;
  if (state === CHILD_FAILED) return failed;
  if (state === CHILD_IGNORED) return ignored;
  return state === CHILD_DONE ? done : total - blocking - ignored - done;
}

/** Keys: row, base. Arguments: id, state, offset, limit. Returns the state's count and its IDs and entries, or -1. */
export function fpage(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkFpage(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const row = keys[0];
  if (!hasChildIndex(s, row)) return NO_INDEX;
  const index = childStatesKey(row);
  const state = scoreOfState(args[1]);
  const total = call("HLEN", childrenKey(row));
  const count = call("ZCOUNT", index, state, state);
  if (call("ZCARD", index) !== total || count !== countInState(s, row, state, total)) return NO_INDEX;
  const offset = s.num(args[2]);
  const size = Math.min(s.num(args[3]), count - offset);
  const page: Bytes[] = [];
  if (size <= 0) return [count, page];
  const first = call("ZCOUNT", index, "-inf", `(${s.text(state)}`) + offset;
  for (const child of call("ZRANGE", index, first, first + size - 1)) {
    const entry = call("HGET", childrenKey(row), child);
    if (entry === false || stateOfChild(s, row, child, entry) !== state) return NO_INDEX;
    page[page.length] = child;
    page[page.length] = entry;
  }
  return [count, page];
}
