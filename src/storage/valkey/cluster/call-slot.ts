/**
 * Finds a call's hash slot from its first key. Commands whose key is not the first argument are listed here. Calls
 * without a key can go to any node.
 */

import { arrayOf, type Bytes } from "../../../protocol/bytes.ts";
import { slot } from "../../../protocol/slot.ts";
import { STREAM_READS, streamReadOf } from "../blocking/stream-read.ts";
import type { CallHead } from "../call/call.ts";

/** Marks a call that can run on any node. */
export const ANY_SLOT = -1;

const KEYLESS: ReadonlySet<string> = new Set(
  "acl client cluster command config dbsize info latency memory ping publish pubsub role script time".split(" "),
);

/** Commands whose second argument is a key count, followed by the keys. */
const NUMBERED: ReadonlySet<string> = new Set(["eval", "eval_ro", "evalsha", "evalsha_ro"]);

/** Commands with a subcommand, whose key is the second argument. */
const SUBCOMMANDED: ReadonlySet<string> = new Set(["xgroup", "xinfo"]);

/** The call fields that determine its hash slot. */
interface CallParts {
  readonly head: CallHead;
  readonly keys: readonly Bytes[];
  readonly args: readonly Bytes[];
}

/** The slot of a call, 0 to 16383, or {@link ANY_SLOT}. */
export function callSlot(call: CallParts): number {
  const key = firstKey(call);
  return key === undefined ? ANY_SLOT : keySlot(key);
}

/** Returns the hash slot of a byte-string key. */
export function keySlot(key: Bytes): number {
  return slot(arrayOf(key));
}

function firstKey({ head, keys, args }: CallParts): Bytes | undefined {
  if (head.isScript) return keys[0];
  if (KEYLESS.has(head.name)) return undefined;
  if (NUMBERED.has(head.name)) return args[2];
  if (SUBCOMMANDED.has(head.name)) return args[1];
  if (STREAM_READS.has(head.name)) return args[streamReadOf(args).keysAt ?? 0];
  if (head.name === "scan") return taggedPattern(args);
  return args[0];
}

/** SCAN covers one node: the owner of the pattern's unescaped hash tag, or any node if there is no tag. */
function taggedPattern(args: readonly Bytes[]): Bytes | undefined {
  const at = args.findIndex((part) => part.toUpperCase() === "MATCH");
  const pattern = at < 0 ? undefined : args[at + 1];
  if (pattern === undefined || !/\{[^}]+\}/.test(pattern)) return undefined;
  return pattern.replaceAll(/\\(.)/gs, "$1");
}
