/**
 * Reads the children that hold up a parent.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { processedKey } from "../../../transition/store/keys.ts";
import { numberReply } from "../../command/command-reply.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readFirstChildren } from "./child-pages.ts";
import type { Child } from "./flow-children.ts";

const RANKS = { failed: 0, open: 1, ignored: 2, forgotten: 2, done: 3 };

interface Limits {
  /** The most children that have not completed. */
  readonly blockers: number;
  readonly completed: number;
}

/** Reads some children, without results: failed ones, then unfinished ones, then the rest. The counts cover all. */
export async function readBlockersFirst(
  engine: Engine,
  parent: JobPlace,
  { blockers, completed }: Limits,
): Promise<{ children: Child[]; total: number; completed: number }> {
  const limits = { failed: blockers, open: blockers, ignored: blockers, forgotten: blockers, done: completed };
  const [{ children, total }, results] = await Promise.all([
    readFirstChildren(engine, parent, limits),
    engine.command(["HLEN", processedKey(new QueueKeys(parent.queueName).row(parent.id))]),
  ]);
  children.sort((a, b) => RANKS[a.state] - RANKS[b.state]);
  const done = children.filter(({ state }) => state === "done");
  return {
    children: [...children.slice(0, Math.min(blockers, children.length - done.length)), ...done],
    total,
    completed: Math.min(total, numberReply(results)),
  };
}
