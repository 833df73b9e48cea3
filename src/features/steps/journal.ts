/**
 * The stored form of a job's steps and messages (docs/protocol/steps.md).
 *
 * A step is a JSON header, followed by a line feed and its encoded result if it has one. Journals outlive releases, so
 * only add optional members.
 */

import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/** Maximum steps per journal, and the size from which it accepts no further step. */
export const STEPS_MAX = 25_000;
export const JOURNAL_BYTES_MAX = 16 * 2 ** 20;

/** The method that created a step. */
export type StepKind = "run" | "sleep" | "wait" | "call";

/** `waiting` includes a step that waits for its next attempt. */
export type StepState = "waiting" | "completed" | "timed_out" | "failed" | "cancelled";

/** What is kept of a thrown value. */
export interface StepError {
  readonly name: string;
  readonly message: string;
  readonly code?: string | number | undefined;
  readonly stack?: string | undefined;
}

/** A failed attempt of a step. Times are server ms. */
export interface StepFailure {
  readonly startedAt: number;
  readonly finishedAt: number;
  readonly error: StepError;
}

/** The job that a `call` step added, and its key among the parent's children. */
export interface StepChild {
  readonly id: string;
  readonly queueName: string;
  readonly key: string;
  /** The existing job that took its place through deduplication or `jobId`. */
  readonly substituteId?: string | undefined;
}

/** The key of a call's child, which is the `count`th that the run with this token added. */
export function stepChildKey(token: number, count: number): string {
  return `step:${token}:${count}`;
}

/** Whether a child belongs to a call. */
export function isStepChild({ key, policy }: { readonly key: string | undefined; readonly policy: string }): boolean {
  return policy === "ignore" && /^step:\d+:\d+$/.test(key ?? "");
}

/** One step of a journal. */
export interface StepEntry {
  readonly kind: StepKind;
  readonly state: StepState;
  /** Its position among the steps that the handler called. */
  readonly index: number;
  /** The journal's epoch when it started, which is part of its idempotency key. Absent for 0. */
  readonly epoch?: number | undefined;
  /** The `order` of the latest outcome that the handler had received when it called this step. */
  readonly after: number;
  /** The position of its outcome among all outcomes, from 1. A replay delivers them in this order. */
  readonly order?: number | undefined;
  readonly startedAt: number;
  readonly finishedAt?: number | undefined;
  /** When its sleep, timeout or backoff ends. */
  readonly dueAt?: number | undefined;
  /** The limiter that had no permit for its function's latest call. */
  readonly limiter?: string | undefined;
  /** Set while a sleep or wait is `waiting`, but has lost a race. */
  readonly lost?: true | undefined;
  /** How many attempts have failed since the last manual retry, and the latest failures. */
  readonly failed?: number | undefined;
  readonly failures?: readonly StepFailure[] | undefined;
  /** The message names that it accepts, and the one that it received. */
  readonly for?: readonly string[] | undefined;
  readonly message?: string | undefined;
  readonly child?: StepChild | undefined;
  readonly result?: Bytes | undefined;
}

/** A buffered message. */
export interface Message {
  readonly number: number;
  readonly sentAt: number;
  readonly name: string;
  readonly data: Bytes;
}

/** A journal field and its new value, which is empty to delete it. */
export type Change = readonly [field: Bytes, value: Bytes];

/** A journal's content. */
export interface Journal {
  readonly entries: Map<string, StepEntry>;
  /** Oldest first. */
  readonly messages: readonly Message[];
  /** The other fields, such as counters. */
  readonly fields: Map<string, Bytes>;
  /** The stored size of the steps. */
  readonly bytes: number;
}

/** The journal field that holds a step. */
export function entryField(name: string): Bytes {
  return `s:${bytesOf(name)}`;
}

/** The change that stores a step, or deletes it. */
export function entryChange(name: string, entry: StepEntry | undefined): Change {
  const field = entryField(name);
  if (entry === undefined) return [field, ""];
  const header = bytesOf(JSON.stringify({ ...entry, result: undefined }));
  return [field, entry.result === undefined ? header : `${header}\n${entry.result}`];
}

/** Parses the fields of a journal. Throws `invalid_step` if a step is damaged. */
export function parseJournal(stored: ReadonlyMap<string, Bytes>): Journal {
  const entries = new Map<string, StepEntry>();
  const messages: Message[] = [];
  const fields = new Map<string, Bytes>();
  let bytes = 0;
  for (const [field, value] of stored) {
    if (field.startsWith("s:")) {
      const name = textOf(field.slice(2));
      entries.set(name, parseEntry(name, value));
      bytes += field.length + value.length;
    } else if (field.startsWith("m:")) messages.push(parseMessage(field, value));
    else fields.set(field, value);
  }
  return { entries, messages: messages.sort((a, b) => a.number - b.number), fields, bytes };
}

/** Reads one of a journal's counters; 0 if it is absent. */
export function counterOf({ fields }: Journal, name: string): number {
  return Number(fields.get(name) ?? 0);
}

/** Parses one step. Throws `invalid_step` if it is damaged. */
export function parseEntry(name: string, value: Bytes): StepEntry {
  const end = value.indexOf("\n");
  try {
    const header = JSON.parse(textOf(end < 0 ? value : value.slice(0, end))) as StepEntry;
    if (typeof header.kind !== "string" || typeof header.state !== "string") throw new TypeError("Not a step header");
    return end < 0 ? header : { ...header, result: value.slice(end + 1) };
  } catch (cause) {
    throw new EchoMQError("invalid_step", `The stored step ${quote(name)} is damaged`, {
      cause,
      details: { step: name },
    });
  }
}

function parseMessage(field: Bytes, value: Bytes): Message {
  const nameAt = value.indexOf("\0") + 1;
  const dataAt = value.indexOf("\0", nameAt) + 1;
  return {
    number: Number(field.slice(2)),
    sentAt: Number(value.slice(0, nameAt - 1)),
    name: textOf(value.slice(nameAt, dataAt - 1)),
    data: value.slice(dataAt),
  };
}
