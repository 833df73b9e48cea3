/** `LANEJOBS` scenarios. */

import { QueueKeys } from "#src/features/command/queue-keys";
import { same } from "../expectation.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { LEASE_MS } from "../trial.ts";

export const lanejobsScenarios: readonly ScenarioDraft[] = [
  {
    name: "lane_jobs",
    contract: "A lane's snapshot has its waiting jobs and all running ones, and is whole or absent.",
    async run(t) {
      const [running, waiting] = [t.id(), t.id()];
      for (const id of [running, waiting]) await t.lanes.enqueue(t.queue, "a", { id, payload: "p" });
      await t.lanes.claim(t.queue, LEASE_MS);
      await t.lanes.enqueue(t.queue, "b", { id: t.id(), payload: "p" });
      const { active, base } = new QueueKeys(t.queue);
      same(await t.engine.act("LANEJOBS", [active, base], ["a", "2"]), [waiting, running], "the snapshot");
      same(await t.engine.act("LANEJOBS", [active, base], ["a", "1"]), -1, "the reply above the bound");
    },
  },
  {
    name: "queue_jobs",
    contract: "A queue's snapshot has the jobs of the given states in all lanes, also those off the ring.",
    async run(t) {
      const [loose, paused, onRing, dead] = [t.id(), t.id(), t.id(), await t.dead()];
      await t.jobs.enqueue(t.queue, loose, "p");
      await t.lanes.enqueue(t.queue, "a", { id: paused, payload: "p" });
      await t.lanes.pause(t.queue, "a");
      await t.lanes.enqueue(t.queue, "b", { id: onRing, payload: "p" });
      const { active, base } = new QueueKeys(t.queue);
      const list = (...args: string[]) => t.engine.act("LANEJOBS", [active, base], ["", ...args]);
      same(await list("3"), [loose, onRing, paused], "the unfinished jobs");
      same(await list("4", "dead", "pending"), [dead, loose, onRing, paused], "the jobs of two states");
      same(await list("1", "dead"), [dead], "the dead jobs");
      same(await list("2"), -1, "the reply above the bound");
    },
  },
];
