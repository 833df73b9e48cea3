/** Warns about application code that bypasses the backend, and so sees BullMQ's empty Redis keys. */

import type { KeysMap } from "bullmq";
import type { Ports } from "../../core/engine/ports.ts";
import { loadedModules } from "../../runtime/platform/loaded-modules.ts";

const KEY_NAMES = [
  "active",
  "wait",
  "waiting-children",
  "delayed",
  "prioritized",
  "completed",
  "failed",
  "repeat",
  "limiter",
  "meta",
  "events",
  "de",
];

/** The names by which BullMQ refers to things. They are not keys on the server, so using one logs a warning once. */
export class KeyNames {
  readonly keys: KeysMap;
  readonly #qualifiedName: string;
  readonly #ports: Ports;
  /** The key that was asked for in this tick. */
  #requestedKey: string | undefined;
  #hasWarned = false;

  constructor(qualifiedName: string, ports: Ports) {
    this.#qualifiedName = qualifiedName;
    this.#ports = ports;
    this.keys = { "": this.toKey("") };
    for (const name of KEY_NAMES)
      Object.defineProperty(this.keys, name, { enumerable: true, get: () => this.toKey(name) });
  }

  toKey(type: string): string {
    const key = `${this.#qualifiedName}:${type}`;
    if (this.#hasWarned || !KEY_NAMES.includes(type)) return key;
    if (this.#requestedKey === undefined) this.#ports.soon(() => this.#warn());
    this.#requestedKey = key;
    return key;
  }

  /** BullMQ's own `getRanges` asks for key names just before it calls the backend. */
  excuse(): void {
    this.#requestedKey = undefined;
  }

  #warn(): void {
    if (this.#requestedKey === undefined || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#ports.logger.warn("queue.keys and queue.toKey() name Redis keys that are empty on the EchoMQ backend", {
      code: "bullmq_keys_unused",
      key: this.#requestedKey,
      action: "use BullMQ's methods, such as getWaitingCount() and getJobSchedulers()",
    });
  }
}

/** Whether it warned that an ioredis client has called `select()`, which the backend does not follow. */
export function warnOfSelect(connection: unknown, { logger }: Ports): boolean {
  const { options, condition } = (connection ?? {}) as { options?: { db?: unknown }; condition?: { select?: unknown } };
  const db = Number(options?.db ?? 0);
  if (condition?.select === undefined || Number(condition.select) === db) return false;
  logger.warn(`The client has selected another database, but its queues use database ${db}`, {
    code: "bullmq_select_ignored",
    action: "set db in the client's options instead of calling select()",
  });
  return true;
}

/** Whether it warned of a node-redis client's `database`. Following it would hide the jobs that are already stored. */
export function warnOfDatabase(connection: unknown, { logger }: Ports): boolean {
  const options = (connection as { options?: object } | undefined)?.options ?? connection ?? {};
  const { database, db, url } = options as Readonly<Record<string, unknown>>;
  // node-redis copies a URL's database into its options, and the backend does follow the URL.
  const used = Number(db ?? /(?:[^/]\/|[?&]db=)(\d+)(?:$|[?&])/.exec(String(url))?.[1] ?? 0);
  if (database === undefined || Number(database) === used) return false;
  logger.warn(`The client has database ${Number(database)}, but its queues use database ${used}`, {
    code: "bullmq_database_ignored",
    action: `let the queues empty, or move them with echomq export and import; then end the client's url with /${Number(database)}`,
  });
  return true;
}

/** `setDefaultBackendFactory` reaches one copy of BullMQ. Only copies that were loaded as CommonJS can be found. */
export function warnOfOtherCopies({ logger }: Ports): void {
  const copies = loadedModules(/[\\/]bullmq[\\/]dist[\\/]cjs[\\/]index\.js$/);
  const onRedis = copies.filter(([, loaded]) => {
    const bullmq = (loaded ?? {}) as Partial<typeof import("bullmq")>;
    return bullmq.getDefaultBackendFactory?.() === bullmq.createRedisBackend;
  });
  if (onRedis.length === 0 || onRedis.length === copies.length) return;
  logger.warn("Another copy of bullmq is loaded, and its queues still use BullMQ's Redis keys", {
    code: "bullmq_second_copy",
    paths: onRedis.map(([path]) => path).join(", "),
    action: "install one version of bullmq; npm ls bullmq lists them",
  });
}
