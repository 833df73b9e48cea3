/** Results on a real server: by several connections, for jobs whose rows go, and when connections or waiters go too. */

import { describe, expect, it, onTestFinished } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, WAYS } from "./setup-engine.ts";

describe.each(WAYS)("results with %s", (_name, way) => {
  const server = useServer();

  /** A queue with a connection of its own, as another process has it. */
  const openQueue = () => {
    const engine = openEngine({ connection: { ...way, url: server().url } });
    const queue = new QueueCore<Record<string, unknown>>("q", { engine, release: async () => {} });
    onTestFinished(() => queue.close());
    return queue;
  };
  const openWorker = (handler: Handler, options: WorkerOptions = {}) => {
    const engine = openEngine({ connection: { ...way, url: server().url } });
    const worker = new WorkerCore("q", handler, { engine, release: async () => {} }, options);
    onTestFinished(() => worker.close({ timeout: 0 }));
    return worker;
  };
  const setup = async () => {
    await server().command("FLUSHALL");
    return openQueue();
  };
  const keys = async () => ((await server().command("KEYS", "emq:{q}:job:*")) as string[]).sort();

  const isMarked = async (id: string) => (await server().command("HEXISTS", `emq:{q}:job:${id}`, "wait")) === 1;

  it("reach all of a thousand callers although the jobs are deleted on completion", async () => {
    const queue = await setup();
    openWorker((job) => (job.data as number) + 1, { concurrency: 100 });
    const numbers = Array.from({ length: 1000 }, (_, n) => n);
    const results = await Promise.all(numbers.map((n) => queue.addAndWait("a", n)));
    expect(results).toEqual(numbers.map((n) => n + 1));
    expect((await keys()).filter((key) => !key.endsWith(":result"))).toEqual([]);
  });

  it("reach callers in other processes, however the job ends", async () => {
    const [queue, other] = [await setup(), openQueue()];
    const [done, fails, removed] = [
      await queue.add("a", "ok"),
      await queue.add("a", "bad"),
      await queue.add("a", "gone"),
    ];
    const waits = [done, fails, removed].flatMap(({ id }) => [queue.result(id), other.result(id)]);
    const ends = Promise.allSettled(waits);
    for (const { id } of [done, fails, removed]) await until(() => isMarked(id));
    expect(await queue.remove(removed.id)).toBe("ok");
    openWorker(
      (job) => {
        if (job.data === "bad") throw new Error("no such card");
        return { text: "ü\u0000", data: job.data };
      },
      { attempts: 1 },
    );
    const reported = (await ends).map((end) =>
      end.status === "fulfilled" ? end.value : (end.reason as { code: string }).code,
    );
    const value = { text: "ü\u0000", data: "ok" };
    expect(reported).toEqual([value, value, "job_failed", "job_failed", "job_removed", "job_removed"]);
  });

  it("reach a caller whose connections were all cut meanwhile", async () => {
    const queue = await setup();
    const { id } = await queue.add("a", 1);
    const wait = queue.result(id);
    await until(() => isMarked(id));
    await server().command("CLIENT", "KILL", "TYPE", "pubsub");
    await server().command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    openWorker(() => "after all");
    expect(await wait).toBe("after all");
  });

  it("expire if their caller is gone", async () => {
    const queue = await setup();
    const { id } = await queue.add("a", 1);
    // What a process does that waits for a second and dies.
    expect(await queue.jobs.outcome("q", id, 1000)).toBeUndefined();
    openWorker(() => "for nobody");
    await until(async () => (await queue.getState(id)) === "absent");
    await until(async () => (await keys()).length === 0);
  });

  it("are not published or stored if no caller is waiting", async () => {
    const queue = await setup();
    const received: string[] = [];
    const listener = openEngine({ connection: { ...way, url: server().url } });
    await listener.subscribe("emq:{q}:results", (id) => received.push(id));
    openWorker(() => "unasked");
    for (let n = 0; n < 20; n++) await queue.add("a", n);
    await until(async () => (await queue.getJobCounts("completed")).completed === 20);
    await queue.pause();
    const waited = await queue.add("a", "waited");
    const wait = waited.result();
    await until(() => isMarked(waited.id));
    await queue.resume();
    expect(await wait).toBe("unasked");
    await until(() => received.length > 1);
    expect([received, await keys()]).toEqual([
      [`${waited.id} 1 0 r"unasked"`, waited.id],
      [`emq:{q}:job:${waited.id}:result`],
    ]);
  });
});
