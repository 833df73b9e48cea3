/**
 * Browser replacements for connection-forms.ts and shared-engines.ts, selected by `browser` in `package.json`. A
 * browser can open neither servers nor folders, so it needs none of the code that parses and shares them.
 */

import type { EngineLease } from "../../core/support/engine-lease.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { WIRE_VERSION } from "../../protocol/wire-version.ts";
import { EMBEDDED } from "./connection-text.ts";
import { DeferredEngine } from "./deferred-engine.ts";
import { envValue } from "./env-value.ts";
import type { SharedEnginesOptions } from "./shared-engines.ts";

/** Returns a string for `memory:` and `file:` strings, and otherwise options. */
export function normalizeConnection(given: string | object): string | object {
  if (typeof given !== "string" && !(given instanceof URL)) return given;
  const text = String(given);
  const url = EMBEDDED.test(text) ? text : envValue(text);
  return EMBEDDED.test(url) ? url : { url };
}

export class SharedEngines {
  readonly #options: SharedEnginesOptions;

  constructor(options: SharedEnginesOptions) {
    this.#options = options;
  }

  leaseFolder(): never {
    throw new EchoMQError("unsupported", "A browser has no folders: use memory:, and persist important data elsewhere");
  }

  /** As with any server that cannot be reached, the constructor of a queue succeeds and its calls reject. */
  leaseServer(): EngineLease {
    const { ports, openServer } = this.#options;
    const place = { kind: "valkey", ports, wireVersion: WIRE_VERSION } as const;
    const engine = new DeferredEngine(place, () => openServer({ connection: {}, ports }));
    return { engine, release: () => engine.close() };
  }
}
