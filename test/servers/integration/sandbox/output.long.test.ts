/** Output from a sandbox behaves like that from the worker's thread. */

import { expect, it } from "vitest";
import { collect, lines, shown } from "../../../unit/features/output/watcher.ts";
import { chat, chatWith } from "../worker/live-workflows.ts";
import { MODES, sandboxed, writeModule } from "./sandboxed.ts";

const HANDLER = `
export default async (job, { step, output }) => {
  void output("start");
  await step.run("draft", async ({ attempt }) => {
    await output("try " + attempt);
    if (attempt === 1) throw new Error("once");
  }, { attempts: 2 });
  await step.wait("go");
  void output(await output(() => {}).catch(({ code }) => code));
};`;

it.each(MODES)("a %s writes output, resets a step and replays silently", async (sandbox) => {
  const { queue } = sandboxed(writeModule(HANDLER), { sandbox, backoff: 1 });
  const { id } = await queue.add("flow", {});
  for await (const event of queue.watch(id)) if (event.type === "step" && event.name === "go") break;
  await queue.send(id, "go");
  const events = await collect(queue.watch(id)).done;
  expect(lines(events, "output", "reset")).toEqual(["start", "try 1", "reset draft", "try 2", "invalid_payload"]);
  expect(shown(events)).toHaveLength(3);
});

const UNAWAITED = `
import { setTimeout as pause } from "node:timers/promises";
import { threadId } from "node:worker_threads";

let earlier;
export default async (job, { output }) => {
  void earlier?.("late");
  earlier = output;
  // As in a callback of an SDK, a throw or a rejection would end the sandbox.
  for (const chunk of ["a", () => {}, "x".repeat(300_000), 1n, "b"]) setImmediate(() => void output(chunk));
  await pause(20);
  void output("c");
  return [process.pid, threadId];
};`;

it.each(MODES)("a %s survives chunks that are not awaited and cannot be stored, and reports them", async (sandbox) => {
  const { queue, run, logs } = sandboxed(writeModule(UNAWAITED), { sandbox, concurrency: 1 });
  const { id } = await queue.add("ask", {});
  const events = await collect(queue.watch(id)).done;
  expect(lines(events, "output", "omitted")).toEqual(["a", "omitted output", "b", "c"]);
  expect(events.at(-1)).toMatchObject({ type: "completed", result: await run("ask") });
  expect(logs).toEqual([expect.stringContaining("Only plain data"), expect.stringContaining("handler had ended")]);
});

const FAILING_ANSWER = `
import { writeAnswer } from "echomq/ai";

let first;
export default async (job, { signal, output }) => {
  if (first !== undefined) return first.reason?.code;
  first = signal;
  await writeAnswer(output, new ReadableStream({ start: (chunks) => chunks.enqueue({ type: "error" }) }));
};`;

it.each(MODES)("a %s aborts the signal of a handler without steps that writeAnswer fails", async (sandbox) => {
  const { run } = sandboxed(writeModule(FAILING_ANSWER), { sandbox, attempts: 2, backoff: 1, concurrency: 1 });
  expect(await run("ask")).toBe("cancelled");
});

it.each(MODES)("a %s watches, cancels and restarts workflows", async (sandbox) => {
  await chatWith(sandboxed(writeModule(`export default ${String(chat)}`), { sandbox }).queue);
});
