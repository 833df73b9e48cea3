/**
 * Estimates the memory of one job from the lengths of its values, because no shipped ACL grants `MEMORY USAGE`.
 *
 * The ACLs also differ in how they may read. An operator can ask for a field's length, while a worker has to fetch it.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { childrenKey, logsKey, outputKey, processedKey, stepsKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";

/** The server's overhead for a job's keys and index entries, and for each field of a hash. */
const JOB_BYTES = 300;
const FIELD_BYTES = 40;

/** How many fields of a hash, and entries of a list, stand for all of them. */
const SAMPLED_FIELDS = 200;
const SAMPLED_ENTRIES = 5;

/** Estimates the total size of `count` items from at most `most` evenly spaced ones. */
export async function sampledTotal(
  count: number,
  most: number,
  sizeAt: (at: number) => Promise<number>,
): Promise<number> {
  const length = Math.min(count, most);
  const sizes = await Promise.all(Array.from({ length }, (_, at) => sizeAt(Math.floor(((at + 0.5) * count) / length))));
  return length === 0 ? 0 : Math.round((sum(sizes) * count) / length);
}

/** Returns the size of a job with its steps, children, their results, logs and output, under the ACL of a reader. */
export async function measureAsReader(engine: Engine, row: Bytes): Promise<number> {
  const hashes = [...hashesOf(row), childrenKey(row)].map(async (key) => {
    const fields = listOf(await engine.command(["HKEYS", key])).map((field) => bytesReply(field));
    const sizeAt = async (at: number) => numberReply(await engine.command(["HSTRLEN", key, fields[at] ?? ""]));
    return lengthOf(fields) + fields.length * FIELD_BYTES + (await sampledTotal(fields.length, SAMPLED_FIELDS, sizeAt));
  });
  const lists = [logsKey(row), outputKey(row)].map((key) => measureList(engine, key, (at) => ["LRANGE", key, at, at]));
  return JOB_BYTES + sum(await Promise.all([...hashes, ...lists]));
}

/** The same under the ACL of a worker. It is for finished jobs, and leaves out children and output. */
export async function measureAsWorker(engine: Engine, row: Bytes): Promise<number> {
  const hashes = hashesOf(row).map(async (key) => {
    const pairs = listOf(await engine.command(["HGETALL", key]));
    return lengthOf(pairs) + (pairs.length / 2) * FIELD_BYTES;
  });
  const logs = measureList(engine, logsKey(row), (at) => ["LINDEX", logsKey(row), at]);
  return JOB_BYTES + sum(await Promise.all([...hashes, logs]));
}

function hashesOf(row: Bytes): Bytes[] {
  return [row, stepsKey(row), processedKey(row)];
}

/** Estimates a list from a few entries, which it reads with the command that `readOf` returns. */
export async function measureList(engine: Engine, key: Bytes, readOf: (at: Bytes) => Bytes[]): Promise<number> {
  const count = numberReply(await engine.command(["LLEN", key]));
  return await sampledTotal(count, SAMPLED_ENTRIES, async (at) => lengthOf(await engine.command(readOf(String(at)))));
}

/** The length of all the text in a reply. */
export function lengthOf(reply: Reply): number {
  return Array.isArray(reply) ? sum(reply.map(lengthOf)) : String(reply ?? "").length;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
