/** What a test world is built from. `checkFaults` prepares the parts itself, to take control of time. */

import type { RelayPorts } from "../../core/engine/relay-ports.ts";
import { assertWhole } from "../../core/support/option-check.ts";
import type { ExactTime } from "../../core/support/time-values.ts";
import type { GatheringPorts } from "../../features/worker/batch/batch-gatherer.ts";
import { QuietTime } from "./quiet-time.ts";
import { createTestPorts, type TestPorts } from "./test-ports.ts";
import { VirtualClock } from "./virtual-clock.ts";
import { WorldEngine, type WorldEngineOptions } from "./world-engine.ts";
import { WorldRelays } from "./world-relays.ts";
import type { WorldTime } from "./world-time.ts";

/** How long a world waits for an inactive handler, in real ms. */
export const PATIENCE_MS_DEFAULT = 3000;

/**
 * The default heartbeat interval in ms. It can be long because wake-up signals are never lost here; the usual second
 * would cost 86,400 operations per simulated day.
 */
const HEARTBEAT_MS = 60_000;

export interface WorldParts {
  readonly engine: WorldEngine;
  readonly time: Pick<WorldTime, "rest" | "moveUntil">;
  /** The clock that the test gets. */
  readonly clock: VirtualClock;
}

/** Keyed by a world's options object, which keeps the parts out of the public constructor. */
export const PREPARED_PARTS: WeakMap<object, WorldParts> = new WeakMap();

/** Creates a world's engine, on a virtual clock that skips idle time. */
export function createWorldEngine(
  { seed = 1, now }: { readonly seed?: number; readonly now?: number | ExactTime },
  {
    extraPorts,
    ...hooks
  }: Omit<WorldEngineOptions, "ports" | "relays"> & { readonly extraPorts: (ports: TestPorts) => object },
): WorldEngine {
  assertWhole(seed, "seed", { min: 0, max: Number.MAX_SAFE_INTEGER });
  const clock = new VirtualClock({ ...(now === undefined ? {} : { now }), quietUntil: () => quiet.until() });
  const ports = createTestPorts({ seed, beatMs: HEARTBEAT_MS, clock });
  const relays = new WorldRelays(clock, () => engine.faults.isAway);
  const watching: RelayPorts & GatheringPorts = {
    relayWatch: relays,
    onGathering(job, isWaiting) {
      engine.book.noteGathering(job, isWaiting);
      hooks.onCall();
    },
  };
  const engine: WorldEngine = new WorldEngine({
    ...hooks,
    relays,
    ports: { ...ports, ...watching, ...extraPorts(ports) },
  });
  const quiet: QuietTime = new QuietTime(engine);
  return engine;
}
