/**
 * Lists a stream's consumer groups with their true lag.
 *
 * The server subtracts the records that a group has read from all that were ever added. A record that is trimmed before
 * the group reads it stays in that difference for good, and nothing shows whether that has happened. So in a trimmed
 * stream, the records ahead of the group are counted, as far as that is cheap.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { lengthOf } from "../memory/job-size.ts";
import { type GroupState, groupStates, type ReportedGroup } from "./stream-group.ts";
import { PAGE } from "./stream-parts.ts";

/** Counting reads whole records, so for each group it stops after this many records, or about this many bytes. */
const COUNTED_MAX = 1000;
const COUNTED_BYTES_MAX = 2 ** 20;

/** A stream's length and its groups. */
export interface GroupListing {
  readonly length: number;
  readonly groups: (Omit<GroupState, "group"> & { readonly name: Bytes })[];
}

/** Rejects if the stream does not exist. */
export async function listGroups(engine: Engine, key: Bytes): Promise<GroupListing> {
  const [lengthReply, reported] = await Promise.all([engine.command(["XLEN", key]), groupStates(engine, key)]);
  const stream = { engine, key, length: numberReply(lengthReply) };
  const groups = reported.map(async (group) => {
    const { name, consumers, pending, lastEntryId } = group;
    return { name, consumers, pending, lastEntryId, lag: await lagOf(stream, group) };
  });
  return { length: stream.length, groups: await Promise.all(groups) };
}

interface Stream {
  readonly engine: Engine;
  readonly key: Bytes;
  readonly length: number;
}

async function lagOf(stream: Stream, { lag, readCount, lastEntryId }: ReportedGroup): Promise<number | undefined> {
  const { engine, key, length } = stream;
  // The server's figure is never too low. Without a counter it derives the figure from the stream, or has none.
  const isRight = lag !== undefined && (lag === 0 || readCount === undefined || readCount + lag === length);
  if (isRight) return lag;
  const counted = await countAfter(stream, lastEntryId);
  if (counted !== undefined) return counted;
  // A backlog that is too large to count must still show, because it is the one that the next trim can delete.
  if (lag !== undefined && lag < length) return lag;
  const delivered = listOf(await engine.command(["XRANGE", key, "-", lastEntryId, "COUNT", "1"]));
  return delivered.length === 0 ? length : undefined;
}

/** Counts the records after an entry. Returns `undefined` if they exceed the bounds. */
async function countAfter({ engine, key }: Stream, entryId: string): Promise<number | undefined> {
  let after = entryId;
  let counted = 0;
  let bytes = 0;
  while (counted <= COUNTED_MAX && bytes <= COUNTED_BYTES_MAX) {
    // The first record shows how large they are.
    const wanted = counted === 0 ? 1 : Math.min(PAGE, Math.ceil((COUNTED_BYTES_MAX * counted) / bytes));
    const page = listOf(await engine.command(["XRANGE", key, `(${after}`, "+", "COUNT", String(wanted)]));
    counted += page.length;
    if (page.length < wanted) return counted;
    bytes += lengthOf(page);
    after = bytesReply(listOf(page.at(-1) ?? null)[0]);
  }
  return undefined;
}
