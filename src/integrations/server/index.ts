/**
 * The `echomq/server` entry point: serves an embedded engine to RESP2 and RESP3 clients.
 *
 * It is separate from `echomq` to keep socket code out of browser bundles.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { type DurationInput, durationMs } from "../../core/support/duration.ts";
import { assertKnownOptions, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { EmbeddedEngine } from "../../storage/embedded/embedded-engine.ts";
import { type Place, RespServer } from "./resp-server.ts";

const HOST_DEFAULT = "127.0.0.1";
const PORT_DEFAULT = 6379;
const PORT_MAX = 65_535;
const CLIENTS_MAX_DEFAULT = 10_000;
const CLIENTS_MAX_MAX = 1_000_000;
const BULK_BYTES_DEFAULT = 64 * 1024 * 1024;
/** A string length that every Node.js release supports, with room for framing. */
const BULK_BYTES_MAX = 256 * 1024 * 1024;
const CLOSE_MS_DEFAULT = 5000;

/** Options of {@link createServer}. */
export interface ServerOptions {
  /**
   * The embedded engine to serve, such as `connect("memory:").engine` or `connect("file:jobs").engine`. The server
   * never closes it.
   */
  readonly engine: Engine;
  /** Port to listen on; 0 picks a free port. Default 6379, unless `path` is set. */
  readonly port?: number;
  /** Address to listen on. Default `127.0.0.1`. A non-loopback address requires a `password`. */
  readonly host?: string;
  /** Unix socket path to listen on instead of a port. A stale socket file is replaced. */
  readonly path?: string;
  /** Password that clients must send, with `AUTH` or in the URL. Default: none. */
  readonly password?: string;
  /** Maximum number of clients. Further connections get an error and are closed. Default 10,000. */
  readonly maxClients?: number;
  /** Disconnects clients that are idle for this long, unless subscribed or blocked. Default 0 (never). */
  readonly idleTimeout?: DurationInput;
  /** Maximum size of a command argument in bytes; default 64 MiB. A whole command may be twice as large. */
  readonly maxArgumentBytes?: number;
}

/** Options of {@link RunningServer.close}. */
export interface ServerCloseOptions {
  /** How long to wait for clients to read pending replies; default 5 s. */
  readonly timeout?: DurationInput;
}

/** A running server, returned by {@link createServer}. */
export interface RunningServer extends AsyncDisposable {
  /** Connection URL, such as `redis://127.0.0.1:6379` or `unix:/run/jobs.sock`. Never includes the password. */
  readonly url: string;
  /** The listening port; 0 for a Unix socket. */
  readonly port: number;
  /** Number of connected clients. */
  readonly clientCount: number;
  /**
   * Stops accepting clients and commands, flushes pending replies and closes all connections. The engine stays open.
   * Safe to call more than once.
   */
  close(options?: ServerCloseOptions): Promise<void>;
}

/**
 * Serves an embedded engine over RESP2 and RESP3, on a port or Unix socket, so other processes can share its queues.
 *
 * @example
 * const server = await createServer({ engine: connect("memory:").engine, port: 0 });
 * const queue = new Queue(mail, { connection: server.url });
 * @throws EchoMQError `cannot_listen` if the address is in use, unavailable, or public without a password;
 * `unsupported` if the engine is not embedded; `invalid_option`; `unknown_option`; or any error from opening the
 * engine's folder.
 */
export async function createServer(options: ServerOptions): Promise<RunningServer> {
  assertKnownOptions(options, {
    owner: "A server",
    known: ["engine", "port", "host", "path", "password", "maxClients", "idleTimeout", "maxArgumentBytes"],
  });
  const { maxClients = CLIENTS_MAX_DEFAULT, maxArgumentBytes = BULK_BYTES_DEFAULT } = options;
  const engine = await trueEngine(options.engine);
  if (!(engine instanceof EmbeddedEngine)) {
    throw new EchoMQError("unsupported", 'createServer needs an embedded engine, such as connect("memory:").engine');
  }
  assertWhole(maxClients, "maxClients", { min: 1, max: CLIENTS_MAX_MAX });
  assertWhole(maxArgumentBytes, "maxArgumentBytes", { min: 1, max: BULK_BYTES_MAX });
  const server = await RespServer.listen({
    adapter: engine.adapter,
    ports: engine.ports,
    place: placeOf(options),
    password: passwordOf(options),
    limits: { bulkBytesMax: maxArgumentBytes, commandBytesMax: 2 * maxArgumentBytes },
    clientsMax: maxClients,
    idleMs: durationMs(options.idleTimeout ?? 0, "idleTimeout"),
  });
  const close = (closing: ServerCloseOptions = {}): Promise<void> => {
    assertKnownOptions(closing, { owner: "close", known: ["timeout"] });
    return server.close(durationMs(closing.timeout ?? CLOSE_MS_DEFAULT, "timeout"));
  };
  return {
    url: server.url,
    port: server.hub.listening.port,
    get clientCount() {
      return server.hub.sessionCount;
    },
    close,
    [Symbol.asyncDispose]: () => close(),
  };
}

/** Unwraps a deferred engine once its folder is open. */
async function trueEngine(engine: Engine): Promise<Engine> {
  const { loaded } = (engine ?? {}) as { loaded?: (this: Engine) => Promise<Engine> };
  return typeof loaded === "function" ? await loaded.call(engine) : engine;
}

function placeOf({ path, host, port }: ServerOptions): Place {
  if (path === undefined) {
    const place = { host: host ?? HOST_DEFAULT, port: port ?? PORT_DEFAULT };
    assertWhole(place.port, "port", { min: 0, max: PORT_MAX });
    assertText(place.host, "host");
    return place;
  }
  if (host !== undefined || port !== undefined) {
    throw new EchoMQError("invalid_option", "path cannot be combined with port or host. Remove one of them.");
  }
  assertText(path, "path");
  return { path };
}

function passwordOf({ password }: ServerOptions): string | undefined {
  if (password !== undefined) assertText(password, "password");
  return password;
}

function assertText(value: unknown, name: string): void {
  if (typeof value === "string" && value !== "") return;
  // This cannot leak a string password: only an empty string gets here.
  throw new EchoMQError("invalid_option", `${name} must be a non-empty string, not ${quote(value)}`);
}
