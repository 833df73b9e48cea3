import { createHook } from "node:async_hooks";
import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";

it("leaves no async resource that a search for open handles would report, and can still enter it", async () => {
  const open = new Set<number>();
  let created = 0;
  const hook = createHook({
    init(id, type) {
      if (type !== "EchoMQ") return;
      open.add(id);
      created += 1;
    },
    destroy: (id) => void open.delete(id),
  }).enable();
  onTestFinished(() => void hook.disable());
  // The query makes this a new instance of the module.
  const path = "../../../../src/core/engine/context-ports.ts?again";
  const ports = (await import(path)) as typeof import("../../../../src/core/engine/context-ports.ts");
  await setImmediate();
  await setImmediate();
  expect([created, open.size]).toEqual([1, 0]);
  expect(ports.runInCleanContext(() => "ran")).toBe("ran");
});
