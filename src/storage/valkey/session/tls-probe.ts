/**
 * Finds out why a server reset a new TLS connection.
 *
 * A TLS 1.3 client writes before the server checks its certificate. Closing with those bytes unread causes a reset,
 * which discards the server's alert. The probe connects without writing, so the alert arrives.
 */

import { type ConnectionOptions, connect } from "node:tls";
import type { EchoMQError } from "../../../protocol/errors.ts";
import { tlsFault } from "./tls-fault.ts";

/** How long to wait for a TLS alert, in ms. */
export const PROBE_MS = 1000;

/** The address and TLS settings in a library client's options. */
export interface TlsPlace {
  readonly host?: string;
  readonly port?: number;
  readonly path?: string;
  readonly tls?: ConnectionOptions;
}

/**
 * Connects, listens for up to {@link PROBE_MS} and closes.
 *
 * @returns the handshake error, or `undefined` if there is none or the server is unreachable.
 */
export function probeTls({ host, port, path, tls }: TlsPlace): Promise<EchoMQError | undefined> {
  return new Promise((resolve) => {
    const place = path === undefined || path === "" ? { host: host ?? "localhost", port: port ?? 6379 } : { path };
    const finish = (fault: EchoMQError | undefined): void => {
      socket.destroy();
      resolve(fault);
    };
    const socket = connect({ ...place, ...tls, timeout: PROBE_MS } as ConnectionOptions);
    socket.on("error", (error: Error) => finish(tlsFault(error)));
    socket.on("timeout", () => finish(undefined));
    socket.on("close", () => finish(undefined));
    // A paused stream would not report that the peer has closed it.
    socket.resume();
  });
}
