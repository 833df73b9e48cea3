import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { Subscriber } from "../../../../src/storage/valkey/subscriber.ts";
import { FakeSession } from "./fake-session.ts";

describe("the subscriber", () => {
  it("delivers a message that arrives together with its channel's confirmation", async () => {
    const subscriber = new Subscriber({ ports: createTestPorts(), timeoutMs: 1000, start: () => {} });
    const session = new FakeSession();
    subscriber.onUp(session);
    const received: string[] = [];
    const subscription = subscriber.subscribe("news", (payload) => void received.push(payload));
    expect(session.texts).toEqual(["SUBSCRIBE news"]);
    // One socket read may deliver both before the code that awaits the reply runs.
    session.reply(["subscribe", "news", 1]);
    subscriber.onMessage("news", "first");
    await subscription;
    subscriber.onMessage("news", "second");
    expect(received).toEqual(["first", "second"]);
  });

  it("resubscribes to a channel that was rejected after a reconnect, and notifies existing listeners", async () => {
    const subscriber = new Subscriber({ ports: createTestPorts(), timeoutMs: 1000, start: () => {} });
    const [first, second] = [new FakeSession(), new FakeSession()];
    subscriber.onUp(first);
    const received: string[] = [];
    const early = subscriber.subscribe("news", (payload) => void received.push(`early ${payload}`));
    first.reply(["subscribe", "news", 1]);
    await early;
    subscriber.onDown();
    subscriber.onUp(second);
    second.reject("NOPERM No permissions to access a channel");
    await new Promise((resolve) => setImmediate(resolve));
    // Two concurrent subscribers send one command.
    const late = [1, 2].map((number) =>
      subscriber.subscribe("news", (text) => void received.push(`${number} ${text}`)),
    );
    expect(second.texts).toEqual(["SUBSCRIBE news"]);
    second.reply(["subscribe", "news", 1]);
    await Promise.all(late);
    subscriber.onMessage("news", "again");
    expect(received).toEqual(["early again", "1 again", "2 again"]);
  });
});
