/** The preview of docs/guide/repairing-workflows.md lets an operator keep a refunded order from shipping. */

import { expect, it } from "vitest";
import { defineQueue, type JobFilter } from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { runInScope } from "./load-recipe.ts";
import { blocksOf } from "./page.ts";

it("the preview runs no job, and the retry skips one that was then cancelled", async () => {
  await using world = createTestWorld();
  const parcels = defineQueue("parcels", { jobs: { ship: { opts: { attempts: 1 } } } });
  const shipped: unknown[] = [];
  let isCarrierUp = false;
  const ship = (job: { jobId?: string | undefined }) => {
    if (!isCarrierUp) throw new Error("HTTP 503");
    shipped.push(job.jobId);
  };
  world.worker(parcels, parcels.handlers({ ship }));
  const queue = world.queue(parcels);
  const outageStartedAt = world.clock.now();
  const refunded = await queue.add("ship", {}, { jobId: "refunded" });
  const paid = await queue.add("ship", {}, { jobId: "paid" });
  await world.drain();
  isCarrierUp = true;

  async function preview() {
    const lines: string[] = [];
    const scope = { queue, outageStartedAt, console: { log: (...parts: string[]) => lines.push(parts.join(" ")) } };
    const { code } = blocksOf("docs/guide/repairing-workflows.md").find((block) => block.code.includes("dryRun"))!;
    const { filter } = await runInScope<{ filter: JobFilter }>(code, scope, ["filter"]);
    await world.drain();
    return { filter, lines };
  }

  const listed = [`${refunded.id} ship refunded`, `${paid.id} ship paid`];
  expect((await preview()).lines).toEqual([...listed, "Would retry 2 jobs"]);
  expect(await queue.cancel(refunded.id)).toBe("gone");
  const { filter, lines } = await preview();
  expect(lines).toEqual([...listed, `Would skip ${refunded.id}: cancelled`, "Would retry 1 jobs"]);
  expect(shipped).toEqual([]);

  await queue.retryJobs(filter);
  await world.drain();
  expect(shipped).toEqual(["paid"]);
});
