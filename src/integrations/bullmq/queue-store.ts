/** Sends the commands of one queue. Groups of steps from the same tick share one `PUT` or `EDIT`. */

import type { Reply } from "../../core/engine/engine.ts";
import { historyFull } from "../../features/command/backlog-full.ts";
import { decodeEditReply } from "../../features/command/reply/job/edit.generated.ts";
import { decodePutReply } from "../../features/command/reply/job/put.generated.ts";
import { outboxEntry } from "../../features/flow/relay/outbox-entry.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { assertQueueName, baseKey } from "../../protocol/key.ts";
import { POLICY_IGNORE } from "../../protocol/shared-values.ts";
import { reportedCause } from "../../transition/store/facts.ts";
import { metaKey, pendingKey, signalListKey } from "../../transition/store/keys.ts";
import type { Session } from "./session.ts";

/** A group of steps, starting with `job` (docs/protocol/batches.md). */
export type Steps = readonly Bytes[];

/** `ok` or the failed condition, then the values that the steps returned. */
export type Outcome = readonly [verdict: string, ...values: Bytes[]];

/** A job's EchoMQ ID and the fields of its hash. */
export type StoredJob = { readonly id: string } & {
  readonly [Field in
    | "state"
    | "alias"
    | "priority"
    | "opts"
    | "started_at"
    | "finished_at"
    | "stalled"
    | "parent"
    | "parent_queue"
    | "parent_as"
    | "follows"
    | "payload"
    | "name"
    | "attempts"
    | "deferred"
    | "starts_from"
    | "delay"
    | "progress"
    | "result"
    | "last_error"
    | "stacktrace"
    | "doomed"
    | "worker"
    | "parent_info"]?: Bytes;
};

/** The reply to a successful bare add is only its reference. */
type Replies = readonly (Outcome | Bytes)[];

interface Call {
  readonly command: "PUT" | "EDIT";
  readonly args: Bytes[];
  readonly outcomes: Promise<Replies>;
  readonly send: () => void;
  groups: number;
  bytes: number;
}

export const GROUPS_MAX = 1000;
export const CALL_BYTES_MAX = 4 * 1024 * 1024;
const SIGNALS_MAX = 200;
const SIBLINGS_MAX = 1000;

/** Independent adds are sent in calls of this size, so that the server stores one while the next is encoded. */
const ADDS_MAX = 25;

export function recordOf(pairs: readonly Bytes[]): Record<string, Bytes> {
  const entries: [string, Bytes][] = [];
  for (let at = 0; at + 1 < pairs.length; at += 2) entries.push([pairs[at] ?? "", pairs[at + 1] ?? ""]);
  return Object.fromEntries(entries);
}

/** A number as a command argument: whole, and from 0 to 2^53 - 2. */
export function whole(value: number | undefined): Bytes {
  return String(Math.min(Math.max(Math.floor(value ?? 0) || 0, 0), Number.MAX_SAFE_INTEGER - 1));
}

export class QueueStore {
  readonly session: Session;
  readonly name: string;
  readonly base: Bytes;
  /** The declared keys of `PUT`, `EDIT` and `CYCLE`. */
  readonly keys: readonly Bytes[];
  /** The stores of one session by queue name. Sharing them lets calls to the same queue be batched. */
  readonly #siblings: Map<string, QueueStore>;
  #call: Call | undefined;
  #delivery: Promise<void> = Promise.resolve();
  /** Whether the last delivery has yet to start, and so will see every signal that exists now. */
  #isDeliveryQueued = false;

  constructor(session: Session, name: string, siblings = new Map<string, QueueStore>()) {
    assertQueueName(name);
    this.session = session;
    this.name = name;
    this.#siblings = siblings.set(name, this);
    this.base = baseKey(bytesOf(name));
    this.keys = [this.base, pendingKey(this.base)];
  }

