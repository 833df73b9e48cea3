/** Dead jobs stay in their own queue, whatever their name. */

import { describe, expect, it } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

describe("dead jobs", () => {
  it("with the same jobId in two queues are separate, each with its own error", async () => {
    const ports = createTestPorts();
    const engine = new EmbeddedEngine({ ports });
    const lease = { engine, release: () => Promise.resolve() };
    const queues = ["a", "b"].map((name) => new QueueCore(name, lease, { node: 1 }));
    const workers = queues.map(
      ({ name }) => new WorkerCore(name, () => Promise.reject(new Error(`died in ${name}`)), lease, { attempts: 1 }),
    );
    for (const queue of queues) await queue.add("job", {}, { jobId: "1" });
    await ports.clock.advance(100);
    for (const queue of queues) {
      const { jobs } = await queue.listJobs("dead");
      expect(jobs.map(({ jobId, lastError }) => [jobId, lastError?.split("\n")[0]])).toEqual([
        ["1", `Error: died in ${queue.name}`],
      ]);
    }
    await Promise.all([...workers, ...queues].map((each) => each.close()));
  });
});
