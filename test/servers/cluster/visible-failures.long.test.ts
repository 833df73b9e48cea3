/** The loss of one primary, or of its data, is visible without hiding the queues of the others. */

import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { Scraper } from "../../../src/cli/metrics/scraper.ts";
import { isNodeDown } from "../../../src/core/engine/node-status.ts";
import { Queue } from "../../../src/index.ts";
import { slot } from "../../../src/protocol/index.ts";
import { QUEUES_KEY } from "../../../src/protocol/key-names.ts";
import { startCluster, type TestCluster } from "../../support/server/start-cluster.ts";
import { until } from "../../support/until.ts";
import { closing } from "../integration/connection/everyday-use.ts";
import { openEngine, recordingPorts } from "../integration/valkey/setup-engine.ts";

let cluster: TestCluster;
beforeAll(async () => {
  const server = { config: { "cluster-require-full-coverage": "no" } };
  // One of two primaries is no majority, so it stops serving once it has missed the other for the node timeout.
  cluster = await startCluster({ primaries: 2, hasReplicas: false, server, nodeTimeoutMs: 1_200_000 });
});
afterAll(() => cluster.stop());

/** Opens one queue on the primary that holds the `{emq}` keys, and one on the other. */
async function setup() {
  const ports = recordingPorts();
  const engine = openEngine({ connection: cluster.url, ports });
  const isNear = (name: string) => slot(name) < 8192 === slot(QUEUES_KEY) < 8192;
  const open = (name: string | undefined) => closing(new Queue(name!, { connection: engine }));
  const names = ["a", "b", "c", "d"];
  await engine.nodeStatus().ready();
  return { engine, ports, near: open(names.find(isNear)), far: open(names.find((name) => !isNear(name))) };
}

it("warns when a primary without the version key comes back empty", async () => {
  const { ports, near, far } = await setup();
  for (const queue of [near, far]) {
    await queue.upsertJobScheduler("report", { every: "1h" });
    await queue.setLimits({ concurrency: 1 });
    await queue.limits();
  }
  const bystander = await setup();
  await (await cluster.ownerOf(slot(far.name))).restart();
  const warnings = ({ logger } = ports) => logger.lines.filter(({ fields }) => fields["code"] === "DATA_LOST");
  await until(() => warnings().length > 1 && warnings(bystander.ports).length > 0);
  const restarted = { message: expect.stringMatching(/^The cluster primary \S+ has restarted empty/) };
  expect(warnings(bystander.ports)).toMatchObject([restarted]);
  expect(warnings()).toMatchObject([
    restarted,
    { message: expect.stringContaining("The schedulers and limits of"), fields: { queue: far.name } },
  ]);
});

it("scrapes the other queues while the primary with the list of queues is down", async () => {
  const { engine, near, far } = await setup();
  await engine.command(["SADD", QUEUES_KEY, near.name, far.name]);
  const scraper = new Scraper({ engine, queues: undefined, laneCount: 0 });
  await scraper.scrape();
  const victim = await cluster.ownerOf(slot(near.name));
  await victim.kill();
  onTestFinished(() => victim.start());
  await until(() => isNodeDown(engine, QUEUES_KEY));
  const readings = await scraper.scrape();
  expect([readings?.size, readings?.get(near.name), readings?.get(far.name)]).toEqual([
    2,
    undefined,
    expect.anything(),
  ]);
});
