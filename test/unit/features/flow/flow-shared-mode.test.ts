/** Flows beside programs that use protocol 3: which process relays outcomes, and what is rejected. */

import { describe, expect, it } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { FlowProducerCore } from "../../../../src/features/queue/flow-producer.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

function setup() {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports, wireVersion: "echomq:3.0.0" });
  const lease = { engine, release: async () => {} };
  return { ports, engine, lease, flows: new FlowProducerCore(lease, { node: 1 }), jobs: new Jobs(engine) };
}

describe("in shared mode", () => {
  it.each([
    [undefined, "awaiting_children"],
    [true, "pending"],
  ])("a worker with flowRelay %s leaves a parent in another queue %s", async (flowRelay, state) => {
    const { ports, lease, flows, jobs } = setup();
    const { job } = await flows.add({ name: "top", queueName: "p", children: [{ name: "one", queueName: "c" }] });
    const worker = new WorkerCore("c", async () => {}, lease, flowRelay === undefined ? {} : { flowRelay });
    await ports.clock.advance(5000);
    expect(await jobs.getState("c", "JOB0Nb1VTbfnu4")).toBe("absent");
    expect(await job.getState()).toBe(state);
    const closed = worker.close();
    await ports.clock.advance(5000);
    await closed;
  });

  it("a graph with a shared job is rejected, and nothing is stored", async () => {
    const { flows, engine } = setup();
    const node = { name: "one", queueName: "p" };
    const graph = { nodes: { a: node, b: node, c: node }, deps: { a: ["c"], b: ["c"] } } as const;
    await expect(flows.addDAG(graph)).rejects.toMatchObject({ code: "shared_mode" });
    expect(await engine.command(["KEYS", "emq:{p}:*"]).catch(() => [])).toEqual([]);
  });

  it("a batch is rejected even with one callback, and nothing is stored", async () => {
    const { flows, engine } = setup();
    const node = { name: "one", queueName: "p" };
    await expect(flows.addBatch({ jobs: [node], onDeath: node })).rejects.toMatchObject({ code: "shared_mode" });
    expect(await engine.command(["EXISTS", "emq:{p}:awaiting", "emq:{p}:pending"])).toBe(0);
  });
});

it("a worker rejects a flowRelay that is not a boolean", () => {
  const { lease } = setup();
  expect(() => new WorkerCore("c", async () => {}, lease, { flowRelay: "no" as never })).toThrow(
    /flowRelay must be true or false/,
  );
});
