/** Turns the `connection` option of a BullMQ class into an EchoMQ connection. */

import { EchoMQError } from "../../protocol/errors.ts";
import { normalizeConnection } from "../../runtime/connection/connection-forms.ts";
import type { ConnectionInput } from "../../runtime/connection/connection-input.ts";
import { isFileConnection } from "../../runtime/connection/file-connection.ts";

type Options = Readonly<Record<string, unknown>>;

interface ClientInstance {
  readonly options?: Options;
  readonly isCluster?: boolean;
  readonly startupNodes?: readonly (string | number | { host?: string; port?: number })[];
  readonly status?: string;
  readonly isOpen?: boolean;
  disconnect(): void;
}

/** Long enough for a failover or a paused server. A call from a handler that timed out would fail its job. */
const COMMAND_TIMEOUT_MS = 120_000;

/** What each of ioredis's `maxRetriesPerRequest` stands for. */
const RETRY_MS = 5000;

function isClientInstance(connection: unknown): connection is ClientInstance {
  return typeof (connection as { duplicate?: unknown } | undefined)?.duplicate === "function";
}

/** Whether the connection is a client that the application has not closed. */
export function isClientOpen(connection: unknown): boolean {
  return isClientInstance(connection) && connection.status !== "end" && connection.isOpen !== false;
}

/**
 * Closes the client of a `QueueEvents` if BullMQ has created it, because it would keep the process alive.
 *
 * Up to 6.3.8, `QueueEvents` hands its backend a duplicate of the application's client, always in one of BullMQ's
 * adapters, which have `runCommand`. From 6.3.9, which added `withBackend`, it hands over the application's own client,
 * and that may be in an adapter too. When in doubt, the client stays open.
 */
export async function closeIfDuplicate(connection: unknown): Promise<void> {
  if (!isClientInstance(connection) || !("runCommand" in connection)) return;
  try {
    const bullmq: Partial<typeof import("bullmq")> = await import("bullmq");
    if (bullmq.setDefaultBackendFactory !== undefined && bullmq.withBackend === undefined) connection.disconnect();
  } catch {
    // BullMQ cannot be loaded from here, so its version is unknown.
  }
}

function unsupported(what: string): EchoMQError {
  return new EchoMQError(
    "unsupported",
    `echomq/bullmq cannot connect with ${what}. Pass a connection to createBackend() instead.`,
  );
}

function pick(options: Options, names: readonly string[]): Options {
  return Object.fromEntries(names.filter((name) => Boolean(options[name])).map((name) => [name, options[name]]));
}

function addressOf(node: string | number | { host?: string; port?: number | string }): { host: string; port: number } {
  if (typeof node === "number") return { host: "127.0.0.1", port: node };
  if (typeof node === "object") return { host: node.host ?? "127.0.0.1", port: Number(node.port ?? 6379) };
  const url = new URL(node.includes("://") ? node : `redis://${node}`);
  return { host: url.hostname, port: Number(url.port || 6379) };
}

function placeOf(options: Options): Options {
  if (options["url"]) return pick(options, ["url"]);
  if (options["path"]) return pick(options, ["path"]);
  if (!options["sentinels"]) return addressOf(pick(options, ["host", "port"]));
  const sentinelTls = options["sentinelTLS"] ?? undefined;
  return { ...pick(options, ["sentinels", "name", "sentinelUsername", "sentinelPassword"]), sentinelTls };
}

function retryTimeoutOf(retries: unknown): number | undefined {
  return Number.isInteger(retries)
    ? Math.min(Math.max(retries as number, 1) * RETRY_MS, COMMAND_TIMEOUT_MS)
    : undefined;
}

function settingsOf(options: Options): Options {
  for (const name of ["keyPrefix", "Connector"]) if (options[name]) throw unsupported(`the option ${name}`);
  return {
    ...pick(options, ["username", "password", "tls", "natMap"]),
    db: Number(options["db"]) || undefined,
    connectTimeoutMs: options["connectTimeout"] || undefined,
    commandTimeoutMs: options["commandTimeout"] || retryTimeoutOf(options["maxRetriesPerRequest"]),
    offline: options["enableOfflineQueue"] === false ? "fail" : undefined,
  };
}

/** A client instance supplies only its address and credentials: EchoMQ opens and shares its own sockets. */
export function connectionOf(connection: unknown): ConnectionInput {
  if (typeof connection === "string") return connection;
  let options = (connection ?? {}) as Options;
  if (isClientInstance(connection)) {
    // Following `select()` would hide the jobs that 0.2.0 stored in the database of these options.
    options = connection.options ?? {};
    if (connection.isCluster === true && connection.startupNodes !== undefined) {
      const ofNodes = (options["redisOptions"] ?? {}) as Options;
      const enableOfflineQueue = options["enableOfflineQueue"] ?? ofNodes["enableOfflineQueue"];
      const own = { ...ofNodes, ...pick(options, ["natMap"]), enableOfflineQueue };
      return { ...settingsOf(own), cluster: connection.startupNodes.map(addressOf) };
    }
    if (Object.keys(pick(options, ["url", "host", "path"])).length === 0) throw unsupported("this kind of client");
  }
  return { ...settingsOf(options), ...placeOf(options) };
}

/**
 * Sets the default command timeout of a server connection. A worker repeats a call that fails, so a shorter timeout or
 * failing fast would only make it send calls twice.
 */
export function withTimeouts(connection: ConnectionInput, { isWorker }: { isWorker: boolean }): ConnectionInput {
  if (isClientInstance(connection) || typeof (connection as { act?: unknown }).act === "function") return connection;
  const options = normalizeConnection(connection) as Options | string;
  if (typeof options !== "object" || Array.isArray(options) || isFileConnection(options)) return connection;
  if (!isWorker) return { commandTimeoutMs: COMMAND_TIMEOUT_MS, ...options };
  const { commandTimeoutMs: _timeout, offline: _offline, ...rest } = options;
  return { commandTimeoutMs: COMMAND_TIMEOUT_MS, ...rest };
}
