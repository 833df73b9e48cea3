/** The faults of processes and databases. The tests add those of their servers. */

import { setTimeout as pause } from "node:timers/promises";
import { until } from "../../support/until.ts";
import type { Member } from "./crew.ts";
import type { Fault } from "./run.ts";
import { playWave } from "./wave.ts";

async function killMidJob(members: readonly Member[]): Promise<void> {
  for (const member of members) {
    await member.nextLine();
    await member.replace();
  }
}

/** Kills each Node.js worker as it starts a job. They are also the archivers of their queue. */
export const killWorkers: Fault = ({ workers }) => killMidJob(workers);

export const killModelWorker: Fault = ({ modelWorkers }) => killMidJob(modelWorkers);

/** Jobs die and are retried, removed or restarted before any archiver can save their earlier endings. */
export const outrunArchivers: Fault = (run) => run.database.whileAway(() => playWave(run, 3, { hasDatabase: false }));

/** The same, but the database goes away in the middle of a write. */
export function crashMidWrite(database: { isBeingWritten(): Promise<boolean> }): Fault {
  return async (run) => {
    await until(() => database.isBeingWritten(), "a write");
    await outrunArchivers(run);
  };
}

/**
 * Kills every archiver while one has SQLite's write lock. They are frozen first, so that it cannot finish meanwhile.
 */
export function killMidWrite(database: { isBeingWritten(): boolean }): Fault {
  return async ({ archivers }) => {
    const isCaught = async () => {
      if (!database.isBeingWritten()) return false;
      for (const member of archivers) member.signal("SIGSTOP");
      await pause(50);
      if (database.isBeingWritten()) return true;
      for (const member of archivers) member.signal("SIGCONT");
      return false;
    };
    await until(isCaught, "a write");
    await Promise.all(archivers.map((member) => member.replace()));
  };
}
