/**
 * The whole ledger: 50,000 endings in `npm run test:stress`, and a fifth of them otherwise. The failover waits for the
 * replica, so nothing may be lost or repeated. `lost-writes.long.test.ts` has one that does not wait.
 */

import { expect, it, onTestFinished } from "vitest";
import { usePostgres } from "../../ecosystem/history/postgres-databases.ts";
import { rounds } from "../../support/random/rounds.ts";
import { failOverSentinel, sentinelUrl } from "../../support/server/fail-over.ts";
import { beginMove } from "../../support/server/move-slot.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { CLIENT, usePython } from "../python/python-fixture.ts";
import { openPostgres, openSqlite } from "./databases.ts";
import { crashMidWrite, killMidWrite, killModelWorker, killWorkers, outrunArchivers } from "./faults.ts";
import { expectLedgerHolds, type Fault } from "./run.ts";
import { QUEUES } from "./shop.ts";
import { playWave } from "./wave.ts";

const interpreter = usePython(CLIENT);
const postgres = await usePostgres();
const endings = rounds(50_000);

it("on PostgreSQL, through its crashes, killed workers and a Sentinel failover", async (context) => {
  const set = await startSentinel({ downAfterMs: 60_000 });
  onTestFinished(() => set.stop());
  const database = await openPostgres(postgres);
  // The new primary must hand over snapshots that the old one has taken, while archivers are at work.
  const failOver: Fault = async (run) => {
    await outrunArchivers(run);
    await failOverSentinel(set, "killed");
  };
  const crash = crashMidWrite(database);
  const faults = [killWorkers, crash, killModelWorker, failOver, killWorkers, crash, killModelWorker];
  await expectLedgerHolds({
    endings,
    connection: sentinelUrl(set),
    database,
    python: { interpreter, context },
    faults,
  });
});

it("on SQLite, through killed archivers, killed workers and the resharding of a cluster", async (context) => {
  const cluster = await startCluster({ primaries: 2, hasReplicas: false });
  onTestFinished(() => cluster.stop());
  const database = openSqlite();
  const reshard = async () => {
    for (const queue of QUEUES) {
      const slot = Number(await cluster.primaries[0]!.command("CLUSTER", "KEYSLOT", queue));
      const from = await cluster.ownerOf(slot);
      const move = await beginMove(cluster, slot, cluster.primaries.find((node) => node !== from)!);
      expect(await move.finish()).toBeGreaterThan(0);
    }
  };
  const reshardBacklog: Fault = (run) =>
    database.whileAway(async () => {
      await playWave(run, 3, { hasDatabase: false });
      await reshard();
    });
  // Archivers read and delete snapshots while those move.
  const reshardWhileSaving: Fault = async (run) => {
    await outrunArchivers(run);
    await reshard();
  };
  const kill = killMidWrite(database);
  const faults = [killWorkers, reshardBacklog, kill, killModelWorker, reshardWhileSaving, kill, reshard];
  await expectLedgerHolds({ endings, connection: cluster.url, database, python: { interpreter, context }, faults });
});
