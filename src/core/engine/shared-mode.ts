/**
 * Shared mode: working alongside protocol 3 clients on the same server.
 *
 * Those clients ignore the limits and retention of protocol 4. Features that need every client's cooperation are
 * rejected, because they would only appear to work.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import type { Engine } from "./engine.ts";

/** The prefix of protocol 3 versions. */
const WIRE_3 = "echomq:3.";

/** Whether protocol 3 clients may be using the same queues. */
export function isSharedMode({ wireVersion }: Pick<Engine, "wireVersion">): boolean {
  return wireVersion.startsWith(WIRE_3);
}

/**
 * Throws in shared mode for a feature that protocol 3 clients would ignore.
 *
 * @param feature the feature's name, as a plural phrase that starts the message.
 * @throws EchoMQError `shared_mode`.
 */
export function assertOwnWire(engine: Pick<Engine, "wireVersion">, feature: string): void {
  if (!isSharedMode(engine)) return;
  const { wireVersion } = engine;
  throw new EchoMQError(
    "shared_mode",
    `${feature} cannot be used with wireVersion ${wireVersion}: clients of that version would ignore them. ` +
      "Upgrade all clients of the server first (node_modules/echomq/docs/operate/shared-mode.md).",
    { details: { wireVersion } },
  );
}
