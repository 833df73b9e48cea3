/**
 * What a failover does to history if the replica lacks the last writes. The database is not part of the failover, so:
 *
 * - Each ending that the new primary knows of has exactly one row, even if the old one had already saved and dropped
 *   it.
 * - A lost ending that was saved keeps its row. If the add was not lost, the job ends again and gets a second row.
 * - A lost ending that was not saved has no row. If the add was not lost, the job's next ending has one.
 * - Reads show the ending that the new primary knows of, and a lost death lets no retry run the job a third time.
 */

import { expect, it, onTestFinished } from "vitest";
import type * as Api from "../../../src/index.ts";
import { lowerDownAfter, sentinelUrl, untilReplicated, untilSwitched } from "../../support/server/fail-over.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { currentBuild } from "../upgrade/release.ts";
import { closing } from "../upgrade/resources.ts";
import { openSqlite } from "./databases.ts";
import { Ledger } from "./ledger.ts";
import { untilIdle } from "./run.ts";
import { repeated } from "./wave.ts";

const { Archiver, defineQueue, Queue, UnrecoverableError, Worker } = currentBuild().api;

const mail = defineQueue("mail", { jobs: { send: {} }, history: { age: "400d" } });

it("a failover loses only the unsaved endings that the replica lacks, and repeats only their jobs", async () => {
  const set = await startSentinel({ downAfterMs: 60_000 });
  onTestFinished(() => set.stop());
  const database = openSqlite();
  const ledger = new Ledger(database);
  const options = { connection: sentinelUrl(set), history: database.history, logger: SILENT };
  const queue = closing(new Queue(mail, options)) as Api.Queue;
  const archive = async () => {
    const archiver = new Archiver(mail, options);
    await archiver.flush().finally(() => archiver.close());
  };
  const ids = new Map<string, string>();
  const add = async (label: string, opts: Api.JobOptions = {}) =>
    void ids.set(label, (await queue.add("send", { label }, { delay: "1h", removeOnFail: true, ...opts })).id);
  const runs: string[] = [];
  /** Runs these jobs on one primary, without archiving them. */
  const work = async (primary: string, ...labels: string[]) => {
    const handler: Api.Handler = ({ data }) => {
      const { label } = data as { label: string };
      runs.push(`${label} on ${primary}`);
      if (label === "dies" && primary === "old") throw new UnrecoverableError("dies has failed");
      return primary;
    };
    const worker = closing(new Worker(mail as never, handler, { ...options, history: false } as never));
    for (const label of labels) {
      const id = ids.get(label)!;
      await queue.promote(id);
      await expect.poll(async () => await queue.getState(id)).toMatch(/completed|dead/);
    }
    await worker.close();
  };
  const enter = (label: string, ending: string, more = {}) =>
    ledger.add({ queue: "mail", id: ids.get(label)!, name: "send", data: { label }, ending, ...more });

  await archive();
  for (const label of ["replicated", "saved", "unsaved", "dies", "cancelled"]) await add(label);
  await work("old", "replicated");
  await untilReplicated(set.primary);
  set.replica.freeze();
  await set.primary.command("CLIENT", "KILL", "TYPE", "replica");

  for (const label of ["lost and saved", "lost"]) await add(label);
  await work("old", "saved", "dies", "lost and saved");
  await queue.cancel(ids.get("cancelled")!);
  await archive();
  await ledger.sample();
  await work("old", "unsaved", "lost");
  for (const label of ["replicated", "saved", "lost and saved"]) enter(label, "completed", { result: "old" });
  enter("dies", "dead", { error: "dies has failed" });
  enter("cancelled", "cancelled");
  await ledger.expectEqualsRows();

  await set.primary.kill();
  set.replica.thaw();
  await lowerDownAfter(set);
  await untilSwitched(set);
  const survivors = ["saved", "unsaved", "dies", "cancelled"];
  for (const label of survivors) {
    expect((await repeated(() => queue.getState(ids.get(label)!))).outcome).toBe("scheduled");
    enter(label, "completed", { result: "new" });
  }
  expect(await queue.retry(ids.get("dies")!)).toBe("not_dead");
  await work("new", ...survivors);
  await untilIdle(queue);

  // First from the snapshots, and then from the rows.
  for (const next of [archive, () => ledger.expectEqualsRows()]) {
    const read = [...ids].map(async ([label, id]) => [label, (await queue.getEndings(id)).map(({ job }) => job.state)]);
    expect(Object.fromEntries(await Promise.all(read))).toEqual({
      replicated: ["completed"],
      saved: ["completed", "completed"],
      unsaved: ["completed"],
      dies: ["dead", "completed"],
      cancelled: ["dead", "completed"],
      "lost and saved": ["completed"],
      lost: [],
    });
    for (const label of survivors) expect(await queue.result(ids.get(label)!)).toBe("new");
    expect(await queue.retry(ids.get("dies")!)).not.toBe("ok");
    await next();
  }
  expect(runs.filter((run) => run.endsWith("new"))).toEqual(survivors.map((label) => `${label} on new`));
  expect((await queue.doctor()).findings).toEqual([]);
});
