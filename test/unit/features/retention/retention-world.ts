/** A queue whose jobs end under chosen retention, on virtual time. */

import { onTestFinished } from "vitest";
import { type JobOptions, UnrecoverableError, type WorkerOptions } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

export function retentionWorld() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("q");
  const handlers = {
    complete() {},
    fail: () => Promise.reject(new UnrecoverableError("No")),
    exhaust: () => Promise.reject(new Error("Down")),
  };
  const work = (options: WorkerOptions = {}) => world.worker("q", handlers, { heartbeatInterval: "5s", ...options });
  const command = (...parts: string[]) => world.connection.command(parts);

  /** Ends jobs with a worker that then closes, and returns their IDs. */
  async function run(name: keyof typeof handlers, length: number, opts: JobOptions = {}, options: WorkerOptions = {}) {
    const jobs = await queue.addBulk(Array.from({ length }, () => ({ name, data: {}, opts })));
    const worker = work(options);
    await world.advance("1s");
    await worker.close();
    return jobs.map(({ id }) => id);
  }

  /** Lets a worker run for a while without jobs. */
  async function idle(time: Parameters<typeof world.advance>[0], options: WorkerOptions = {}) {
    const worker = work(options);
    await world.advance(time);
    await worker.close();
  }

  /** Makes finished jobs look like those of release 0.13.0. */
  async function unmark(ids: string[]) {
    for (const id of ids) await command("HDEL", `emq:{q}:job:${id}`, "kept");
    return ids;
  }

  async function countLeft(ids: string[]) {
    const states = await Promise.all(ids.map((id) => queue.getState(id)));
    return states.filter((state) => state !== "absent").length;
  }

  return { world, queue, work, command, run, idle, unmark, countLeft };
}
