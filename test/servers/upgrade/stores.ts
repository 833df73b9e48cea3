/** The three kinds of stored data: how a build records each as a fixture, and how another build opens it. */

import { createReadStream, createWriteStream, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { expect } from "vitest";
import { type Build, RELEASES, type Release } from "./release.ts";
import { PATIENCE, startValkey, tempFolder } from "./resources.ts";
import { expectBlockingContinues, writeBlocking } from "./sample-blocking.ts";
import { expectReadable, expectRunnable, listKeys, writeSample } from "./sample-data.ts";
import { expectDefinitionsRun, expectRetryCounted, writeDefinitions } from "./sample-definitions.ts";
import { expectFollowersRunInOrder, writeFollowers } from "./sample-followers.ts";
import { expectLastOptionsHold } from "./sample-last-options.ts";
import { expectLinesServed, expectRequeueIsNoFailure, writeLines } from "./sample-lines.ts";
import { expectOrdersFinish, writeOrders } from "./sample-orders.ts";
import { expectErrorsKeepMarks, expectLastOutcomes, writeOutcomes } from "./sample-outcomes.ts";
import { expectRateLimitedStepsRun, writeRateLimitedSteps } from "./sample-rate-limits.ts";
import { expectRecordsUsable, expectStatistics, writeRecords } from "./sample-records.ts";
import { expectRecoveryContinues, writeRecovery } from "./sample-recovery.ts";
import { expectRepairsHold, writeRepairs } from "./sample-repairs.ts";
import { expectSafeDefaultsHold, writeSafeDefaults } from "./sample-safe-defaults.ts";
import { expectTenantsRun, writeTenants } from "./sample-tenants.ts";
import { expectVersionsFinish, writeVersions } from "./sample-versions.ts";
import { expectWorkflowsFinish, writeWorkflows } from "./sample-workflows.ts";

/**
 * The data that later releases added to the sample. `expectUsable` must hold however old a fixture is, so checks of
 * keys that expire belong in `expectFresh`. One without `write` is only in the fixtures of its own release.
 */
const ADDITIONS = [
  { since: "0.2.0", write: writeRecords, expectUsable: expectRecordsUsable, expectFresh: expectStatistics },
  { since: "0.3.0", write: writeWorkflows, expectUsable: expectWorkflowsFinish },
  { since: "0.3.0", write: writeTenants, expectUsable: expectTenantsRun },
  { since: "0.4.0", write: writeOrders, expectUsable: expectOrdersFinish },
  { since: "0.5.0", write: writeVersions, expectUsable: expectVersionsFinish },
  { since: "0.6.0", write: writeDefinitions, expectUsable: expectDefinitionsRun, expectFresh: expectRetryCounted },
  { since: "0.7.0", write: writeRecovery, expectUsable: expectRecoveryContinues },
  { since: "0.8.0", write: writeBlocking, expectUsable: expectBlockingContinues },
  { since: "0.9.0", write: writeRepairs, expectUsable: expectRepairsHold },
  { since: "0.9.0", write: writeLines, expectUsable: expectLinesServed, expectFresh: expectRequeueIsNoFailure },
  { since: "0.10.0", write: writeOutcomes, expectUsable: expectErrorsKeepMarks, expectFresh: expectLastOutcomes },
  { since: "0.11.0", write: writeRateLimitedSteps, expectUsable: expectRateLimitedStepsRun },
  { since: "0.12.0", write: writeFollowers, expectUsable: expectFollowersRunInOrder },
  { since: "0.12.0", expectUsable: expectLastOptionsHold },
  { since: "0.13.0", write: writeSafeDefaults, expectUsable: expectSafeDefaultsHold },
] as const;

function additionsOf(release: Release) {
  const age = (since: Release) => RELEASES.indexOf(release) - RELEASES.indexOf(since);
  return ADDITIONS.filter((addition) => ("write" in addition ? age(addition.since) >= 0 : addition.since === release));
}

/** Each function takes a writable copy of the fixtures and returns a connection. */
const OPENERS = {
  folder: (_: Build, copy: string) => Promise.resolve(`file:${join(copy, "folder")}`),
  keyspace: async (_: Build, copy: string) => (await startValkey({ args: ["--dir", copy] })).url,
  "export in memory": (build: Build, copy: string) => imported(build, copy, `memory:${basename(copy)}`),
  "export in Valkey": async (build: Build, copy: string) => await imported(build, copy, (await startValkey()).url),
};

export const STORES = Object.keys(OPENERS) as (keyof typeof OPENERS)[];

type Store = keyof typeof OPENERS;

export function openStore(build: Build, fixtures: string, store: Store): Promise<string> {
  return OPENERS[store](build, tempFolder(fixtures));
}

export async function expectOpensWhole(build: Build, fixtures: string, store: Store, release: Release): Promise<void> {
  await expectWhole(build, await openStore(build, fixtures, store), { fixtures, store, release });
}

/** Checks a store that {@link openStore} has opened: it has every recorded key, and every job runs. */
export async function expectWhole(
  build: Build,
  connection: string,
  { fixtures, store, release }: { fixtures: string; store: Store; release: Release },
): Promise<void> {
  const keys = readFileSync(join(fixtures, store === "folder" ? "folder-keys.txt" : "valkey-keys.txt"), "utf8");
  expect(await listKeys(build, connection)).toBe(keys);
  await expectReadable(build, connection);
  await expectRunnable(build, connection);
  for (const { expectUsable } of additionsOf(release)) await expectUsable(build, connection);
}

/** Checks the keys that expire. The store's clock must be close to the time when the data was written. */
export async function expectExpiringKeys(build: Build, connection: string, release: Release): Promise<void> {
  for (const addition of additionsOf(release))
    if ("expectFresh" in addition) await addition.expectFresh(build, connection);
}

/** Writes all fixtures into the empty folder `target`. */
export async function recordStores(build: Build, target: string): Promise<void> {
  const writers = ADDITIONS.filter((addition) => "write" in addition);
  const server = await startValkey({ args: ["--dir", target] });
  await writeSample(build, server.url);
  for (const { write } of writers) await write(build, server.url);
  writeFileSync(join(target, "valkey-keys.txt"), await listKeys(build, server.url));
  await pipeline(build.api.exportQueues({ connection: server.url }), createWriteStream(join(target, "export.ndjson")));
  await server.command("SAVE");
  await server.stop();

  const folder = join(target, "folder");
  await writeSample(build, `file:${folder}`, () => forceSnapshot(build, folder));
  for (const { write } of writers) await write(build, `file:${folder}`);
  writeFileSync(join(target, "folder-keys.txt"), await listKeys(build, `file:${folder}`));
  // Lock files name this machine.
  for (const name of readdirSync(folder)) if (name.startsWith("lock-")) rmSync(join(folder, name));
}

/** Grows the journal past 16 MiB with a write that leaves no key, so that the folder has both kinds of file. */
export async function forceSnapshot({ api }: Build, folder: string): Promise<void> {
  const lease = api.connect(`file:${folder}`);
  await lease.engine.command(["SET", "filler", ""]);
  const journal = readdirSync(folder).findLast((name) => name.startsWith("journal-"));
  await lease.engine.command(["DEL", "filler", "x".repeat(17 * 2 ** 20)]);
  await expect.poll(() => readdirSync(folder), PATIENCE).not.toContain(journal);
  await lease.release();
}

async function imported({ api }: Build, fixtures: string, connection: string): Promise<string> {
  await api.importQueues(() => createReadStream(join(fixtures, "export.ndjson")), { connection });
  return connection;
}
