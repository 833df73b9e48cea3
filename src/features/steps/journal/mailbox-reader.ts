/**
 * Reads a backlog of messages once, and notes their names. Later runs start with stubs, and read only those that a wait
 * needs. A workflow that takes one message in each run would otherwise read all the others every time.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { type Change, type Message, parseJournal } from "./journal.ts";
import { FIELD, PREFIX } from "./journal-fields.ts";
import { noteNames, parseNames } from "./message-names.ts";
import { pageLength } from "./page-size.ts";
import type { PollRequest, Signals, StepCommands } from "./step-commands.ts";

/** A poll reads up to this many new messages at once. More are a backlog. */
const UNPAGED_MAX = 8;

/** The note is written again once it lacks more than {@link UNPAGED_MAX} messages, or this many bytes of them. */
const UNNOTED_BYTES_MAX = 8192;

/** The buffered messages at one moment. */
interface Backlog {
  /** In ascending order. A number may have no message any more. */
  readonly numbers: readonly number[];
  readonly averageBytes: number;
  /** The stored note of their names. */
  readonly note: Bytes | undefined;
}

/** Returns the numbers up to `sent` of the messages among some journal fields, in ascending order. */
export function messageNumbers(fields: readonly Bytes[], sent: number): number[] {
  const numbers = fields.filter((field) => field.startsWith(PREFIX.message)).map((field) => Number(field.slice(2)));
  return numbers.filter((number) => number <= sent).sort((a, b) => a - b);
}

/** The message reads of one run. Its place in the mailbox comes from each request, so a failed poll can be repeated. */
export class MailboxReader {
  /** How many messages were buffered after the run's latest write. */
  unread = 0;
  /** Whether the job may have another job's messages that the run has not listed. Their numbers can have any gaps. */
  mayHaveInherited = false;
  /** The note that the run's next write should store. */
  readonly changes: Change[] = [];
  readonly #commands: StepCommands;
  #averageBytes = 0;

  constructor(commands: StepCommands) {
    this.#commands = commands;
  }

  /** Returns the messages after number `seen`, oldest first. Those with a noted name are stubs. */
  async readBacklog({ numbers, averageBytes, note }: Backlog, seen = 0): Promise<Message[]> {
    this.#averageBytes = averageBytes;
    const names = parseNames(note);
    const unseen = numbers.filter((number) => number > seen);
    const unnoted = unseen.filter((number) => !names.has(number));
    // A failover between two pages can lose messages and give their numbers to new ones, which would put wrong names
    // into the note. It always loses the newest first. So that one is read first, and the server stores the note only
    // if it still has that same message.
    const read = new Map((await this.#read(unnoted.toReversed())).map((message) => [message.number, message]));
    const messages = unseen.flatMap((number): Message | [] => {
      const name = names.get(number);
      return name === undefined ? (read.get(number) ?? []) : { number, name, sentAt: 0, data: "", isStub: true };
    });
    const bytes = messages.reduce((sum, { data }) => sum + data.length, 0);
    const isOutdated = read.size > UNPAGED_MAX || bytes > UNNOTED_BYTES_MAX;
    if (isOutdated && seen === 0 && read.has(unseen.at(-1) ?? 0)) this.changes[0] = noteNames(messages);
    return messages;
  }

  async poll(request: PollRequest): Promise<Signals | "gone"> {
    const { seen, inbox } = request;
    if (inbox === undefined) return await this.#commands.poll(request);
    const backlog = this.mayHaveInherited || this.unread > inbox.size + UNPAGED_MAX ? await this.#list(seen) : [];
    const wanted = await this.#read(inbox.stubs);
    const signals = await this.#commands.poll({ ...request, seen: backlog.at(-1)?.number ?? seen });
    if (signals === "gone") return signals;
    this.mayHaveInherited = false;
    this.unread = 0;
    return { ...signals, messages: [...wanted, ...backlog, ...signals.messages], replacedStubs: inbox.stubs };
  }

  /** Returns the messages after number `seen`, unless they are few enough for a poll. */
  async #list(seen: number): Promise<Message[]> {
    const wanted = [FIELD.messageNames, FIELD.sent, FIELD.buffered, FIELD.bufferedBytes];
    const [note, ...counters] = await this.#commands.readFields(wanted);
    const [sent = 0, count = 0, bytes = 0] = counters.map((value) => Number(value ?? 0));
    if (sent - seen <= UNPAGED_MAX) return [];
    // Only inherited messages have gaps, and a successor has few steps to list.
    const numbers =
      sent - seen > count
        ? messageNumbers(await this.#commands.listFields(), sent)
        : Array.from({ length: sent - seen }, (_, at) => seen + at + 1);
    return await this.readBacklog({ numbers, averageBytes: bytes / (count || 1), note }, seen);
  }

  async #read(numbers: readonly number[]): Promise<readonly Message[]> {
    const found = new Map<Bytes, Bytes>();
    const left = numbers.map((number) => `${PREFIX.message}${number}`);
    while (left.length > 0) {
      const page = left.splice(0, pageLength(left.length, this.#averageBytes));
      const values = await this.#commands.readFields(page);
      for (const [at, field] of page.entries()) if (values[at] !== undefined) found.set(field, values[at]);
    }
    return parseJournal(found).messages;
  }
}