  /** The store of another EchoMQ queue on the same connection. */
  other(name: string): QueueStore {
    if (name === this.name || name === "") return this;
    if (this.#siblings.size >= SIBLINGS_MAX) this.#siblings.clear();
    return this.#siblings.get(name) ?? new QueueStore(this.session, name, this.#siblings);
  }

  /** Runs a plain command on one of the queue's keys. */
  command<Result extends Reply = Reply>(name: string, key: Bytes, ...args: (Bytes | number)[]): Promise<Result> {
    this.flush();
    return this.session.command([name, this.base + key, ...args.map(String)]) as Promise<Result>;
  }

  edit(ref: Bytes, ...steps: Bytes[]): Promise<Outcome> {
    return this.#enqueue("EDIT", ["job", ref, ...steps]);
  }

  /** The groups are atomic together if they fit in one call. */
  put(groups: readonly Steps[]): Promise<Outcome[]> {
    this.session.names.note(this.name);
    if (groups.length > 1) this.flush();
    return Promise.all(groups.map((steps) => this.#enqueue("PUT", steps)));
  }

  /** Runs one group that need not share a call with any other. */
  putOne(steps: Steps): Promise<Outcome> {
    if (this.#call?.command !== "PUT") this.session.names.note(this.name);
    return this.#enqueue("PUT", steps, ADDS_MAX);
  }

  /** `peek` leaves out the payload, the result and the history. */
  async job(ref: Bytes, step: "read" | "peek" = "peek"): Promise<StoredJob | undefined> {
    const [verdict, id = "", ...pairs] = await this.edit(ref, step);
    return verdict === "ok" ? { ...recordOf(pairs), id } : undefined;
  }

  async jobs(refs: readonly Bytes[]): Promise<StoredJob[]> {
    return (await Promise.all(refs.map((ref) => this.job(ref)))).filter((job) => job !== undefined);
  }

  /** Sends the collected steps now, so that the next command runs after them. */
  flush(): void {
    const call = this.#call;
    this.#call = undefined;
    call?.send();
  }

  /** Delivers the outbox to parents in other queues. After an error the signals stay for the next stalled check. */
  deliverSignals(): Promise<void> {
    if (this.#isDeliveryQueued) return this.#delivery;
    this.#isDeliveryQueued = true;
    this.#delivery = this.#delivery.then(() => this.#deliver()).catch(this.session.report);
    return this.#delivery;
  }

  async #deliver(): Promise<void> {
    const { session } = this;
    this.#isDeliveryQueued = false;
    for (;;) {
      const entries = await this.command<Bytes[]>("LRANGE", "flow:outbox", 0, SIGNALS_MAX - 1);
      const stores = new Set<QueueStore>();
      const cleared = { done: [] as Bytes[], bad: [] as Bytes[] };
      const deliveries = entries.map(async (entry) => {
        const signal = outboxEntry(entry);
        cleared[signal === undefined ? "bad" : "done"].push(entry);
        if (signal === undefined) return;
        const store = this.other(textOf(signal.queue));
        stores.add(store);
        const isRemoval =
          signal.kind === "ended" && signal.policy === POLICY_IGNORE && reportedCause(signal.error) === "removed";
        const news =
          signal.kind === "done" ? ["done", signal.result] : [isRemoval ? "removed" : "failed", signal.error];
        await store.edit(signal.parent, "signal", signal.child, ...news);
      });
      await Promise.all(deliveries);
      // The outbox has the only copy until the parents' servers meet `durability`. Without replicas, it keeps it.
      await Promise.all([...stores].map(async ({ base }) => await session.engine.confirmDurable?.(metaKey(base))));
      for (const [mode, signals] of Object.entries(cleared)) {
        if (signals.length > 0)
          await session.call(() =>
            session.engine.act("FCLEAR", [signalListKey(this.base), this.base], [mode, ...signals]),
          );
      }
      if (entries.length < SIGNALS_MAX) return;
    }
  }

  #enqueue(command: Call["command"], steps: Steps, groupsMax = GROUPS_MAX): Promise<Outcome> {
    if (this.#call?.command !== command) this.flush();
    this.#call ??= this.#open(command);
    const call = this.#call;
    const index = call.groups++;
    for (const step of steps as readonly unknown[]) {
      // ioredis sends any value as text. One that is not text would fail the whole call here.
      const arg = typeof step === "string" ? step : bytesOf(String(step));
      call.args.push(arg);
      call.bytes += arg.length;
    }
    if (call.groups >= groupsMax || call.bytes >= CALL_BYTES_MAX) this.flush();
    return call.outcomes.then((outcomes) => {
      const reply = outcomes[index] ?? "";
      if (typeof reply === "string") return ["ok", reply, steps[3] ?? ""];
      const [verdict] = reply;
      if (verdict === "history_full") throw historyFull(this.name);
      return reply;
    });
  }

  #open(command: Call["command"]): Call {
    const args = [whole(this.session.now())];
    let send = (): void => undefined;
    const outcomes = this.session.run(
      () =>
        new Promise<Replies>((resolve) => {
          send = () => resolve(this.#send(command, args));
        }),
    );
    this.session.defer(() => this.flush());
    return { command, args, outcomes, send, groups: 0, bytes: 0 };
  }

  async #send(command: Call["command"], args: readonly Bytes[]): Promise<Replies> {
    const { session, keys } = this;
    const reply = await session.call(() => session.engine.act(command, keys, args));
    const { hasSignalled, groups } = command === "PUT" ? decodePutReply(reply) : decodeEditReply(reply);
    if (hasSignalled) await this.deliverSignals();
    return groups as unknown as Replies;
  }
}
