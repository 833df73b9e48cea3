/** Under every mode that promises the latest data, the newest add runs last, wherever the older job waits. */

import { describe, expect, it, onTestFinished } from "vitest";
import { type JobOptions, Limiter } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const DEBOUNCE = { debounce: { id: "document", wait: "2s" } };
const LATEST = { deduplication: { id: "document", replace: true } };
const FOLLOW = { deduplication: { id: "document", keepLastIfActive: true } };

async function setup({ ordered }: { ordered: boolean }) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  if (ordered) await queue.setLimits({ lanes: { ordered } });
  const ran: unknown[] = [];
  const add = (data: unknown, opts: JobOptions = {}) => queue.add("index", data, { lane: "acme", ...opts });
  const work = () => world.worker("q", ({ data }) => void ran.push(data), { concurrency: 5 });
  const finish = async () => {
    await world.clock.advance("5m");
    expect((await queue.doctor()).findings).toEqual([]);
    return ran;
  };
  return { world, queue, ran, add, work, finish };
}

describe("a delayed job that blocks its ordered lane", () => {
  it("is debounced, and keeps its position", async () => {
    const { world, add, work, finish } = await setup({ ordered: true });
    work();
    for (let edit = 1; edit <= 25; edit++) {
      await add(edit, DEBOUNCE);
      if (edit === 1) await add("behind");
      await world.clock.advance(200);
    }
    expect(await finish()).toEqual([25, "behind"]);
  });

  it.each([
    ["no delay", {}, ["new", "behind"]],
    ["another lane", { lane: "other", delay: "1m" }, ["behind", "new"]],
  ])("is replaced by a job with %s, which frees the lane", async (_, opts, order) => {
    const { world, add, work, finish } = await setup({ ordered: true });
    const deduplication = { id: "document", replace: true };
    work();
    await add("old", { deduplication, delay: "1h" });
    await add("behind");
    await world.clock.advance("1s");
    expect((await add("new", { deduplication, ...opts })).outcome).toBe("replaced");
    expect(await finish()).toEqual(order);
  });

  it.each([{}, { limit: 5 }])("is promoted with the jobs behind it while a worker runs, given %o", async (options) => {
    const { world, queue, add, work, finish } = await setup({ ordered: true });
    const jobs = await Promise.all([0, 1, 2, 3, 4].map((data) => add(data, { delay: "1h" })));
    work();
    await world.clock.advance("1s");
    for (const { id } of jobs) expect(await queue.changeDelay(id, "30m")).toBe("ok");
    expect(await queue.promoteJobs({ lane: "acme" }, { ...options, dryRun: true })).toBe(5);
    expect(await queue.promoteJobs({ lane: "acme" }, options)).toBe(5);
    expect(await finish()).toEqual([0, 1, 2, 3, 4]);
  });
});

describe.each([false, true])("with ordered lanes: %s", (ordered) => {
  it.each([DEBOUNCE, LATEST])(
    "a job that waits for its first permit is replaced under %j",
    { tags: "slow" },
    async (opts) => {
      const { world, ran, add, finish } = await setup({ ordered });
      const limiter = new Limiter("api", { connection: world.connection, rate: { max: 1, duration: "1m" } });
      onTestFinished(() => limiter.close());
      world.worker("q", ({ data }, context) => limiter.run(context, () => void ran.push(data)));
      await add("other");
      await add(1, opts);
      await world.clock.advance("5s");
      for (const edit of [2, 3, 4]) {
        expect((await add(edit, opts)).outcome).toBe("replaced");
        await world.clock.advance("1s");
      }
      expect(await finish()).toEqual(["other", 4]);
    },
  );

  describe.each(Object.entries({ DEBOUNCE, LATEST, FOLLOW }))("%s", (_, opts) => {
    it.each(["a retry", "a shutdown"])("runs the newest add last across %s", async (interruption) => {
      const { world, ran, add, work, finish } = await setup({ ordered });
      let fail = (_: Error) => {};
      const first = world.worker(
        "q",
        ({ data, attempt }, { signal }) => {
          if (data !== 1 || attempt > 1) return void ran.push(data);
          signal.addEventListener("abort", () => fail(signal.reason as Error));
          return new Promise<undefined>((_resolve, reject) => (fail = reject));
        },
        { attempts: 2, backoff: "1m", concurrency: 5 },
      );
      await add(1, opts);
      await world.clock.advance("3s");
      await add(2, opts);
      if (interruption === "a retry") fail(new Error("The index is unavailable"));
      const closed = interruption === "a shutdown" && first.close({ timeout: "100ms" });
      await world.clock.advance("1s");
      await closed;
      await add(3, opts);
      await world.clock.advance("10s");
      work();
      expect(await finish()).toEqual([1, 3]);
    });
  });
});
