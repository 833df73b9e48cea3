/** When a consumer is idle, and how far a group is behind. */

import { describe, expect, it } from "vitest";
import { EventStreamCore } from "../../../../src/features/stream/event-stream.ts";
import type { StreamConsumerCore } from "../../../../src/features/stream/stream-consumer.ts";
import { StreamGroup } from "../../../../src/features/stream/stream-group.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { KEY, StreamFixture } from "./stream-fixture.ts";

const records = (count: number, text = "record"): string[] => Array.from({ length: count }, () => text);

describe.for([0, 5])("with a latency of %i ms, idle", (latencyMs) => {
  function setup(onRecord: (name: string | undefined, attempts: number) => unknown = () => {}) {
    const world = new StreamFixture();
    world.engine.latencyMs = latencyMs;
    let handled = 0;
    const start = () =>
      world.consumer(
        async ({ fields, attempts }) => {
          await onRecord(fields["n"], attempts);
          handled += 1;
        },
        { prefetch: 10 },
      );
    /** The number of records that were handled when `idle` resolved, if it does within a few seconds. */
    async function handledAtIdle(consumer: StreamConsumerCore): Promise<number | undefined> {
      let count: number | undefined;
      void consumer.idle().then(() => (count = handled));
      await world.advance(5000);
      return count;
    }
    return { world, start, handledAtIdle };
  }

  it("waits for a backlog that takes several reads", async () => {
    const { world, start, handledAtIdle } = setup();
    await world.append(...records(100));
    expect(await handledAtIdle(start())).toBe(100);
  });

  it("waits for a record that was appended just before, to a consumer that had caught up", async () => {
    const { world, start, handledAtIdle } = setup();
    const consumer = start();
    expect(await handledAtIdle(consumer)).toBe(0);
    await world.append("late");
    expect(await handledAtIdle(consumer)).toBe(1);
  });

  it("waits for a retry, and for a record that a handler appends", async () => {
    const { world, start, handledAtIdle } = setup(async (name, attempts) => {
      if (name !== "first") return;
      if (attempts === 1) throw new Error("down");
      await world.append("second");
    });
    await world.append("first");
    expect(await handledAtIdle(start())).toBe(2);
  });

  it("waits for the records of a crashed consumer that are due to be taken over", async () => {
    const { world, start, handledAtIdle } = setup();
    await world.append(...records(30));
    await world.command("XGROUP", "CREATE", KEY, "g", "0");
    await world.command("XREADGROUP", "GROUP", "g", "crashed", "STREAMS", KEY, ">");
    await world.advance(60_000);
    expect(await handledAtIdle(start())).toBe(30);
  });
});

describe("a group's lag", () => {
  /** The group has read one record, after which `lost` were trimmed unread, and these were kept. */
  async function setup(lost: number, kept: readonly string[]) {
    const world = new StreamFixture();
    const stream = new EventStreamCore("q", "s", { engine: world.engine, release: () => Promise.resolve() }, {});
    const read = (count: number) =>
      world.command("XREADGROUP", "GROUP", "g", "c", "COUNT", `${count}`, "STREAMS", KEY, ">");
    await world.append(...records(1 + lost), ...kept);
    await world.command("XGROUP", "CREATE", KEY, "g", "0");
    await read(1);
    await stream.trim({ maxLength: kept.length });
    return { world, read, lag: async () => (await stream.groups())[0]?.lag };
  }

  it("never includes the records that were trimmed unread", async () => {
    const { world, read, lag } = await setup(40, records(10));
    expect(await lag()).toBe(10);
    await read(3);
    expect(await lag()).toBe(7);
    await read(7);
    expect(await lag()).toBe(0);
    await world.append(...records(150));
    expect(await lag()).toBe(150);
  });

  it.for([
    ["many", records(1200)],
    ["large", records(8, "x".repeat(2 ** 19))],
  ] as const)("is the stream's length, and then unknown, if they are too %s to count", async ([, kept]) => {
    const { read, lag } = await setup(40, kept);
    expect(await lag()).toBe(kept.length);
    await read(1);
    expect(await lag()).toBeUndefined();
  });

  it.for([0, 30])("counts from the end for a group that joins there, after %i trimmed records", async (trimmed) => {
    const world = new StreamFixture();
    const stream = new EventStreamCore("q", "s", { engine: world.engine, release: () => Promise.resolve() }, {});
    const group = new StreamGroup(world.engine, { queue: "q", stream: "s", group: "g", consumer: "c" });
    await world.append(...records(trimmed + 5));
    await stream.trim({ maxLength: 5 });
    expect([await group.create("end"), await group.create("end")]).toEqual([true, false]);
    await world.append(...records(1200));
    expect(await stream.groups()).toMatchObject([{ lag: 1200 }]);
    await group.readNew(100);
    expect(await stream.groups()).toMatchObject([{ lag: 1100 }]);
  });

  it("is counted for a group that has joined at the end without permission to read the counter", async () => {
    const world = new StreamFixture();
    const stream = new EventStreamCore("q", "s", { engine: world.engine, release: () => Promise.resolve() }, {});
    await world.append(...records(5));
    failCalls(world.engine, "command", { error: new EchoMQError("permission", "denied"), times: 1 });
    await new StreamGroup(world.engine, { queue: "q", stream: "s", group: "g", consumer: "c" }).create("end");
    await world.append(...records(7));
    expect(await stream.groups()).toMatchObject([{ lag: 7 }]);
  });

  it("shows a backlog that is too large to count, in a stream that has lost only read records", async () => {
    const { read, lag } = await setup(0, records(1200));
    await read(5);
    expect(await lag()).toBe(1195);
  });
});
