/**
 * Reads a backlog of messages oldest first, and only as far as a run's waits need it. A workflow that takes one message
 * in each run would otherwise read all the others every time.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { type Message, parseJournal } from "./journal.ts";
import { PAGE_GROWTH, pageLength } from "./page-size.ts";
import { NO_MESSAGES, type PollRequest, type Signals, type StepCommands } from "./step-commands.ts";

/** A poll reads up to this many new messages at once. More are a backlog. */
const UNPAGED_MAX = 8;

/** The buffered messages at one moment. */
export interface Backlog {
  /** In ascending order. A number may have no message any more. */
  readonly numbers: readonly number[];
  /** The latest number that was given out. */
  readonly sent: number;
  readonly averageBytes: number;
}

/** Returns the numbers up to `sent` of the messages among some journal fields, in ascending order. */
export function messageNumbers(fields: readonly Bytes[], sent: number): number[] {
  const numbers = fields.filter((field) => field.startsWith("m:")).map((field) => Number(field.slice(2)));
  return numbers.filter((number) => number <= sent).sort((a, b) => a - b);
}

/** The polls of one run. Its place in the backlog comes from each request, so a failed poll can be repeated. */
export class MailboxReader {
  backlog: Backlog = { numbers: [], sent: 0, averageBytes: 0 };
  /** How many messages were buffered after the run's latest write. */
  unread = 0;
  readonly #commands: StepCommands;
  #pageLength = 1;

  constructor(commands: StepCommands) {
    this.#commands = commands;
  }

  async poll(request: PollRequest): Promise<Signals | "gone"> {
    const { seen, inbox } = request;
    if (inbox === undefined) return await this.#commands.poll(request);
    const isUsedUp = seen >= (this.backlog.numbers.at(-1) ?? 0);
    if (isUsedUp && this.unread > inbox.size + UNPAGED_MAX) await this.#list(seen);
    const { numbers, sent, averageBytes } = this.backlog;
    const left = numbers.filter((number) => number > seen);
    const page = inbox.wantsMore ? left.slice(0, pageLength(this.#pageLength, averageBytes)) : [];
    const messages = page.length === 0 ? [] : await this.#read(page);
    const isLast = page.length === left.length;
    const signals = await this.#commands.poll({ ...request, seen: isLast ? Math.max(seen, sent) : NO_MESSAGES });
    if (signals === "gone" || left.length === 0) return signals;
    const backlogAfter = isLast ? undefined : (page.at(-1) ?? seen);
    return { ...signals, messages: [...messages, ...signals.messages], backlogAfter };
  }

  async #list(seen: number): Promise<void> {
    const counters = await this.#commands.readFields(["sent", "buffered", "buffered_bytes"]);
    const [sent = 0, count = 0, bytes = 0] = counters.map((value) => Number(value ?? 0));
    // Only a successor's first run does not know where its messages begin, and it has few steps to list.
    const numbers =
      sent - seen > count
        ? messageNumbers(await this.#commands.listFields(), sent)
        : Array.from({ length: sent - seen }, (_, at) => seen + at + 1);
    this.backlog = { numbers, sent, averageBytes: bytes / (count || 1) };
    this.unread = 0;
  }

  async #read(numbers: readonly number[]): Promise<readonly Message[]> {
    const fields = numbers.map((number) => `m:${number}`);
    const values = await this.#commands.readFields(fields);
    this.#pageLength = numbers.length * PAGE_GROWTH;
    const pairs = fields.flatMap((field, at) => (values[at] === undefined ? [] : [[field, values[at]] as const]));
    return parseJournal(new Map(pairs)).messages;
  }
}
