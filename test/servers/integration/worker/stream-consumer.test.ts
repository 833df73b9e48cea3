/**
 * Streams on real servers, with each client and protocol. Lost connections lose no records, and consumers do not poll.
 */

import { describe, expect, it, onTestFinished } from "vitest";
import { EventStreamCore } from "../../../../src/features/stream/event-stream.ts";
import { StreamConsumerCore } from "../../../../src/features/stream/stream-consumer.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, WAYS } from "../valkey/setup-engine.ts";

describe.each(WAYS)("streams with %s", (_name, way) => {
  const server = useServer();
  const setup = async () => {
    await server().command("FLUSHALL");
    const open = () => openEngine({ connection: { ...way, url: server().url } });
    const leaseOf = () => ({ engine: open(), release: () => Promise.resolve() });
    const stream = new EventStreamCore("q", "s", leaseOf());
    onTestFinished(() => stream.close());
    const consume = (handled: string[], options: object = {}) => {
      const consumer = new StreamConsumerCore(
        "q",
        "s",
        ({ fields }) => {
          handled.push(fields["n"] ?? "");
        },
        leaseOf(),
        { group: "g", from: "start", idle: "1s", concurrency: 4, prefetch: 20, ...options },
      );
      onTestFinished(() => consumer.close({ timeout: 0 }));
      return consumer;
    };
    return { stream, consume };
  };
  const pending = async () => Number(((await server().command("XPENDING", "emq:{q}:stream:s", "g")) as unknown[])[0]);

  it("deliver every record once to a group with consumers on two connections", { tags: "slow" }, async () => {
    const { stream, consume } = await setup();
    const [one, other]: [string[], string[]] = [[], []];
    // After a stall longer than `idle`, one consumer would take over the other's records.
    const consumers = [one, other].map((handled) => consume(handled, { idle: "1h" }));
    await Promise.all(consumers.map((consumer) => consumer.waitUntilReady()));
    for (let at = 0; at < 10; at++) {
      await stream.appendBatch(Array.from({ length: 30 }, (_, n) => ({ n: String(at * 30 + n) })));
    }
    await until(async () => one.length + other.length >= 300 && (await pending()) === 0);
    const all = Array.from({ length: 300 }, (_, n) => String(n)).toSorted();
    expect([...one, ...other].toSorted()).toEqual(all);
    expect(await stream.groups()).toMatchObject([{ group: "g", lag: 0, pending: 0 }]);
    for (const consumer of consumers) await consumer.close();
  });

  it("count no trimmed record as lag, and are idle only after the last record", async () => {
    const { stream, consume } = await setup();
    await stream.appendBatch(Array.from({ length: 150 }, (_, n) => ({ n: String(n) })));
    await server().command("XGROUP", "CREATE", "emq:{q}:stream:s", "g", "0");
    await server().command("XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "NOACK", "STREAMS", "emq:{q}:stream:s", ">");
    await server().command("XTRIM", "emq:{q}:stream:s", "MAXLEN", "100");
    expect(await stream.groups()).toMatchObject([{ lag: 100 }]);
    const handled: string[] = [];
    await consume(handled, { idle: "1h" }).idle();
    expect(handled).toHaveLength(100);
    expect(await stream.groups()).toMatchObject([{ lag: 0, pending: 0 }]);
  });

  it("resume after all connections break, with and without a group", { tags: "slow" }, async () => {
    const { stream, consume } = await setup();
    const handled: string[] = [];
    const consumer = consume(handled);
    await consumer.waitUntilReady();
    const followed: string[] = [];
    const follow = async () => {
      for await (const { fields } of stream.tail({ from: "start" })) followed.push(fields["n"] ?? "");
    };
    const following = follow();
    await stream.append({ n: "before" });
    await until(() => handled.includes("before") && followed.includes("before"));
    await server().command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
    await until(() =>
      stream.append({ n: "after" }).then(
        () => true,
        () => false,
      ),
    );
    await until(async () => handled.includes("after") && followed.includes("after") && (await pending()) === 0);
    expect(followed.slice(0, 2)).toEqual(["before", "after"]);
    await consumer.close();
    await stream.close();
    await following;
  });
});
