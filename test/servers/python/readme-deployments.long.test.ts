/** The application of the Python README, unchanged, on Sentinel and Cluster. */

import { expect, it } from "vitest";
import { slot } from "../../../src/protocol/slot.ts";
import { failOverSentinel, sentinelUrl } from "../../support/server/fail-over.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { checkOrder, startApp, useWheel } from "./readme-app.ts";

const python = useWheel();

it.for(["planned", "killed"] as const)("streams a whole note through a %s Sentinel failover", async (how, context) => {
  const set = await startSentinel({ downAfterMs: 600_000 });
  context.onTestFinished(() => set.stop());
  const url = sentinelUrl(set);
  await checkOrder(await startApp(python, url, context), url, () => failOverSentinel(set, how));
});

it("takes an order on a cluster, with its child on another node", async (context) => {
  const slots = ["orders", "models"].map((queue) => slot(`emq:{${queue}}:`));
  const cluster = await startCluster({ hasReplicas: false, firstSlots: [0, ...slots.toSorted((a, b) => a - b)] });
  context.onTestFinished(() => cluster.stop());
  const [parent, child] = await Promise.all(slots.map((each) => cluster.ownerOf(each)));
  expect(parent!.port).not.toBe(child!.port);
  await checkOrder(await startApp(python, cluster.url, context), cluster.url);
});
