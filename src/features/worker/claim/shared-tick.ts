/** Runs the deferred work of all workers on one connection in the same tick, so that their calls share one write. */

import type { Ports } from "../../../core/engine/ports.ts";

const DUE = new WeakMap<Ports, Set<() => void>>();

/** Runs `action` once after the current turn of the event loop, however often it is scheduled until then. */
export function inSharedTick(ports: Ports, action: () => void): void {
  const due = DUE.get(ports) ?? new Set();
  if (due.size === 0) {
    DUE.set(ports, due);
    ports.later(() => {
      const actions = [...due];
      due.clear();
      for (const each of actions) each();
    });
  }
  due.add(action);
}
