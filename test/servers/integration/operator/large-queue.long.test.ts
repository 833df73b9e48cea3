/**
 * Lists, counts, drains and deletes many jobs in many lanes on a real server, and checks that nothing is left.
 * `test/unit/features/admin/operator.test.ts` checks that no slice exceeds its budget.
 */

import { expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { rounds } from "../../../support/random/rounds.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";

const JOBS = rounds(200_000);
const LANES = 5000;
const PART = 10_000;

const server = useServer();

function setup(name: string) {
  const queue = new Queue(name, { connection: server().url });
  onTestFinished(() => queue.close());
  const fill = async (isInLanes: boolean) => {
    for (let from = 0; from < JOBS; from += PART) {
      const items = Array.from({ length: PART }, (_, at) => ({
        name: "job",
        data: from + at,
        ...(isInLanes ? { opts: { lane: `lane-${(from + at) % LANES}` } } : {}),
      }));
      await queue.addBulk(items);
    }
  };
  return { queue, fill };
}

it(`pages through ${JOBS} jobs without blocking the server`, async () => {
  const { queue, fill } = setup("listed");
  await fill(false);
  const seen = new Set<string>();
  let cursor: string | undefined;
  do {
    const page = await queue.listIds("pending", { limit: 1000, ...(cursor === undefined ? {} : { cursor }) });
    expect(page.ids.length).toBeLessThanOrEqual(1000);
    for (const id of page.ids) seen.add(id);
    cursor = page.cursor;
  } while (cursor !== undefined);
  expect(seen.size).toBe(JOBS);
  await queue.obliterate({ force: true });
}, 300_000);

it("obliterates the queue while workers run, deleting all its keys and none of another queue", async () => {
  const { queue, fill } = setup("a*");
  const neighbour = setup("ab");
  await neighbour.queue.add("stays", 1);
  await fill(true);
  let runs = 0;
  const workers = [1, 2].map(() => {
    const logger = new RecordingLogger();
    const handler = () => new Promise<void>((resolve) => setTimeout(resolve, ++runs > 0 ? 5 : 0));
    const worker = new Worker("a*", handler, { connection: server().url, concurrency: 20, logger });
    onTestFinished(() => worker.close());
    return worker;
  });
  await until(() => runs > 1000);
  expect((await queue.getJobCounts("lanes")).lanes).toBeGreaterThan(JOBS / 2);
  await queue.obliterate({ force: true });
  await Promise.all(workers.map((worker) => worker.close()));
  const left = ((await server().command("KEYS", "emq:*")) as string[]).filter((key) => key.startsWith("emq:{a*}:"));
  expect(left).toEqual([]);
  expect(await neighbour.queue.getJobCounts("pending")).toEqual({ pending: 1 });
}, 300_000);

it(`drains ${JOBS} jobs of ${LANES} lanes`, async () => {
  const { queue, fill } = setup("drained");
  await fill(true);
  expect(await queue.drain({ lanes: true })).toBe(JOBS);
  expect(await queue.getJobCounts("lanes", "pending")).toEqual({ lanes: 0, pending: 0 });
  await queue.obliterate({ force: true });
}, 300_000);
