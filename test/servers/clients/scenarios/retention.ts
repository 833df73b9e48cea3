/** Retention of finished jobs (docs/guide/results.md, "Keeping finished jobs"). */

import { addDeadEntries } from "../../../support/dead-entries.ts";
import { ALWAYS, type ClientWorld, HOUR } from "../../../support/worlds/client-world.ts";
import type { Scenario } from "../scenario.ts";

function fill(world: ClientWorld, count: number, days: number): Promise<void> {
  const entries = { queue: world.queue.name, count, diedAt: Date.now() - days * 24 * HOUR };
  return addDeadEntries((parts) => world.server.command(...parts), entries);
}

const deadCount = async (world: ClientWorld): Promise<number> => (await world.queue.getJobCounts("dead")).dead;

export const RETENTION: readonly Scenario[] = [
  {
    title: "failures beyond 10,000 go once they are a week old, although no job dies, and a death deletes no newer one",
    expected: { whileIdle: 10_050, afterDeath: 10_051 },
    async run(world) {
      await fill(world, 250, 8);
      await fill(world, 10_050, 6);
      world.work();
      await world.until(async () => (await deadCount(world)) <= 10_050);
      const whileIdle = await deadCount(world);
      const { id } = await world.queue.add("run", { failures: ALWAYS }, { attempts: 1 });
      await world.outcome(id);
      return { whileIdle, afterDeath: await deadCount(world) };
    },
  },
  {
    title: "a count spares the jobs that are kept by false or an age, and a stored age applies to those that it keeps",
    expected: { afterCount: [true, true, true, false, true], afterAge: [true, true, false, false, true] },
    async run(world) {
      await world.queue.setRetention({ removeOnComplete: { age: "1h" } });
      world.work();
      const ids: string[] = [];
      for (const removeOnComplete of [false, { age: "1h", count: 100 }, undefined, 1, 1] as const) {
        const { id } = await world.queue.add("echo", 0, { removeOnComplete });
        await world.outcome(id);
        ids.push(id);
      }
      const areKept = () => Promise.all(ids.map(async (id) => (await world.queue.getState(id)) === "completed"));
      const afterCount = await areKept();
      await world.queue.setRetention({ removeOnComplete: { age: "1ms" } });
      await world.until(async () => !(await areKept())[2]);
      return { afterCount, afterAge: await areKept() };
    },
  },
];
