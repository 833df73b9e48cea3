/** The commands and the memory of a bulk action follow its matches. */

import { describe, expect, it, vi } from "vitest";
import { IdSet } from "../../../../src/features/search/id-set.ts";
import { HELD_JOBS_MAX } from "../../../../src/features/search/lane-order.ts";
import type { JobOptions } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

async function filled(length: number, optsOf: (at: number) => JobOptions) {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  const jobs = await queue.addBulk(Array.from({ length }, (_, at) => ({ name: "mail", data: at, opts: optsOf(at) })));
  const calls = [vi.spyOn(world.connection, "command"), vi.spyOn(world.connection, "act")] as const;
  const actsOf = () => calls[1].mock.calls.map(([name]) => name);
  return { queue, jobs, actsOf, cost: () => calls[0].mock.calls.length + actsOf().length };
}

it.each([{}, { limit: 5 }])("a removal by tag with %o reads no other lane", async (options) => {
  const { queue, cost } = await filled(300, (at) => ({ lane: `t${at}`, tags: at < 5 ? ["user:7"] : [] }));
  expect(await queue.removeJobs({ tag: "user:7", state: "pending" }, options)).toBe(5);
  expect(cost()).toBeLessThan(30);
});

describe("with more matches than it holds", { tags: "slow" }, () => {
  const MANY = HELD_JOBS_MAX + 500;
  const ACTIONS = ["cancelJobs", "removeJobs"] as const;
  const changesEarly = (acts: string[]) =>
    acts.findIndex((name) => name === "BULK" || name === "CLEAN") < acts.lastIndexOf("PLAINJOBS");

  it.each(ACTIONS)("%s acts on many matches before it has read them all", async (action) => {
    const { queue, actsOf } = await filled(MANY, () => ({ lane: "acme" }));
    expect([await queue[action]({ name: "mail", state: "pending" }), changesEarly(actsOf())]).toEqual([MANY, true]);
  });

  it.each(ACTIONS)("%s holds those of an ordered lane, unless it has halted them", async (action) => {
    for (const filter of [{ name: "mail" }, { lane: "acme" }]) {
      const { queue, actsOf } = await filled(MANY, () => ({ lane: "acme" }));
      await queue.lane("acme").ordered(true);
      const count = await queue[action]({ ...filter, state: "pending" });
      expect([count, changesEarly(actsOf())]).toEqual([MANY, "lane" in filter]);
    }
  });

  it.each([100, MANY - 100])("cancelJobs keeps a limit of %i among many matches", async (limit) => {
    const { queue, jobs } = await filled(MANY, () => ({ lane: "acme" }));
    expect([await queue.cancelJobs({ lane: "acme" }, { limit }), await queue.count()]).toEqual([limit, MANY - limit]);
    // A small limit still takes the back of the lane.
    if (limit === 100)
      expect(await Promise.all([MANY - 101, MANY - 100].map((at) => queue.getState(jobs[at]!.id)))).toEqual([
        "pending",
        "absent",
      ]);
  });
});

it("a set of IDs keeps its members as it grows", () => {
  const ids = Array.from({ length: 5000 }, (_, at) => `JOB${String(at).padStart(11, "0")}`);
  const set = new IdSet();
  expect([ids.every((id) => set.add(id)), ids.some((id) => set.add(id))]).toEqual([true, false]);
});
