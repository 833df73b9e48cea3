import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { loadLibraries } from "../../ecosystem/outbox/libraries.ts";
import { expectJobsFinish, expectValuesReadable } from "./large-values/checks.ts";
import { expectOnlyDamagedJobsFail, recordDamagedValues } from "./large-values/damaged.ts";
import { recordLargeValues } from "./large-values/record.ts";
import { ENDINGS } from "./large-values/values.ts";
import { expectOutboxRelayed, outboxOf } from "./outbox-tables.ts";
import { currentBuild, fixturesOf, LATEST_RELEASE, RELEASES, releasedBuild } from "./release.ts";
import { closing, PATIENCE, startValkey } from "./resources.ts";
import { expectWrittenDataOpens, hideHostName } from "./written-data.ts";

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access -- libraries load untyped */

it(`opens data that ${LATEST_RELEASE} has just written, including keys that expire`, async () => {
  await expectWrittenDataOpens();
});

it.each(ENDINGS)(`takes over a %s folder of ${LATEST_RELEASE}, with its lock and its large values`, async (ending) => {
  const old = await releasedBuild(LATEST_RELEASE);
  const folder = await recordLargeValues(old, ending, join(old.folder, "recorded/large-values", ending));
  await expectValuesReadable(currentBuild(), `file:${folder}`, ending);
  await expectJobsFinish(currentBuild(), `file:${folder}`);
});

it(`takes over a folder in which ${LATEST_RELEASE} has replaced damaged values with the marker`, async () => {
  hideHostName();
  const old = await releasedBuild(LATEST_RELEASE);
  const folder = await recordDamagedValues(old, join(old.folder, "recorded/large-values/damaged"));
  await expectOnlyDamagedJobsFail(currentBuild(), `file:${folder}`, LATEST_RELEASE);
});

it(`keeps a new outbox row behind those that a relay of ${LATEST_RELEASE} has deferred at a backlog cap`, async () => {
  const [old, current] = [outboxOf(await releasedBuild(LATEST_RELEASE)), currentBuild()];
  const { Database } = await loadLibraries();
  const database = closing(new Database(":memory:"));
  database.exec(old.outboxMigration("sqlite"));
  const add = database.transaction((data: number) => {
    void new old.Outbox("mail").add(database, "send", data, { lane: "acme" });
  });
  const { url: connection } = await startValkey();
  const queue = closing(new current.api.Queue("mail", { connection }));
  await queue.lane("acme").ordered(true);
  await queue.setLimits({ lanes: { maxWaiting: 2 } });
  for (const data of [1, 2, 3, 4]) add(data);
  const relay = closing(new old.OutboxRelay({ database, connection }));
  await expect.poll(() => relay.stats(), PATIENCE).toMatchObject({ relayed: 2, pending: 2 });
  await relay.close();

  await queue.setLimits({ lanes: { maxWaiting: null } });
  add(5);
  const ran: unknown[] = [];
  closing(new current.api.Worker("mail", ({ data }) => void ran.push(data), { connection }));
  closing(new (outboxOf(current).OutboxRelay)({ database, connection }));
  await expect.poll(() => ran, PATIENCE).toEqual([1, 2, 3, 4, 5]);
});

it.each(RELEASES.slice(1))("relays the rows of the SQLite outbox tables of %s", async (release) => {
  const { Database } = await loadLibraries();
  const database = new Database(":memory:");
  database.exec(readFileSync(join(fixturesOf(release), "outbox-sqlite.sql"), "utf8"));
  await expectOutboxRelayed(currentBuild(), database);
  database.close();
});
