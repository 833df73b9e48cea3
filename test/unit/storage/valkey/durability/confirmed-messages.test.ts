/** With `durability.claims`, a listener hears of a completion only once a failover can no longer undo it. */

import { expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { isConfirmedChannel } from "../../../../../src/storage/valkey/durability/confirmed-commands.ts";
import { ConfirmedMessages } from "../../../../../src/storage/valkey/durability/confirmed-messages.ts";

function setup(onMessage: (payload: string) => void = () => {}) {
  const { clock } = createTestPorts();
  const heard: string[] = [];
  const errors: unknown[] = [];
  /** The running confirmations, each as the function that ends it. */
  const confirmations: ((error?: EchoMQError) => void)[] = [];
  const counts = { begun: 0, closed: 0 };
  const confirm = () =>
    new Promise<void>((resolve, reject) => void confirmations.push((error) => (error ? reject(error) : resolve())));
  const messages = new ConfirmedMessages({
    clock,
    begin: () => {
      counts.begun++;
      return Promise.resolve(confirm);
    },
    onMessage: (payload) => {
      heard.push(payload);
      onMessage(payload);
    },
    onError: (error) => void errors.push(error),
  });
  const subscription = messages.endingWith({ close: () => Promise.resolve(void counts.closed++) });

  async function receive(...payloads: string[]): Promise<void> {
    for (const payload of payloads) messages.receive(payload);
    await clock.settle();
  }

  async function endConfirmation(code?: "not_durable" | "disconnected"): Promise<void> {
    confirmations.shift()?.(code && new EchoMQError(code, "Not confirmed."));
    await clock.settle();
  }

  return { clock, heard, errors, confirmations, counts, subscription, messages, receive, endConfirmation };
}

it("holds back only events and results, and only with claims", () => {
  const channels = ["emq:{mail}:events", "emq:{mail}:results", "emq:{mail}:cancel"];
  const held = (claims: boolean) =>
    channels.filter((channel) => isConfirmedChannel({ replicas: 1, fsync: false, claims, timeoutMs: 1 }, channel));
  expect([held(true), held(false)]).toEqual([["emq:{mail}:events", "emq:{mail}:results"], []]);
});

it("delivers in order, and messages that arrive during a confirmation share the next one", async () => {
  const { heard, counts, receive, endConfirmation } = setup();
  await receive("a", "b", "c");
  expect([heard, counts.begun]).toEqual([[], 1]);
  await endConfirmation();
  expect(heard).toEqual(["a"]);
  await endConfirmation();
  expect([heard, counts.begun]).toEqual([["a", "b", "c"], 2]);
  await receive("d");
  await endConfirmation();
  expect(heard).toEqual(["a", "b", "c", "d"]);
});

it("asks the same server again after 250 ms while the replicas lag, without keeping the process alive", async () => {
  const { clock, heard, confirmations, counts, receive, endConfirmation } = setup();
  await receive("a");
  await endConfirmation("not_durable");
  await clock.advance(249);
  expect([heard, confirmations.length, await clock.runUntilIdle()]).toEqual([[], 0, 0]);
  await clock.advance(1);
  await endConfirmation();
  expect([heard, counts.begun]).toEqual([["a"], 1]);
});

it("drops everything that it holds when the primary is lost, and delivers later messages", async () => {
  const { heard, receive, endConfirmation } = setup();
  await receive("undone", "also undone");
  await endConfirmation("disconnected");
  await receive("new");
  await endConfirmation();
  expect(heard).toEqual(["new"]);
});

it("holds at most 100,000 messages behind a confirmation", async () => {
  const { heard, messages, receive, endConfirmation } = setup();
  await receive("first");
  for (let count = 0; count < 100_000; count++) messages.receive("held");
  await receive("dropped");
  await endConfirmation();
  await endConfirmation();
  expect([heard.length, heard.at(-1)]).toEqual([100_001, "held"]);
});

it("reports a listener's error and goes on", async () => {
  const error = new Error("a bug in the listener");
  const { heard, errors, receive, endConfirmation } = setup((payload) => {
    if (payload === "a") throw error;
  });
  await receive("a", "b");
  await endConfirmation();
  await endConfirmation();
  expect([heard, errors]).toEqual([["a", "b"], [error]]);
});

it.each([undefined, "not_durable"] as const)(
  "delivers and asks nothing more once it is closed (outcome of the running confirmation: %s)",
  async (code) => {
    const { clock, heard, confirmations, counts, subscription, receive, endConfirmation } = setup();
    await receive("a", "b");
    await subscription.close();
    await endConfirmation(code);
    await clock.advance(1000);
    expect([heard, confirmations, counts]).toEqual([[], [], { begun: 1, closed: 1 }]);
  },
);
