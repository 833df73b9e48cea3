/** What HTTP callers read of the errors that real handlers throw. */

import { expect, it, onTestFinished } from "vitest";
import { type Handler, UnrecoverableError } from "../../../src/index.ts";
import { json, withEncryption } from "../../../src/integrations/codec/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";

const TOKEN = "a-long-random-secret";
const FAILED = "The job failed";

class CardError extends UnrecoverableError {
  override name = "CardError" as never;
}

// oxlint-disable-next-line typescript/prefer-promise-reject-errors -- handlers can throw anything
const throwing = (error: unknown) => () => Promise.reject(error);
const declined = throwing(new UnrecoverableError("Declined", { cause: new Error("sk-1") }));

async function callerReads(handler: Handler, { worker = {}, server = {}, attempts = 1 } = {}): Promise<unknown> {
  const world = createTestWorld();
  onTestFinished(() => world[Symbol.asyncDispose]());
  const queue = world.queue("q", server);
  world.worker("q", handler, worker);
  const { id } = await queue.add("run", {}, { attempts, backoff: "1h" });
  await world.advance("1m");
  const request = new Request(`http://localhost/queues/q/jobs/${id}`, {
    headers: { authorization: `Bearer ${TOKEN}` },
  });
  const reply = await createHttpApi({ queues: [queue], token: TOKEN }).fetch(request);
  return ((await reply.json()) as { error?: string }).error;
}

it.each<[string, Handler, string]>([
  ["a library's error", throwing(new Error("GET /?key=sk-1")), FAILED],
  ["a thrown text", throwing("sk-1"), FAILED],
  ["a rejection", declined, "Declined"],
  ["a subclass", throwing(new CardError("Declined\nsk-1")), "Declined"],
  ["a wrapper of a rejection", throwing(new Error("sk-1", { cause: new UnrecoverableError("sk-2") })), FAILED],
  [
    "a message that imitates a subclass",
    throwing(new Error("sk-1\n    includes base class UnrecoverableError")),
    FAILED,
  ],
  ["a step's rejection", (_, { step }) => step.run("charge", declined), "Declined"],
  [
    "a rejection whose undo fails too",
    async (_, { step }) => {
      await step.run("hold", () => 1, { undo: throwing(new UnrecoverableError("sk-1")) });
      await declined();
    },
    "Declined",
  ],
])("%s", async (_, handler, expected) => {
  expect(await callerReads(handler)).toBe(expected);
});

it("an error that will be retried", async () => {
  expect(await callerReads(throwing(new Error("sk-1")), { attempts: 2 })).toBe("An attempt failed");
});

it("an encrypted rejection needs the key", async () => {
  const keyed = { codec: withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] }) };
  expect(await callerReads(declined, { worker: keyed, server: keyed })).toBe("Declined");
  expect(await callerReads(declined, { worker: keyed })).toBe(FAILED);
});
