/** Finds and names the job that a large value belongs to. */

import { type Bytes, textOf } from "../../../../protocol/bytes.ts";
import { splitQueueKey } from "../../../../protocol/key.ts";
import { quote } from "../../../../protocol/quote.ts";
import type { Item } from "../../store/disk-value.ts";
import { HashValue } from "../../store/hash-value.ts";
import { ListValue } from "../../store/list-value.ts";
import { StreamValue } from "../../store/stream-value.ts";
import { StringValue } from "../../store/string-value.ts";
import type { Value } from "../../store/value.ts";

/** The most owners that one message names. */
const NAMED_MAX = 20;

/** A key, with its queue and job if it belongs to one. */
export interface ValueOwner {
  readonly key: string;
  readonly queue: string | undefined;
  readonly id: string | undefined;
}

export function ownerOf(stored: Bytes): ValueOwner {
  const key = textOf(stored);
  const { queue, type = "" } = splitQueueKey(key) ?? {};
  return { key, queue, id: /^job:(\w+)/.exec(type)?.[1] };
}

/** Such as `job JOB0Nb1VTbfnu4 in queue "mail"`. A job with several keys is named once. */
export function ownerNames(owners: readonly ValueOwner[]): string[] {
  const names = owners.map(({ key, queue, id }) =>
    id === undefined ? `the key ${quote(key)}` : `job ${id} in queue ${quote(queue)}`,
  );
  return [...new Set(names)];
}

/** Names the first few owners in one phrase. */
export function ownersText(owners: readonly ValueOwner[]): string {
  const names = ownerNames(owners);
  return (
    names.slice(0, NAMED_MAX).join(", ") + (names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "")
  );
}

/** The parts of a value that can be on disk. */
export function itemsOf(value: Value | undefined): readonly Item[] {
  if (value instanceof StringValue) return [value.item];
  if (value instanceof HashValue) return value.entries();
  if (value instanceof ListValue) return value.slice(0, value.length - 1);
  if (value instanceof StreamValue) return value.entries.slice(0, value.entries.length).flatMap(({ fields }) => fields);
  return [];
}
