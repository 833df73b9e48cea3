/** A test world and `checkFaults` run a `BatchWorker`. */

import assert from "node:assert/strict";
import { setTimeout as realSleep } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { BatchWorker, defineQueue, WorkerPool } from "../../../../src/index.ts";
import { checkFaults, type FaultScenario, type TestWorldOptions } from "../../../../src/integrations/testing/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const inbox = defineQueue("inbox", { jobs: { changed: {} } });
const items = [1, 2, 3].map((data) => ({ name: "changed" as const, data }));

describe("a batch below minSize", () => {
  function open(options: TestWorldOptions = {}) {
    const world = openWorld(options);
    const start = world.clock.now();
    const batches: { size: number; endedAfterMs: number }[] = [];
    const handler = async (jobs: readonly unknown[]) => {
      await realSleep(5);
      batches.push({ size: jobs.length, endedAfterMs: world.clock.now() - start });
    };
    world.batchWorker(inbox, handler, { minSize: 10, timeout: "2s" });
    return { world, batches, queue: world.queue(inbox) };
  }
  const ONE_BATCH = [{ size: 3, endedAfterMs: 2000 }];

  it("starts at its timeout during advance, and stops the clock while it runs", async () => {
    const { world, batches, queue } = open();
    await queue.addBulk(items);
    await world.advance("1999ms");
    expect(batches).toEqual([]);
    await world.advance("1h");
    expect(batches).toEqual(ONE_BATCH);
  });

  it.for([false, true])("runs in a drain with scheduled: %s", async (scheduled) => {
    const { world, batches, queue } = open();
    await queue.addBulk(items);
    expect(await world.drain({ scheduled })).toEqual({ completed: 3, failed: [] });
    expect(batches).toEqual(ONE_BATCH);
  });

  it("runs before an inline add resolves", async () => {
    const { batches, queue } = open({ inline: true });
    await queue.addBulk(items);
    expect(batches).toEqual(ONE_BATCH);
  });

  it("fails a drain that ends before the timeout", async () => {
    const { world, queue } = open();
    await queue.addBulk(items);
    await expect(world.drain({ within: "1s" })).rejects.toThrow("below its minSize");
  });
});

describe("checkFaults", () => {
  type Handle = (ids: string[], save: (ids: string[]) => Promise<void>) => Promise<Map<string, never> | undefined>;

  const saving =
    (isIdempotent: boolean, handle: Handle = async (ids, save) => void (await save(ids))): FaultScenario =>
    async (world, { service }) => {
      const rows: string[] = [];
      const save = service("save", async (ids: string[]) => {
        rows.push(...ids.filter((id) => !isIdempotent || !rows.includes(id)));
      });
      const options = { connection: world.connection, minSize: 10, pool: new WorkerPool({ concurrency: 1 }) };
      const worker = new BatchWorker(
        inbox,
        (jobs) =>
          handle(
            jobs.map(({ id }) => id),
            save,
          ),
        options,
      );
      await world.queue(inbox).addBulk(items);
      await world.drain();
      await worker.close();
      assert.equal(rows.length, 3);
    };

  it("passes a batch handler that can be repeated", () => checkFaults(saving(true)));

  it.for(["lost-reply", "crash"])("finds the duplicates after a %s", async (kind) => {
    const only = `${kind} at changed/save`;
    const error = await checkFaults(saving(false), { only }).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: "fault_found", details: { only } });
    expect(String(error)).toContain("the batch of changed and 2 more");
  });

  it("finds a swallowed error", async () => {
    const swallowing: Handle = (ids, save) =>
      save(ids).then(
        () => undefined,
        () => undefined,
      );
    await expect(checkFaults(saving(true, swallowing))).rejects.toMatchObject({ code: "fault_found" });
  });

  it("waits for every job that the handler has delayed after an error", async () => {
    const delaying: Handle = (ids, save) =>
      save(ids).then(
        () => undefined,
        () => new Map(ids.map((id, at) => [id, { delay: 60_000 * (at + 1) } as never])),
      );
    await checkFaults(saving(true, delaying));
  });
});
