import { expect, it, vi } from "vitest";
import { BatchSender } from "../../../../src/integrations/outbox/batch-sender.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

it.each([
  { lanes: 100, calls: 1 },
  { lanes: 200, calls: 2 },
])("relays 200 rows in $lanes lanes with $calls calls", async ({ lanes, calls }) => {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const deferred = { defer: async (_record: unknown, _queue: string, jobs: unknown) => jobs };
  const sender = new BatchSender(engine, deferred as never, { logger: ports.logger, onError: vi.fn() });
  const rows = Array.from({ length: 200 }, (_, at) => ({
    id: at + 1,
    queue: "q",
    options: JSON.stringify(["g", `t${at % lanes}`]),
    payload: new Uint8Array([49]),
  }));
  const batch = { token: await sender.newToken(), rows, rowIds: rows.map(({ id }) => id) };
  const act = vi.spyOn(engine, "act");
  await sender.send({ ...batch, readAt: ports.clock.now(), setAside: vi.fn() });
  expect(act.mock.calls.filter(([command]) => command === "RELAY")).toHaveLength(calls);
  expect(await engine.command(["LLEN", "emq:{q}:ring"])).toBe(lanes);
  await sender.close();
});
