/**
 * Scans keys on one server or all cluster primaries.
 *
 * Queue names may contain glob characters, so patterns are escaped and matches rechecked by prefix.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { escapeGlob } from "../../protocol/escape-glob.ts";
import { bytesReply, listOf } from "./command-reply.ts";

/** The `COUNT` hint for each scan call. */
const SCAN_COUNT = "1000";

type RunCommand = (parts: readonly Bytes[]) => Promise<Reply>;

/**
 * Yields a queue's keys in pages of about 1000. A key that exists throughout appears at least once.
 */
export async function* keyPages(engine: Engine, prefix: Bytes): AsyncGenerator<Bytes[]> {
  // The pattern's hash tag routes the scan to the node that holds the queue.
  const send: RunCommand = async (parts) => await engine.command(parts);
  for await (const page of pages(send, `${escapeGlob(prefix)}*`)) yield page.filter((key) => key.startsWith(prefix));
}

/** Yields the keys that match `pattern` on all primaries, in pages of about 1000. */
export async function* keyPagesEverywhere(engine: Engine, pattern: Bytes): AsyncGenerator<Bytes[]> {
  const alone: RunCommand = async (parts) => await engine.command(parts);
  const servers = (await engine.primaries?.()) ?? [alone];
  for (const send of servers) yield* pages(send, pattern);
}

/** Yields all keys of the server that holds `key`, in pages of about 1000. */
export function keyPagesBeside(engine: Engine, key: Bytes): AsyncGenerator<Bytes[]> {
  return pages((parts) => engine.command(parts, key), "*");
}

async function* pages(send: RunCommand, pattern: Bytes): AsyncGenerator<Bytes[]> {
  let cursor = "0";
  do {
    const [next, keys] = listOf(await send(["SCAN", cursor, "MATCH", pattern, "COUNT", SCAN_COUNT]));
    cursor = bytesReply(next);
    yield listOf(keys ?? []).map((key) => bytesReply(key));
  } while (cursor !== "0");
}

/** Yields set members or hash fields in pages of about 1000. Each appears at least once. */
export async function* namePages(engine: Engine, key: Bytes, type: "set" | "hash"): AsyncGenerator<Bytes[]> {
  const command = type === "set" ? "SSCAN" : "HSCAN";
  let cursor = "0";
  do {
    const [next, found] = listOf(await engine.command([command, key, cursor, "COUNT", SCAN_COUNT]));
    cursor = bytesReply(next);
    const parts = listOf(found ?? []).map((part) => bytesReply(part));
    yield type === "set" ? parts : parts.filter((_, at) => at % 2 === 0);
  } while (cursor !== "0");
}
