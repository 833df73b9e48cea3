/**
 * A counted reference to an engine that queues and workers share. The engine closes after the last release.
 */

import type { Engine } from "../engine/engine.ts";

/** One reference to an engine. */
export interface EngineLease {
  readonly engine: Engine;
  /** Releases the reference and waits for cleanup. Idempotent. */
  release(): Promise<void>;
}

/** Wraps an engine that the caller owns. Releasing it does nothing. */
export function borrowed(engine: Engine): EngineLease {
  return { engine, release: () => Promise.resolve() };
}
