/** Processes that can be blocked or killed, on one store and virtual time. Their workers have default settings. */

import { sleep } from "../../../../src/core/support/sleep.ts";
import { type Engine, type Handler, Queue, Worker, type WorkerOptions } from "../../../../src/index.ts";
import { createTestPorts, RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { EventLoop } from "../../../support/event-loop.ts";

/** Can delay a command or make it fail. */
type OnAct = (command: string) => Promise<void> | undefined;

/** A process's view of the shared store, whose replies take 1 ms. */
function connect(store: Engine, loop: EventLoop, onAct: OnAct | undefined): Engine {
  const send = <Value>(call: () => Promise<Value>) =>
    loop.call(async () => {
      try {
        return await call();
      } finally {
        await sleep(store.ports.clock, 1);
      }
    });
  return {
    kind: "valkey",
    state: "ready",
    wireVersion: store.wireVersion,
    ports: loop.ports,
    ready: () => store.ready(),
    onState: () => () => {},
    act: (...args) => send(() => onAct?.(args[0])?.then(() => store.act(...args)) ?? store.act(...args)),
    command: (parts) => send(() => store.command(parts)),
    subscribe: (channel, onMessage) => store.subscribe(channel, loop.asInput(onMessage)),
    listenForWake: (key, listener) => store.listenForWake(key, loop.asInput(listener)),
    listenForEntries: (key, listener) => store.listenForEntries(key, loop.asInput(listener)),
    close: async () => {},
  };
}

export function stallingFleet() {
  const ports = createTestPorts();
  const store = new EmbeddedEngine({ ports });
  const beganAt = ports.clock.now();
  /** How each attempt has ended. */
  const events: string[] = [];
  let count = 0;
  function startProcess(onAct?: OnAct) {
    const logger = new RecordingLogger();
    const loop = new EventLoop({ ...ports, logger, processName: `process-${count++}` });
    const connection = connect(store, loop, onAct);
    function work(handler: Handler, options: WorkerOptions = {}, queue = "q") {
      const worker = new Worker(queue, handler, { connection, ...options });
      worker.on("completed", () => events.push("completed"));
      worker.on("failed", (_job, error) => events.push(`failed: ${error.message}`));
      worker.on("lease-lost", () => events.push("lease lost"));
      return worker;
    }
    return {
      ports: loop.ports,
      /** The fleet's clock, which goes on during a block. */
      time: ports.clock,
      logger,
      connection,
      work,
      io: loop.io,
      block: loop.freeze,
      /** To the others, a dead process is one whose block never ends. */
      kill: () => loop.freeze(Number.POSITIVE_INFINITY),
    };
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
