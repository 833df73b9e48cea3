/** Trouble with history shows in problems and metrics, for a client without the database. */

import { expect, it, onTestFinished } from "vitest";
import { metricsText } from "../../../../src/cli/metrics/metrics-text.ts";
import { readQueue } from "../../../../src/cli/metrics/queue-reading.ts";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import type { ProblemOptions } from "../../../../src/index.ts";
import { prometheusMetrics } from "../../../../src/runtime/telemetry/prometheus.ts";
import { readsFixture } from "../history/reads-fixture.ts";

function setup(policy = {}) {
  const fixture = readsFixture({}, policy);
  const { world, memory } = fixture;
  const exporter = prometheusMetrics({ queues: [memory] });
  onTestFinished(() => exporter.stop());
  const samples = (text: string) =>
    Object.fromEntries(
      text.matchAll(/^echomq_queue_history_(\w+)\{.*\} (\S+)$/gm).map(([, name, n]) => [name!, Number(n)] as const),
    );
  return {
    ...fixture,
    problems: (options?: ProblemOptions) => memory.getProblems(options),
    /** The samples of history, on which the library and the command must agree. */
    async metrics(this: void, queue = "shop") {
      const ofCommand = samples(metricsText(new Map([[queue, await readQueue(world.connection, queue, 0)]])));
      if (queue === "shop") expect(samples(await exporter.text())).toEqual(ofCommand);
      return ofCommand;
    },
    register(this: void, version: string, queue = "shop") {
      const entry = { askedAt: world.clock.now(), beatMs: 1000, concurrency: 1, names: null, version };
      return world.connection.command(["HSET", new QueueKeys(queue).workers, `of ${version}`, JSON.stringify(entry)]);
    },
  };
}

it("a backlog is reported after two minutes or maxWait, until it is archived", async () => {
  const { world, run, problems, metrics, archive } = setup();
  await run("run");
  await world.advance("119s");
  expect(await problems()).toEqual([]);
  expect(await problems({ maxWait: "1m" })).toMatchObject([{ code: "history_behind" }]);
  await world.advance("2s");
  expect(await problems()).toEqual([
    { code: "history_behind", message: expect.stringMatching(/^The server holds 1 ending/) },
  ]);
  expect(await problems({ ignore: ["history_behind"] })).toEqual([]);
  expect(await metrics()).toMatchObject({ waiting_endings: 1, oldest_seconds: expect.closeTo(121, 0), full: 0 });
  await archive();
  expect(await problems()).toEqual([]);
  expect(Object.values(await metrics())).toEqual(Array(7).fill(0));
});

it("a backlog that refuses new jobs is reported at once", async () => {
  const { run, problems, metrics } = setup({ maxBacklogBytes: 2000 });
  await run("run", {}, "x".repeat(2000));
  await expect(run("run")).rejects.toMatchObject({ code: "backlog_full" });
  expect(await problems()).toEqual([
    { code: "history_behind", message: expect.stringContaining("New jobs are refused") },
  ]);
  const { full, waiting_bytes } = await metrics();
  expect([full, waiting_bytes > 4000]).toEqual([1, true]);
});

it("a gap is reported for a day, with the endings that were missed", async () => {
  const { world, run, problems, metrics, archive } = setup({ maxBacklogBytes: 2000, required: false });
  await run("run", {}, "x".repeat(2000));
  const at = world.clock.now();
  await run("run");
  expect(await problems()).toEqual([
    { code: "history_gap", message: expect.stringContaining("1 ending found no room") },
  ]);
  expect(await metrics()).toMatchObject({ full: 0, missed_endings_total: 1, gap_timestamp_seconds: at / 1000 });
  await archive();
  await world.advance("23h");
  expect(await problems()).toHaveLength(1);
  await world.advance("1h");
  expect(await problems()).toEqual([]);
});

it("a worker of 0.13.0 or earlier is reported while it runs, and a retry from history then needs force", async () => {
  const { world, queue, run, archive, problems, metrics, register } = setup();
  const id = await run("bad");
  await archive();
  for (const version of ["0.14.0", "0.130.0", "1.13.0"]) await register(version);
  const ignore = ["dying"] as const;
  expect(await problems({ ignore })).toEqual([]);
  for (const version of ["0.13.0", "0.9.1"]) await register(version);
  const message = expect.stringContaining('"of 0.13.0", "of 0.9.1".');
  expect(await problems({ ignore })).toEqual([{ code: "history_old_worker", message }]);
  expect(await metrics()).toMatchObject({ old_workers: 2 });
  await expect(queue.retry(id)).rejects.toMatchObject({ details: { reason: "history_gap" } });
  await world.advance("11s");
  expect(await problems({ ignore })).toEqual([]);
});

it("a queue without history has neither problems nor samples, whatever its workers", async () => {
  const { world, metrics, register } = setup();
  await register("0.13.0", "other");
  const other = world.queue("other");
  expect([await other.getProblems(), await other.getHistoryHealth(), await metrics("other")]).toEqual([
    [],
    undefined,
    {},
  ]);
});
