/** What an open folder answers `echomq status` and `echomq file compact`: what has failed, and the way out. */

import { NOT_READ } from "../../../../core/engine/rejection.ts";
import { FORCE_ADVICE, stopAdvice, unreadableAdvice } from "../files/not-stored.ts";
import type { DamageLog } from "../values/damage-log.ts";
import { ownersText } from "../values/value-owner.ts";
import type { Compaction } from "./compaction.ts";

export interface DiskReporters {
  readonly folder: string;
  readonly damageLog: DamageLog;
  readonly compaction: Compaction;
}

/** Describes a read error, as long as it lasts. */
export function readProblem({ folder, damageLog, compaction }: DiskReporters): string | undefined {
  const found = damageLog.findUnreadable();
  if (found === undefined) return undefined;
  const what = found === "unused" ? "part of a file" : `a value of ${ownersText([found])}, which can hold up its queue`;
  const isJob = found !== "unused" && found.id !== undefined;
  return `${NOT_READ} ${what}. ${unreadableAdvice(folder, { hasSpare: compaction.hasSpare, isJob })}`;
}

/** Why the latest snapshot has replaced nothing: empty if it has succeeded, and `undefined` while one is running. */
export function compactionProblem({ folder, damageLog, compaction }: DiskReporters): string | undefined {
  const { outcome, hasSpare } = compaction;
  if (outcome === undefined || outcome === "") return outcome;
  const found = damageLog.findUnreadable();
  const retry = `${outcome}. Check the disk and its free space, then retry.`;
  if (found === undefined) return retry;
  if (found === "unused" || found.id === undefined) return `${retry} ${stopAdvice(folder, hasSpare)}`;
  const cause = outcome.startsWith(NOT_READ) ? outcome : `${outcome}. ${NOT_READ} a value of ${ownersText([found])}`;
  return `${cause}. If the error does not pass, remove each named job, and run this command again. ${FORCE_ADVICE} ${stopAdvice(folder, hasSpare)}`;
}
