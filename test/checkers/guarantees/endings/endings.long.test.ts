/** History keeps its rules in random programs, and each rule finds a fault that is planted for it. */

import { expect, it } from "vitest";
import type * as Api from "../../../../src/index.ts";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { fixedSeeds, randomSeeds } from "../../runner/seeds.ts";
import { memoryTarget } from "../../runner/target.ts";
import { checkAll, checkSeeds, findFaults, programsOf } from "./checker.ts";
import type { Action } from "./program.ts";
import type { World } from "./rules.ts";

const target = memoryTarget(currentBuild());

it("on the embedded engine", async () => {
  const kinds = ["completed", "dead", "cancelled", "removed", "restarted"];
  const calls = [
    "read a row",
    "read beside snapshots",
    "retried from history",
    "retry refused",
    "erased beside snapshots",
  ];
  const situations = [...kinds, ...calls, "add refused", "went on beside a full backlog"];
  expect(await checkSeeds(randomSeeds(100), target)).toEqual(expect.arrayContaining(situations));
});

const trigger = (when: string, statement: string) => (world: World) =>
  world.database.sql(`CREATE TRIGGER planted ${when} BEGIN ${statement}; END`);

/** Replaces a method of the operator's or the producer's queue. */
const replacing =
  <Name extends keyof Api.Queue>(
    client: "queue" | "memory",
    name: Name,
    make: (world: World, original: Api.Queue[Name]) => (...args: never[]) => unknown,
  ) =>
  (world: World) => {
    const queue = world[client];
    Object.assign(queue, { [name]: make(world, (queue[name] as () => unknown).bind(queue) as never) });
  };

const PLANTED: readonly (readonly [rule: string, fault: string, plant: (world: World) => unknown])[] = [
  [
    "rowsAreEndings",
    "a job has only one row",
    trigger("BEFORE INSERT ON echomq_history", "DELETE FROM echomq_history WHERE id = new.id"),
  ],
  [
    "rowsAreEndings",
    "a restart has no row",
    trigger("BEFORE INSERT ON echomq_history WHEN new.ending = 'restarted'", "SELECT raise(IGNORE)"),
  ],
  [
    "rowsAreEndings",
    "a later ending overwrites an earlier one's steps",
    trigger("AFTER INSERT ON echomq_history", "UPDATE echomq_history SET record = new.record WHERE id = new.id"),
  ],
  [
    "readsFindPastJobs",
    "getJob sees only memory",
    replacing(
      "queue",
      "getJob",
      ({ memory }) =>
        (id) =>
          memory.getJob(id),
    ),
  ],
  [
    "readsFindPastJobs",
    "a search sees only memory",
    replacing("queue", "searchJobs", ({ memory }) => memory.searchJobs.bind(memory)),
  ],
  [
    "retriesRunOnceOrRefuse",
    "a retry ignores a reused jobId",
    replacing("queue", "retry", (_, retry) => (id) => retry(id, { force: true })),
  ],
  [
    "retriesRunOnceOrRefuse",
    "a retry runs a job that was removed",
    replacing("queue", "retry", ({ database }, retry) => async (id, options) => {
      await database.engine.command(["DEL", "emq:{shop}:past:dismissed"]);
      return await retry(id, options);
    }),
  ],
  [
    "retriesRunOnceOrRefuse",
    "a retry also reruns a completed job",
    replacing("queue", "retry", (_, retry) => (id) => retry(id).finally(() => retry(id, "completed"))),
  ],
  [
    "retriesRunOnceOrRefuse",
    "a retry sees only memory",
    replacing("queue", "retry", ({ memory }) => memory.retry.bind(memory)),
  ],
  [
    "erasedDataStaysAway",
    "an erasure leaves the result",
    trigger(
      "AFTER UPDATE OF ending ON echomq_history",
      "UPDATE echomq_history SET result = old.result WHERE id = new.id AND sequence = new.sequence",
    ),
  ],
  [
    "onlyFullBacklogsRefuse",
    "a full backlog refuses nothing",
    (world) => Object.assign(world, { program: { ...world.program, maxBacklogBytes: 3000 } }),
  ],
  ["onlyFullBacklogsRefuse", "the refusal is that of maxWaiting", ({ memory }) => memory.setLimits({ maxWaiting: 1 })],
  [
    "acceptedWorkGoesOn",
    "a full backlog stops the queue",
    replacing(
      "memory",
      "add",
      ({ memory }, add) =>
        (name, data, opts) =>
          add(name, data, opts).catch((error: unknown) => memory.pause().then(() => Promise.reject(error as Error))),
    ),
  ],
];

it.for(PLANTED)("%s finds that %s", async ([rule, _, plant]) => {
  const site = { ...target, plant };
  expect([...(await findFaults(programsOf(fixedSeeds(200), site), site, [rule])).keys()]).toContain(rule);
});

// Few random programs erase a job while an archiver holds its snapshot. These erase at each point of its round.
it("a slow archiver brings erased data back only if the erasure leaves no key", async () => {
  const opts = { lane: "acme", removeOnComplete: true, removeOnFail: true };
  const add = (at: number): Action => ({ do: "add", label: `<job ${at}>`, name: "plain", failures: 0, opts });
  const programs = fixedSeeds(12).map((count) => {
    const erase = { do: "erase", subject: { lane: "acme" } } as const;
    const actions: Action[] = [{ do: "start archiver", latencyMs: 150 }, ...fixedSeeds(count).map(add), erase];
    return { seed: 1, maxBacklogBytes: undefined, actions };
  });
  const plant = replacing("queue", "eraseHistory", ({ database }, erase) => async (subject) => {
    const count = await erase(subject);
    database.sql("DELETE FROM echomq_history WHERE ending = 'erased'");
    return count;
  });
  await checkAll(programs, target);
  const rule = "erasedDataStaysAway";
  expect([...(await findFaults(programs, { ...target, plant }, [rule])).keys()]).toContain(rule);
});
