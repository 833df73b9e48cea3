/** The queue registry that flows maintain: each name is written once a minute, and restored after a deletion. */

import { describe, expect, it } from "vitest";
import { FlowProducerCore } from "../../../../src/features/queue/flow-producer.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

function setup() {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const lease = { engine, release: () => Promise.resolve() };
  const flows = new FlowProducerCore(lease, { node: 1 });
  const add = () =>
    flows.add({ name: "report", queueName: "reports", children: [{ name: "count", queueName: "files" }] });
  return { clock: ports.clock, files: new QueueCore("files", lease), add };
}

describe("a flow", () => {
  it("registers its queues, also after another process has obliterated one", async () => {
    const { clock, files, add } = setup();
    await add();
    expect(await files.queues()).toEqual(["files", "reports"]);
    await files.obliterate({ force: true });
    await clock.advance(59_000);
    await add();
    expect(await files.queues()).toEqual(["reports"]);
    await clock.advance(1000);
    await add();
    expect(await files.queues()).toEqual(["files", "reports"]);
  });
});
