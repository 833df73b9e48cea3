/**
 * Stands in for the engine of a program that names no store.
 *
 * Only its use fails, because builds and test runners import modules that construct a queue, and have no `ECHOMQ_URL`.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { Ports } from "../../core/engine/ports.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { WIRE_VERSION } from "../../protocol/wire-version.ts";
import { DeferredEngine } from "./deferred-engine.ts";

/** It recommends the variable, because a `"memory:"` in the code would also override the server in production. */
const MESSAGE =
  "No store is named. Pass the option connection, or set ECHOMQ_URL before the program starts, for example to " +
  "valkey://localhost:6379 or file:./jobs. To run a sample or a test without keeping its jobs, set ECHOMQ_URL=memory:";

/** Returns an engine that has failed permanently with `invalid_connection`. It holds nothing that needs closing. */
export function missingStore(ports: Ports): Engine {
  const error = new EchoMQError("invalid_connection", MESSAGE, { details: { needsDeploy: true } });
  return new DeferredEngine({ kind: "valkey", ports, wireVersion: WIRE_VERSION }, () => Promise.reject(error));
}
