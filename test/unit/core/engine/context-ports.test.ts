import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { expect, it } from "vitest";

const MODULE = new URL("../../../../dist/core/engine/context-ports.js", import.meta.url).href;

/** A thread of its own, because in this one any callback that an earlier file has left creates such a resource too. */
const PROGRAM = `
  import { createHook } from "node:async_hooks";
  import { setImmediate } from "node:timers/promises";
  import { parentPort } from "node:worker_threads";
  const open = new Set();
  let created = 0;
  createHook({
    init(id, type) {
      if (type !== "EchoMQ") return;
      open.add(id);
      created += 1;
    },
    destroy: (id) => void open.delete(id),
  }).enable();
  const { runInCleanContext } = await import(${JSON.stringify(MODULE)});
  await setImmediate();
  await setImmediate();
  parentPort.postMessage([created, open.size, runInCleanContext(() => "ran")]);`;

it("leaves no async resource that a search for open handles would report, and can still enter it", async () => {
  const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(PROGRAM)}`));
  expect(await once(thread, "message")).toEqual([[1, 0, "ran"]]);
});
