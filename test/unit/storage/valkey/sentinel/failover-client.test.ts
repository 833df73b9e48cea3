/** How sockets react to the announcements of sentinels, in virtual time. */

import { expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { Call, commandHead } from "../../../../../src/storage/valkey/call/call.ts";
import type { SessionEvents } from "../../../../../src/storage/valkey/client-types.ts";
import { FailoverClient } from "../../../../../src/storage/valkey/sentinel/failover-client.ts";
import { HOLD_MS_MAX, SentinelAnswers } from "../../../../../src/storage/valkey/sentinel/sentinel-answers.ts";
import { SentinelWatch } from "../../../../../src/storage/valkey/sentinel/sentinel-watch.ts";
import { FakeSession } from "../fake-session.ts";

type Opened = FakeSession & { readonly events: SessionEvents };

const IGNORE = { onOpen() {}, onMessage() {}, onEnd() {}, onReply() {}, onErrorReply() {}, onLost() {} };

/** Four sockets to `a:1`, which the first sentinel named. Sentinels name `replies` on subscribing. */
async function setup(replies = ["a", "a"]) {
  const ports = createTestPorts();
  const [sockets, subscribers]: [Opened[], Opened[]] = [[], []];
  const openInto = (list: Opened[]) => (events: SessionEvents) => {
    const session = Object.assign(new FakeSession(), { events, address: "a:1" });
    list.push(session);
    return session;
  };
  const sentinels = [
    { host: "first", port: 1 },
    { host: "second", port: 1 },
  ] as const;
  const answers = new SentinelAnswers(sentinels, ports.clock);
  const watch = new SentinelWatch({ ports, answers, name: "main", openSentinel: () => openInto(subscribers) });
  answers.expectAnswer(sentinels[0])({ primary: { host: "a", port: 1 }, epoch: 0 });
  const client = new FailoverClient(
    { name: "test", isBorrowed: () => false, open: (_role, events) => openInto(sockets)(events) },
    watch,
    ports,
  );
  const reportedEnds: unknown[] = [];
  const command = client.open("command", { ...IGNORE, onEnd: (error) => void reportedEnds.push(error?.message) });
  for (const role of ["blocking", "stream", "subscriber"] as const) client.open(role, IGNORE);
  for (const socket of sockets) socket.events.onOpen();
  for (const [at, subscriber] of subscribers.entries()) {
    subscriber.events.onOpen();
    subscriber.reply(["config-epoch", "0"]);
    subscriber.reply([Buffer.from(replies[at] ?? ""), Buffer.from("1")]);
  }
  await ports.clock.advance(0);
  return {
    ports,
    answers,
    sockets,
    reportedEnds,
    subscribers,
    announce: (channel: string, text: string) => subscribers[1]?.events.onMessage(channel, text),
    canSend: () => command.send(new Call(IGNORE, { head: commandHead("PING"), args: [] })),
    ended: () => sockets.map(({ ends }) => ends.length),
  };
}

it.each([
  ["+switch-master", "main a 1 b 1"],
  ["+promoted-slave", "slave b:1 b 1 @ main a 1"],
])("%s ends every socket and names the next server", async (channel, text) => {
  const { announce, ended, answers } = await setup();
  announce(channel, text.replace("main", "other"));
  expect(ended()).toEqual([0, 0, 0, 0]);
  announce(channel, text);
  expect(ended()).toEqual([1, 1, 1, 1]);
  expect(answers.announced).toEqual({ host: "b", port: 1 });
});

it("reports the end at once, so that no reply of the old primary is believed while its socket closes", async () => {
  const { announce, sockets, reportedEnds } = await setup();
  announce("+switch-master", "main a 1 b 1");
  expect(reportedEnds).toEqual(["the primary moved to b:1"]);
  sockets[0]?.events.onEnd(undefined);
  expect(reportedEnds).toHaveLength(1);
});

it("notices a switch that happened before it subscribed", async () => {
  expect((await setup(["b", "b"])).ended()).toEqual([1, 1, 1, 1]);
});

it("does not return to the old primary if it reads a sentinel's answer and its announcement together", async () => {
  const { ports, answers, sockets, subscribers } = await setup();
  sockets[0]?.events.onOpen();
  const renewed = subscribers.at(-1)!;
  renewed.events.onOpen();
  renewed.reply(["config-epoch", "0"]);
  renewed.reply([Buffer.from("a"), Buffer.from("1")]);
  renewed.events.onMessage("+switch-master", "main a 1 b 1");
  await ports.clock.advance(0);
  expect(answers.announced).toEqual({ host: "b", port: 1 });
});

it.each([
  { state: "wait_promotion", isHeld: true },
  { state: "reconf_slaves", isHeld: false },
])("takes a failover's state $state from the answer to its subscription", async ({ state, isHeld }) => {
  const { ports, sockets, subscribers, canSend } = await setup();
  sockets[0]?.events.onOpen();
  const renewed = subscribers.at(-1)!;
  renewed.events.onOpen();
  renewed.reply(["config-epoch", "0", "failover-state", state]);
  renewed.reply(["a", "1"]);
  await ports.clock.advance(0);
  expect(canSend()).toBe(!isHeld);
});

it("does not wait again for a failover that has outlasted its hold", async () => {
  const { ports, announce, answers } = await setup();
  announce("+elected-leader", "master main a 1");
  await ports.clock.advance(HOLD_MS_MAX);
  answers.expectAnswer(answers.sentinels[1]!)({ primary: { host: "a", port: 1 }, epoch: 0, isPromoting: true });
  expect(answers.isFailingOver).toBe(false);
});

it("stays connected while a lagging sentinel catches up", async () => {
  const { announce, ended } = await setup(["a", "stale"]);
  announce("+switch-master", "main stale 1 a 1");
  expect(ended()).toEqual([0, 0, 0, 0]);
});

it.each(["abort", "silence"])("holds commands during a failover and reconnects after %s", async (outcome) => {
  const { announce, ended, canSend, ports } = await setup();
  announce("+elected-leader", "master other a 1");
  expect(canSend()).toBe(true);
  announce("+elected-leader", "master main a 1");
  expect(canSend()).toBe(false);
  if (outcome === "abort") announce("-failover-abort-no-good-slave", "master main a 1");
  else await ports.clock.advance(HOLD_MS_MAX);
  expect(ended()).toEqual([1, 0, 0, 0]);
});

it("closes its subscriptions with the command socket", async () => {
  const { sockets, subscribers } = await setup();
  sockets[0]?.events.onEnd(undefined);
  expect(subscribers.map(({ ends }) => ends)).toEqual([["ended"], ["ended"]]);
});
