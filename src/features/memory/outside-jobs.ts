/**
 * Estimates the memory that belongs to no job, such as the live output of deleted jobs.
 *
 * No index lists these keys, so it scans the names of all keys on one server, and measures a sample by their lengths.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { reserveKey, splitQueueKey } from "../../protocol/key.ts";
import { numberReply } from "../command/command-reply.ts";
import { keyPagesBeside } from "../command/key-pages.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { lengthOf, measureList } from "./job-size.ts";
import { type StateSize, skipUnreadable } from "./queue-sizes.ts";

/** The most keys that are measured: in all, and for one kind in one queue. */
const MEASURED_KEYS_MAX = 1000;
const SAMPLED_KEYS = 20;

/** The server's overhead for a key that expires, and the records that stand for a stream. */
const KEY_BYTES = 100;
const SAMPLED_RECORDS = 5;

/** A key has the first kind that matches its name, which follows the queue's prefix. */
const KINDS = [
  { kind: "output", name: /^job:\w+:output$/, measure: measureOutput },
  { kind: "results", name: /^job:\w+:result$/, measure: measureString },
  { kind: "receipts", name: /^de:%(?:rq|ak|mk|tx):/, measure: measureString },
  { kind: "deduplication", name: /^de:(?:%de:|[^%])/, measure: measureString },
  { kind: "events", name: /^stream:events$/, measure: measureStream },
  { kind: "streams", name: /^stream:(?!.*:archived$)/s, measure: measureStream },
] as const;

/** The keys of one kind in one queue. */
export interface KindSize {
  readonly queue: string;
  readonly kind: (typeof KINDS)[number]["kind"];
  readonly bytes: number;
}

/** What a server holds beside jobs. */
export interface OutsideJobs {
  /** The largest first. */
  readonly sizes: readonly KindSize[];
  /** The keys in this database that are not EchoMQ's. They are never read. */
  readonly foreignKeys: number;
  /** The queues of the measured jobs that another primary of the cluster holds. */
  readonly queuesElsewhere: readonly string[];
}

type Group = (typeof KINDS)[number] & { readonly queue: string; readonly sample: Bytes[]; count: number };

/** Examines the server that holds `queue`. It skips what the ACL user cannot read. */
export async function estimateOutsideJobs(
  engine: Engine,
  queue: string,
  jobs: readonly StateSize[],
): Promise<OutsideJobs> {
  const elsewhere = new Set(jobs.map((size) => bytesOf(size.queue)));
  const groups = new Map<string, Group>();
  let foreignKeys = 0;
  for await (const page of keyPagesBeside(engine, new QueueKeys(queue).meta)) {
    for (const key of page) {
      const parts = splitQueueKey(key);
      if (parts !== undefined) {
        elsewhere.delete(parts.queue);
        countKey(groups, key, parts);
      } else if (!key.startsWith(reserveKey(""))) foreignKeys++;
    }
  }
  const samples = Math.floor(MEASURED_KEYS_MAX / groups.size);
  const sizes: KindSize[] = [];
  for (const group of groups.values()) sizes.push(...(await sizeOf(engine, group, samples).catch(skipUnreadable)));
  return { sizes: sizes.sort((a, b) => b.bytes - a.bytes), foreignKeys, queuesElsewhere: [...elsewhere].map(textOf) };
}

function countKey(groups: Map<string, Group>, key: Bytes, { queue, type }: Record<"queue" | "type", Bytes>): void {
  const found = KINDS.find(({ name }) => name.test(type));
  if (found === undefined) return;
  const id = `${found.kind} ${queue}`;
  const group = groups.get(id) ?? { ...found, queue: textOf(queue), sample: [], count: 0 };
  if (groups.size < MEASURED_KEYS_MAX) groups.set(id, group);
  if (group.count++ < SAMPLED_KEYS) group.sample.push(key);
}

/** It reads one key at a time, because a result can be large, and the server has no room for many replies. */
async function sizeOf(
  engine: Engine,
  { queue, kind, measure, sample, count }: Group,
  most: number,
): Promise<KindSize[]> {
  const keys = sample.slice(0, most);
  let bytes = 0;
  for (const key of keys) bytes += await measure(engine, key);
  return bytes === 0 ? [] : [{ queue, kind, bytes: Math.round((bytes * count) / keys.length) }];
}

/** The output of a job that still exists is part of that job's size. */
async function measureOutput(engine: Engine, key: Bytes): Promise<number> {
  if (numberReply(await engine.command(["EXISTS", key.slice(0, key.lastIndexOf(":"))])) === 1) return 0;
  return KEY_BYTES + key.length + (await measureList(engine, key, (at) => ["LRANGE", key, at, at]));
}

async function measureString(engine: Engine, key: Bytes): Promise<number> {
  return KEY_BYTES + key.length + lengthOf(await engine.command(["GET", key]));
}

async function measureStream(engine: Engine, key: Bytes): Promise<number> {
  const count = numberReply(await engine.command(["XLEN", key]));
  const newest = await engine.command(["XREVRANGE", key, "+", "-", "COUNT", String(SAMPLED_RECORDS)]);
  return KEY_BYTES + key.length + lengthOf(newest) * Math.max(1, count / SAMPLED_RECORDS);
}
