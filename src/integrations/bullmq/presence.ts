/** Registers BullMQ workers and event readers, which share sockets and so cannot be found by `CLIENT LIST`. */

import { readWorkers } from "../../features/admin/worker-registry.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { readServerNow } from "../../features/command/server-clock.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { Heartbeat } from "./heartbeat.ts";
import { type QueueStore, whole } from "./queue-store.ts";

const HEARTBEAT_MS = 5000;
const EXPIRY_MS = 3 * HEARTBEAT_MS;

export class Presence {
  /** Whether an operator has paused this worker. */
  isPaused = false;
  readonly ready: Promise<void>;
  readonly #store: QueueStore;
  readonly #id: Bytes;
  readonly #concurrency: number | undefined;
  readonly #heartbeat: Heartbeat;

  /** An event reader has no `concurrency`. */
  constructor(store: QueueStore, clientName: string, concurrency?: number) {
    const { processName, random } = store.session.engine.ports;
    this.#store = store;
    this.#id = bytesOf(`${processName}:${Math.floor(random() * 2 ** 32).toString(36)}/${clientName}`);
    this.#concurrency = concurrency;
    this.#heartbeat = new Heartbeat(store.session, HEARTBEAT_MS, () => this.#renew());
    this.ready = this.#heartbeat.ready;
  }

  async close(): Promise<void> {
    void this.#heartbeat.stop();
    if (this.#concurrency === undefined) await this.#store.command("ZREM", "readers", this.#id);
    else await this.#register(0);
  }

  async #register(concurrency: number): Promise<void> {
    const [verdict] = await this.#store.edit(
      "",
      "worker",
      this.#id,
      "1",
      String(HEARTBEAT_MS),
      whole(concurrency),
      "null",
    );
    this.isPaused = verdict === "paused";
  }

  async #renew(): Promise<void> {
    const { session } = this.#store;
    if (this.#concurrency !== undefined) return await this.#register(Math.min(this.#concurrency, 1_000_000));
    await Promise.all([
      this.#store.command("ZREMRANGEBYSCORE", "readers", "-inf", session.now()),
      this.#store.command("ZADD", "readers", session.now() + EXPIRY_MS, this.#id),
    ]);
  }
}

/** Lists workers and readers in the format of `CLIENT LIST`. EchoMQ's own workers get `workerName`. */
export async function readClientList(store: QueueStore, workerName: string): Promise<string> {
  const { session } = store;
  const [readers, workers, now] = await Promise.all([
    store.command<Bytes[]>("ZRANGEBYSCORE", "readers", store.session.now(), "+inf"),
    session.call(() => readWorkers({ engine: session.engine, keys: new QueueKeys(store.name) })),
    session.call(() => readServerNow(session.engine)),
  ]);
  const live = workers
    .filter(({ lastSeenAt, heartbeatInterval }) => now - lastSeenAt <= Math.max(EXPIRY_MS, 3 * heartbeatInterval))
    .reverse();
  const lines = [...live.map(({ id }) => id), ...readers.map(textOf)].map((entry) => {
    const [id = "", ...name] = entry.replace(/\s/g, "_").split("/");
    // Bull Board drops a worker without an address. It has no socket of its own, so this is its host and process ID.
    return `id=${id} addr=${id.split(":", 2).join(":")} name=${name.join("/") || workerName}`;
  });
  return lines.join("\n");
}
