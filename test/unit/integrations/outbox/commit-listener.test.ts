/** The `LISTEN` connection is replaced when it goes silent. */

import { expect, it, vi } from "vitest";
import { CommitListener } from "../../../../src/integrations/outbox/commit-listener.ts";
import { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";

it("keeps a connection that replies and replaces one that does not", async () => {
  const clock = new VirtualClock();
  const client = { on: vi.fn(), release: vi.fn(), query: vi.fn().mockResolvedValue({ rows: [] }) };
  const pool = { ...client, off: vi.fn(), options: {}, connect: vi.fn().mockResolvedValue(client) };
  const onError = vi.fn();
  const listener = new CommitListener(pool, { clock, onCommit: vi.fn(), onError });
  listener.start();
  await clock.advance(30_000);
  expect(pool.connect).toHaveBeenCalledOnce();
  client.query.mockReturnValueOnce(new Promise(() => {}));
  await clock.advance(30_000);
  expect(onError).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ code: "timeout" }));
  expect(client.release).toHaveBeenCalledOnce();
  expect(pool.connect).toHaveBeenCalledTimes(2);
  await listener.stop();
});

it("returns its connection when the pool is ending", async () => {
  const clock = new VirtualClock();
  const client = { on: vi.fn(), release: vi.fn(), query: vi.fn().mockResolvedValue({ rows: [] }) };
  const pool = { ...client, off: vi.fn(), options: {}, ending: false, connect: vi.fn().mockResolvedValue(client) };
  const listener = new CommitListener(pool, { clock, onCommit: vi.fn(), onError: vi.fn() });
  listener.start();
  await clock.advance(1000);
  pool.ending = true;
  await clock.advance(5000);
  expect(client.release).toHaveBeenCalledOnce();
  expect(pool.connect).toHaveBeenCalledOnce();
  await listener.stop();
});
