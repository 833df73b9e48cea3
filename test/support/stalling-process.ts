/**
 * A process on virtual time whose event loop can be blocked. A block holds its timers and input. The blocking code then
 * goes on, and the rest follows in Node's order: timers, input and immediates.
 */

import type { Engine } from "../../src/core/engine/engine.ts";
import type { Ports } from "../../src/core/engine/ports.ts";
import { createTestPorts, RecordingLogger, type TestPorts } from "../../src/integrations/testing/test-ports.ts";

export function stallingProcess(world: TestPorts = createTestPorts(), processName = "process") {
  const { clock } = world;
  const held = { timers: [] as (() => void)[], input: [] as (() => void)[], later: [] as (() => void)[] };
  let [blocks, busyUntil, isHeld, isDead] = [0, 0, false, false];
  const gate =
    <Args extends unknown[]>(phase: keyof typeof held, action: (...args: Args) => void) =>
    (...args: Args): void => {
      if (isDead) return;
      if (isHeld) held[phase].push(() => action(...args));
      else action(...args);
    };
  const release = (): void => {
    if (blocks > 0 || isDead) return;
    const action = held.timers.shift() ?? held.input.shift() ?? held.later.shift();
    isHeld = action !== undefined;
    action?.();
    if (isHeld) clock.later(release);
  };
  const after: Ports["clock"]["after"] = (ms, action, options) => {
    let isLive = true;
    const fire = gate("timers", () => isLive && action());
    const timer = clock.after(ms, fire, { background: options?.background === true });
    return {
      cancel() {
        isLive = false;
        timer.cancel();
      },
    };
  };
  const logger = new RecordingLogger();
  const later = (action: () => void) => clock.later(gate("later", action));
  const ports: Ports = { ...world, processName, logger, later, clock: { now: () => clock.now(), after } };
  /** A call to an outside service that replies after `ms`. */
  const io = (ms: number) => new Promise<void>((resolve) => clock.after(ms, gate("input", resolve)));
  return {
    ports,
    logger,
    io,
    /** The world's clock, which goes on during a block. */
    time: clock,
    /** Stands for `ms` of synchronous code. */
    block: (ms: number) =>
      new Promise<void>((resolve) => {
        [blocks, isHeld, busyUntil] = [blocks + 1, true, Math.max(busyUntil, clock.now()) + ms];
        clock.after(busyUntil - clock.now(), () => {
          blocks -= 1;
          resolve();
          clock.later(release);
        });
      }),
    kill: () => {
      isDead = true;
      return new Promise<never>(() => {});
    },
    /** Its view of a shared store, whose replies take 1 ms. `onAct` can delay a command or make it fail. */
    connect: (store: Engine, onAct: (command: string) => Promise<void> | undefined = () => undefined): Engine => {
      const send = async <Value>(call: () => Promise<Value>) => {
        if (isDead) await new Promise(() => {});
        try {
          return await call();
        } finally {
          await io(1);
        }
      };
      return {
        kind: "valkey",
        state: "ready",
        wireVersion: store.wireVersion,
        ports,
        ready: () => store.ready(),
        onState: () => () => {},
        act: (...args) => send(() => onAct(args[0])?.then(() => store.act(...args)) ?? store.act(...args)),
        command: (parts) => send(() => store.command(parts)),
        subscribe: (channel, onMessage) => store.subscribe(channel, gate("input", onMessage)),
        listenForWake: (key, to) =>
          store.listenForWake(key, { onToken: gate("input", () => to.onToken()), onLost() {} }),
        listenForEntries: (key, to) => store.listenForEntries(key, to),
        close: async () => {},
      };
    },
  };
}
