/** Finds the queues of every prefix on a server. BullMQ gives each a `meta` hash. Bull has only the counter `id`. */

import type { Engine } from "../../../core/engine/engine.ts";
import { errorPrefix } from "../../../core/engine/rejection.ts";
import { keyPagesEverywhere } from "../../../features/command/key-pages.ts";
import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { splitQueueKey } from "../../../protocol/key.ts";
import { isSelected, type Selection } from "./selection.ts";

/** Queue names as `prefix:queue`. */
export type FoundQueues = Readonly<Record<"bullmq" | "bull", Set<string>>>;

const JOB_KEYS = ["wait", "paused", "active", "delayed", "completed", "failed", "prioritized", "waiting-children"];

/** Other applications have keys with the same endings, so a queue needs a second sign. */
async function libraryOf(engine: Engine, name: string, ending: string): Promise<keyof FoundQueues | undefined> {
  const read = (command: string, key: Bytes, ...args: Bytes[]) =>
    engine.command([command, bytesOf(`${name}:${key}`), ...args]);
  const hasJobs = async () =>
    /^\d+$/.test(String(await read("GET", "id"))) &&
    (await Promise.all(JOB_KEYS.map((key) => read("EXISTS", key)))).includes(1);
  if (ending === "id") return (await read("EXISTS", "meta")) === 0 && (await hasJobs()) ? "bull" : undefined;
  return (await read("HGET", "meta", "opts.maxLenEvents")) !== null || (await hasJobs()) ? "bullmq" : undefined;
}

/** Keys that this user may not read, or that have another type, belong to another application. */
export function ignoreForeign(error: unknown): undefined {
  if (isEchoMQError(error) && (error.code === "permission" || errorPrefix(error.message) === "WRONGTYPE"))
    return undefined;
  throw error;
}

/** Scans the keyspace once. */
export async function discoverQueues(engine: Engine, selection: Selection): Promise<FoundQueues> {
  const found: FoundQueues = { bullmq: new Set(), bull: new Set() };
  for await (const keys of keyPagesEverywhere(engine, "*:[im][de]*")) {
    const checks = keys.map(async (key) => {
      const [, name, ending = ""] = /^(.*:.+):(meta|id)$/s.exec(textOf(key)) ?? [];
      if (name === undefined || splitQueueKey(key) !== undefined) return;
      const isAskedFor = ending === "meta" && selection.prefixes !== "all" && isSelected(name, selection);
      const library = isAskedFor ? "bullmq" : await libraryOf(engine, name, ending).catch(ignoreForeign);
      if (library !== undefined) found[library].add(name);
    });
    await Promise.all(checks);
  }
  return found;
}
