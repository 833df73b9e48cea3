/** Finds the server address that telemetry reports for a connection. */

import type { Engine } from "../../core/engine/engine.ts";
import type { CallerClient } from "./client-types.ts";
import { parseConnection, type ValkeyConnectionOptions } from "./connection.ts";

/** Returns `undefined` for a caller's cluster or Sentinel client, which has no single address. */
export function serverOf(connection: string | ValkeyConnectionOptions | CallerClient): Engine["server"] {
  const isClient = typeof connection === "object" && "sendCommand" in connection;
  const place: ValkeyConnectionOptions = (isClient ? connection.options : parseConnection(connection).place) ?? {};
  if (place.path) return { address: place.path };
  return place.host === undefined || place.sentinels ? undefined : { address: place.host, port: place.port };
}
