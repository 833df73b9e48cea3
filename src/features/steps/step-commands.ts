/**
 * The step commands for one job (docs/protocol/steps.md).
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { assertValidId } from "../../protocol/id.ts";
import { actOrRejection } from "../command/command-call.ts";
import { bytesReply, listOf, numberReply, pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { JobPlace } from "../flow/job-place.ts";
import { type Change, type Journal, type Message, parseJournal } from "./journal.ts";

/** Maximum children per `SPOLL`. */
const CHILDREN_PER_CALL = 1000;

/** What every reply to a worker includes. */
export interface Status {
  /** The server time. */
  readonly now: number;
  /** The reason, if the job was cancelled. */
  readonly cancel: string | undefined;
}

/** A job's journal and state. */
export interface StoredJournal extends Status {
  readonly state: string;
  readonly journal: Journal;
}

/** What can end a job's waits. */
export interface Signals extends Status {
  readonly version: number;
  readonly messages: readonly Message[];
  /** The finished children by ID, each with its encoded result or its error. */
  readonly children: ReadonlyMap<string, { readonly isDone: boolean; readonly value: Bytes }>;
}

/** What a suspended job waits for. */
export interface Suspension {
  readonly version: number;
  readonly dueAt: number;
  readonly hasChildren: boolean;
  readonly messages: readonly string[];
}

/** The result of `send`. `finished` means that the job is completed or dead, and `gone` that it does not exist. */
export type SendOutcome = "sent" | "duplicate" | "finished" | "gone";

/** Sends the step commands of one job. `lost` means that the token no longer holds the job. */
export class StepCommands {
  readonly #engine: Engine;
  readonly #id: string;
  readonly #row: Bytes;
  readonly #base: Bytes;

  constructor(engine: Engine, { id, queueName }: JobPlace) {
    const keys = new QueueKeys(queueName);
    this.#engine = engine;
    this.#id = assertValidId(id);
    this.#row = keys.row(id);
    this.#base = keys.base;
  }

  async read(): Promise<StoredJournal | "gone"> {
    const reply = await this.#engine.act("SREAD", [this.#row, this.#base], [this.#id]);
    return reply === -1 ? "gone" : storedJournalOf(reply);
  }

  async save(
    token: number,
    worker: Bytes,
    write: { readonly number: number; readonly changes: Change[] },
  ): Promise<Status | "lost"> {
    const args = [this.#id, String(token), String(write.number), ...write.changes.flat(), "worker", worker];
    const reply = await actOrRejection(this.#engine, { command: "SSAVE", keys: [this.#row, this.#base], args }, LOST);
    return typeof reply === "string" ? "lost" : statusOf(reply);
  }

  /** The version is read first, so a child that finishes during a later page still prevents a suspension. */
  async poll(seen: number, childIds: readonly string[]): Promise<Signals | "gone"> {
    const children = new Map<string, { isDone: boolean; value: Bytes }>();
    let first: Reply | undefined;
    for (let at = 0; first === undefined || at < childIds.length; at += CHILDREN_PER_CALL) {
      const args = [this.#id, String(seen), ...childIds.slice(at, at + CHILDREN_PER_CALL)];
      const reply = await this.#engine.act("SPOLL", [this.#row, this.#base], args);
      if (reply === -1) return "gone";
      first ??= reply;
      const [, , , , list = []] = listOf(reply);
      const outcomes = listOf(list);
      for (let i = 0; i < outcomes.length; i += 3) {
        children.set(bytesReply(outcomes[i]), {
          isDone: outcomes[i + 1] === "done",
          value: bytesReply(outcomes[i + 2]),
        });
      }
    }
    const [, , version, messages = []] = listOf(first);
    return {
      ...statusOf(first),
      version: numberReply(version),
      messages: parseJournal(pairsOf(messages)).messages,
      children,
    };
  }

  /** Returns false if the worker must poll again. */
  async suspend(token: number, { version, dueAt, hasChildren, messages }: Suspension): Promise<boolean | "lost"> {
    const args = [token, version, dueAt, Number(hasChildren)].map(String);
    return await this.#release("SPARK", [...args, bytesOf(messages.join("\0"))]);
  }

  /** Returns false if the job was cancelled. */
  async restart(token: number, payload: Bytes | undefined): Promise<boolean | "lost"> {
    return await this.#release("SRESET", payload === undefined ? [String(token)] : [String(token), payload]);
  }

  async resume(token: number, calls: number): Promise<void> {
    await this.#engine.act("SRESUME", [this.#row, this.#base], [this.#id, String(token), String(calls)]);
  }

  async send(message: { readonly name: string; readonly data: Bytes; readonly key: string }): Promise<SendOutcome> {
    const args = [this.#id, bytesOf(message.name), message.data, bytesOf(message.key)];
    return (await this.#engine.act("SSEND", [this.#row, this.#base], args)) as SendOutcome;
  }

  /** Marks where the next retry continues. An empty `step` removes the mark. */
  async rewind(state: "dead" | "completed", step: string): Promise<"ok" | "gone" | "wrong_state" | "no_step"> {
    return (await this.#engine.act("SREWIND", [this.#row, this.#base], [this.#id, state, bytesOf(step)])) as "ok";
  }

  async #release(command: "SPARK" | "SRESET", args: readonly Bytes[]): Promise<boolean | "lost"> {
    const call = { command, keys: [this.#row, this.#base], args: [this.#id, ...args] };
    const reply = await actOrRejection(this.#engine, call, LOST);
    return typeof reply === "string" ? "lost" : reply === 1;
  }
}

/** Parses the reply of `SREAD` for a job that exists. */
export function storedJournalOf(reply: Reply): StoredJournal {
  const [, , state, fields = []] = listOf(reply);
  return { ...statusOf(reply), state: bytesReply(state), journal: parseJournal(pairsOf(fields)) };
}

const LOST = ["gone", "stale", "state"] as const;

function statusOf(reply: Reply): Status {
  const [now, cancel] = listOf(reply);
  return { now: numberReply(now), cancel: typeof cancel === "string" ? textOf(cancel) : undefined };
}
