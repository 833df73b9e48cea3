/** Rows that a backlog cap has no room for wait in the table, and are later enqueued once and in order. */

import { expect, it } from "vitest";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { failDeletes, outboxFixture } from "./outbox-fixture.ts";

const lane = "café 'full'";

async function setup(maxWaiting: number | null) {
  const outbox = outboxFixture();
  const queue = outbox.world.queue("a");
  const setCap = (cap: number | null) => queue.setLimits({ lanes: { maxWaiting: cap } });
  await queue.lane(lane).ordered(true);
  await setCap(maxWaiting);
  outbox.add("a", [1, 2, 3, 4], { lane });
  return { ...outbox, queue, setCap };
}

it("lets other lanes and duplicates pass a full lane", async () => {
  const { world, queue, add, start } = await setup(2);
  await queue.add("job", 0, { lane, jobId: "known" });
  add("a", [0], { lane, jobId: "known" });
  add("a", [5], { lane: "other" });
  const { relay } = start();
  await world.advance(1000);
  expect([await queue.lane(lane).depth(), await queue.lane("other").depth()]).toEqual([2, 1]);
  expect([await relay.retryFailed(), await relay.stats()]).toEqual([
    0,
    { pending: 3, failed: 0, lagMs: 0, relayed: 3 },
  ]);
});

it.each([2, 10, null])("keeps a new row behind the deferred ones when the cap becomes %s", async (cap) => {
  const { world, setCap, add, start, work } = await setup(2);
  start();
  await world.settle();
  await setCap(cap);
  const runs = work("a");
  add("a", [5], { lane });
  await world.advance(1500);
  expect(runs).toEqual([1, 2, 3, 4, 5]);
});

it.each([
  [2, null],
  [null, 2],
  [3, 1],
])("runs each job once if the cap changes from %s to %s between two tries of a batch", async (before, after) => {
  const { world, setCap, start, work } = await setup(before);
  const first = start(undefined, failDeletes);
  await world.settle();
  await first.relay.close();
  // Release 0.8.0 stores no decision without a cap.
  if (before === null)
    await world.engine.command(["DEL", ...((await world.engine.command(["KEYS", "*:deferred"])) as string[])]);
  await setCap(after);
  const { relay } = start();
  await world.settle();
  const runs = work("a");
  await world.advance(1500);
  expect([runs, (await relay.stats()).pending]).toEqual([[1, 2, 3, 4], 0]);
});

it.each([0, 15])(
  "a slow relay that is %i ms ahead follows another's decision, although the cap is gone",
  async (ms) => {
    const { world, setCap, start, work } = await setup(2);
    const { engine } = start(undefined, (text) => {
      if (text.startsWith("INSERT")) engine.latencyMs = 10;
    });
    await world.advance(ms);
    start();
    await world.settle();
    await setCap(null);
    const runs = work("a");
    await world.advance(1500);
    expect(runs).toEqual([1, 2, 3, 4]);
  },
);

it("releases rows after its clock was set back", async () => {
  const { world, queue, setCap, start } = await setup(2);
  start();
  await world.settle();
  world.ports.clock.shift(-3_600_000);
  await setCap(10);
  await world.advance(500);
  expect(await queue.lane(lane).depth()).toBe(4);
});

it("runs each job once if the first cap is set while a slow relay is sending the batch", async () => {
  const { world, queue, setCap, start, work } = await setup(null);
  const { engine } = start();
  engine.faultOf = ({ command }) => {
    engine.latencyMs = command === "RELAY" ? 10 : 0;
  };
  await world.settle();
  await setCap(1);
  await queue.add("job", 0, { lane });
  start();
  await world.advance(100);
  const runs = work("a");
  await world.advance(2000);
  expect(runs.filter((data) => data !== 0)).toEqual([1, 2, 3, 4]);
});

it("keeps rows while the backlog of history is full, and relays them in order afterwards", async () => {
  const { world, add, start, work } = outboxFixture();
  const [queue, snapshots] = [world.queue("a"), new SnapshotCommands(world.engine, "a")];
  await snapshots.declare({ ageMs: Infinity, isRequired: true, maxBacklogBytes: 1 });
  await queue.cancel((await queue.add("job", 0)).id);
  add("a", [1, 2]);
  const { relay } = start();
  await world.advance(5000);
  expect([await queue.count(), await relay.stats()]).toMatchObject([0, { pending: 2, failed: 0 }]);
  await snapshots.turnOff();
  add("a", [3]);
  const runs = work("a");
  await world.advance(1500);
  expect(runs).toEqual([1, 2, 3]);
});
