/** Live output, bulk cancellation, deadlines, `send` with `add`, and `ask`. Every engine's suite runs it. */

import { expect, onTestFinished } from "vitest";
import { type Handler, Queue, type QueueOptions, type WatchEvent, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { collect, lines } from "../../../unit/features/output/watcher.ts";

/** Repeats messages until one says `bye`. It uses nothing from outside, so a sandbox can run its text. */
export const chat: Handler = async (_job, { step, output }) => {
  await step.run("open", () => output("opened"), { undo: () => output("closed") });
  try {
    for (let turn = 0; ; turn++) {
      const message = await step.wait(`message-${turn}`, { for: ["message", "count"] });
      const { name, data } = message;
      if (name === "count") {
        await step.reply(`count-${turn}`, message, turn);
        continue;
      }
      if (data === "bye") return turn;
      const reply = async ({ attempt }: { attempt: number }) => {
        await output(data);
        if (data === "twice" && attempt === 1) throw new Error("again");
      };
      await step.run(`reply-${turn}`, reply, { attempts: 2, backoff: 0 });
    }
  } catch (error) {
    await step.shield((step) => step.wait("released"));
    throw error;
  }
};

/** Reads a job's events up to the first that `isLast` accepts. */
async function watchUntil(queue: Queue, id: string, isLast: (event: WatchEvent) => boolean): Promise<WatchEvent[]> {
  const events: WatchEvent[] = [];
  for await (const event of queue.watch(id)) {
    events.push(event);
    if (isLast(event)) break;
  }
  return events;
}

const waitsFor = (name: string) => (event: WatchEvent) => event.type === "step" && event.name === name;
const rest = async (queue: Queue, id: string, after?: string) =>
  lines(await collect(queue.watch(id, { after })).done, "output", "reset", "completed", "dead", "gone");

/** Cancels one tenant's chats, and writes to one of them while it cleans up. */
async function cancelTenant(queue: Queue): Promise<void> {
  const say = (user: string, lane: string, text: string) =>
    queue.send(user, "message", text, { add: { name: "chat", opts: { lane } } });
  await Promise.all([say("ada", "acme", "twice"), say("bob", "globex", "hello")]);
  const before = await watchUntil(queue, "ada", waitsFor("message-1"));
  const first = (await queue.getJob("ada"))!;
  const waiting = await queue.add("chat", {}, { lane: "acme", delay: "1h" });
  expect(await queue.cancelJobs({ lane: "acme" }, { reason: "closed account" })).toBe(2);
  expect(await rest(queue, waiting.id)).toEqual(["gone"]);
  await Promise.all([say("ada", "acme", "back"), say("ada", "acme", "bye"), say("bob", "globex", "bye")]);
  await watchUntil(queue, first.id, waitsFor("released"));
  await queue.send(first.id, "released");

  const all = ["opened", "twice", "reset reply-0", "twice", "closed", "end closed account"];
  expect(await rest(queue, first.id)).toEqual(all);
  const remaining = await rest(queue, first.id, before.at(-1)?.cursor);
  expect([...lines(before, "output", "reset"), ...remaining]).toEqual(all);
  expect(await rest(queue, "ada")).toEqual(["opened", "back", "end 1"]);
  expect(await rest(queue, "bob")).toEqual(["opened", "hello", "end 1"]);
}

/** The worker learns of a deadline from a job that it has run. That may be late, so the job need not reach a step. */
async function missDeadline(queue: Queue): Promise<void> {
  await queue.send("eve", "released", undefined, { add: { name: "chat", opts: { deadline: 500 } } });
  const { id } = (await queue.getJob("eve"))!;
  expect((await rest(queue, id)).at(-1)).toBe("end deadline exceeded");
  expect((await queue.getJob(id))?.deathReason).toBe("deadline");
}

/** Each caller gets its own reply, and a repeat gets the same one after the job has ended. */
async function askForTurns(queue: Queue): Promise<void> {
  const ask = (key: string) => queue.ask("sam", "count", undefined, { key, add: { name: "chat" } });
  expect(await Promise.all([ask("a"), ask("b"), ask("a")])).toEqual([0, 1, 0]);
  await queue.send("sam", "message", "bye");
  expect((await rest(queue, "sam")).at(-1)).toBe("end 2");
  expect(await ask("b")).toBe(1);
  await expect(queue.ask("sam", "count")).rejects.toMatchObject({ code: "no_reply" });
}

/** Runs the scenario on an empty queue whose worker runs {@link chat}. */
export async function chatWith(queue: Queue): Promise<void> {
  await Promise.all([cancelTenant(queue), missDeadline(queue), askForTurns(queue)]);
  expect((await queue.doctor()).findings).toEqual([]);
}

/** Runs the scenario with a worker of its own. */
export async function liveWorkflows(connection: QueueOptions["connection"]): Promise<void> {
  const options = { connection, logger: new RecordingLogger() };
  const queue = new Queue("live-workflows", options);
  const worker = new Worker("live-workflows", chat, { ...options, concurrency: 5 });
  onTestFinished(() => queue.close());
  try {
    await chatWith(queue);
  } finally {
    await worker.close({ timeout: 0 });
  }
}
