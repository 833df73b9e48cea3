/** Processes that can be blocked or killed, on one store and virtual time. Their workers have default settings. */

import { type Handler, Queue, Worker, type WorkerOptions } from "../../../../src/index.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { stallingProcess } from "../../../support/stalling-process.ts";

export function stallingFleet() {
  const ports = createTestPorts();
  const store = new EmbeddedEngine({ ports });
  const beganAt = ports.clock.now();
  /** How each attempt has ended. */
  const events: string[] = [];
  let count = 0;
  function startProcess(onAct?: (command: string) => Promise<void> | undefined) {
    const process = stallingProcess(ports, `process-${count++}`);
    const connection = process.connect(store, onAct);
    function work(handler: Handler, options: WorkerOptions = {}, queue = "q") {
      const worker = new Worker(queue, handler, { connection, ...options });
      worker.on("completed", () => events.push("completed"));
      worker.on("failed", (_job, error) => events.push(`failed: ${error.message}`));
      worker.on("lease-lost", () => events.push("lease lost"));
      return worker;
    }
    return { ...process, connection, work };
  }
  return {
    time: ports.clock,
    events,
    startProcess,
    queue: (name = "q") => new Queue(name, { connection: store }),
    seconds: () => (ports.clock.now() - beganAt) / 1000,
  };
}

export type Fleet = ReturnType<typeof stallingFleet>;
export type FleetProcess = ReturnType<Fleet["startProcess"]>;
