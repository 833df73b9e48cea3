/**
 * What one watcher knows of its job. It turns reads and messages into events, and skips what it has already seen.
 */

import type { Reply } from "../../core/engine/engine.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { bytesReply } from "../command/command-reply.ts";
import { decodeOwatchReply } from "../command/reply/job/owatch.generated.ts";
import { type Outcome, outcomeOf } from "../command/result-outcome.ts";
import type { BlockedState } from "../job/blocked-state.ts";
import { decodeProgress } from "../payload/json-codec.ts";
import { byStart, parseEntry, publicName } from "../steps/reading.ts";
import { parseOutputEntry, RESULT_PART, stepOfPart } from "./output-entry.ts";
import { checksumOf, formatCursor, type Position } from "./watch-cursor.ts";
import type { JobChange, WatchEvent, WatchedState } from "./watch-event.ts";

/** Entries per read. */
const PAGE_ENTRIES = 200;

/** Chunks and results in its events are still encoded. */
export class WatchedJob {
  /** The `isRequested` of a dead job's outcome. */
  isDeathRequested = false;
  /** Whether a read must come before any further message. */
  isBehind = true;
  hasEnded = false;
  #events: WatchEvent[] = [];
  #position: Position;
  #state: WatchedState | undefined;
  /** The number of the latest notice; -1 before the first read. */
  #notices = -1;
  #progress: Bytes | undefined;
  /** The notice at which the job's block was last read, and the block that its last `state` event had. */
  #blockReadAt = -1;
  #block: string | undefined;
  /** The last reported version of each step. */
  readonly #steps = new Map<string, string>();

  constructor(position: Position) {
    this.#position = position;
  }

  /** The arguments of the next `OWATCH`, after the ID. It reads the last entry again, to check it. */
  get readArguments(): Bytes[] {
    const { generation, length, checksum } = this.#position;
    const from = checksum === undefined ? length : length - 1;
    return [generation, String(from), String(PAGE_ENTRIES), ...(this.#notices < 0 ? [] : [String(this.#notices)])];
  }

  /** Whether this reply of `OWATCH` is the first, and has found nothing of the job. */
  isUnknownTo(reply: Reply): boolean {
    if (this.#notices >= 0) return false;
    const read = decodeOwatchReply(reply);
    return outcomeOf(read)?.kind === "absent" && read.length === 0;
  }

  /** Applies the reply of `OWATCH`. The first reports the job's state before its output, and later ones after it. */
  applyRead(reply: Reply): WatchEvent[] {
    const read = decodeOwatchReply(reply);
    const { state, notices, progress, steps, generation, from, length, page: entries } = read;
    const outcome = outcomeOf(read);
    if (outcome?.kind === "dead") this.isDeathRequested = outcome.isRequested === true;
    const isFirst = this.#notices < 0;
    const applyState = (): void => {
      this.#setSteps(steps.flatMap((step) => step.split("\0")));
      if (progress !== undefined) this.#setProgress(progress);
      if (outcome === undefined) this.#setState(state as WatchedState);
      this.#notices = notices;
    };
    if (isFirst) {
      if (outcome?.kind !== "absent")
        this.#setState(outcome === undefined ? (state as WatchedState) : stateOf(outcome));
      applyState();
    } else if (state === "active") this.#setState(state);
    const known = this.#position;
    const overlaps =
      known.checksum !== undefined && generation === known.generation && from === known.length - 1 && length !== 0;
    if (overlaps && known.checksum !== checksumOf(entries[0] ?? "")) {
      this.#moveTo({ generation: "", length: 0 });
      this.isBehind = true;
      return this.#events.splice(0);
    }
    if (!overlaps && (entries.length > 0 || (length === 0 && !this.#keepsChunks(outcome))))
      this.#moveTo({ generation: generation, length: from });
    for (const entry of overlaps ? entries.slice(1) : entries) this.#addEntry(entry);
    this.isBehind = from + entries.length < length;
    if (!this.isBehind && !isFirst) applyState();
    if (!this.isBehind && outcome !== undefined) this.#end(outcome);
    return this.#events.splice(0);
  }

  /** Applies a message of the job's channel. Any client can publish, so one of another form only causes a read. */
  applyMessage(message: Bytes): WatchEvent[] {
    const bodyAt = message.indexOf(" ", 2) + 1;
    const [letter, number, body] = [message.charAt(0), Number(message.slice(2, bodyAt)), message.slice(bodyAt)];
    if (letter === "o") this.#applyEntry(number, body);
    else if (letter === "s" && !UNFINISHED.has(body)) this.isBehind = true;
    else if (number === this.#notices + 1) this.#applyNotice(letter, body);
    else this.isBehind = !(number <= this.#notices);
    return this.#events.splice(0);
  }

  /** Whether the job has been suspended since its block was last read. Only a run changes that block. */
  get mayBeBlocked(): boolean {
    return this.#state === "scheduled" && !this.hasEnded && this.#blockReadAt !== this.#notices;
  }

  /** Adds the block to the last `state` event of `events`. If they have none, a changed block gets a new event. */
  applyBlock(events: WatchEvent[], stored: BlockedState | undefined): WatchEvent[] {
    this.#blockReadAt = this.#notices;
    const blocked = stored && { reason: stored.reason, error: stored.error ?? stored.message, stopped: stored.stopped };
    const change = { type: "state", state: "scheduled", ...(blocked && { blocked }) } as const;
    const text = blocked && JSON.stringify(blocked);
    const last = events.filter(({ type }) => type === "state").at(-1);
    if (last !== undefined) Object.assign(last, change);
    else if (text !== this.#block) this.#emit(change);
    this.#block = text;
    return [...events, ...this.#events.splice(0)];
  }

  #applyEntry(length: number, body: Bytes): void {
    const space = body.indexOf(" ");
    const generation = body.slice(0, space);
    const known = this.#position;
    const isKnown = generation === known.generation;
    if (isKnown && length <= known.length) return;
    if ((isKnown || known.generation === "") && length === known.length + 1) {
      this.#setState("active");
      if (!isKnown) this.#moveTo({ generation, length: 0 });
      this.#addEntry(body.slice(space + 1));
    } else this.isBehind = true;
  }

  /** Claims are not published, but every notice other than `u` comes from a worker that holds the job. */
  #applyNotice(letter: string, body: Bytes): void {
    this.#notices += 1;
    if (letter !== "u") this.#setState("active");
    if (letter === "s") this.#setState(body as WatchedState);
    else if (letter === "t") this.#setSteps(body.split("\0"));
    else this.#setProgress(body);
  }

  /** Whether received chunks stay although the job has no output. A fragment must not pass for the whole output. */
  #keepsChunks(outcome: Outcome | undefined): boolean {
    return outcome !== undefined && (outcome.kind === "absent" || this.#position.isLast === true);
  }

  /** Discards all output if the next entry does not follow the last one. */
  #moveTo(position: Position): void {
    const known = this.#position;
    this.#position = position;
    if (known.length > 0 && position.length === 0) this.#emit({ type: "reset", step: undefined, part: undefined });
  }

  #addEntry(stored: Bytes): void {
    const { kind, part, chunk } = parseOutputEntry(stored);
    this.#position = {
      generation: this.#position.generation,
      length: this.#position.length + 1,
      checksum: checksumOf(stored),
    };
    if (kind === "r") this.#emit({ type: "reset", step: stepOfPart(part), part });
    else if (kind === "x") this.#omit(part);
    else if (kind === "b" || kind === "o") this.#emit({ type: "output", data: chunk, step: stepOfPart(part), part });
  }

  #omit(part: string): void {
    this.#emit({ type: "omitted", what: part === RESULT_PART ? "result" : "output", step: stepOfPart(part), part });
  }

  #setState(state: WatchedState): void {
    if (state !== this.#state) this.#emit({ type: "state", state });
    this.#state = state;
  }

  #setProgress(stored: Bytes): void {
    if (stored !== this.#progress) this.#emit({ type: "progress", progress: decodeProgress(stored) });
    this.#progress = stored;
  }

  /** `pairs` alternates journal fields and step headers. */
  #setSteps(pairs: readonly Bytes[]): void {
    const steps = [];
    for (let at = 0; at + 1 < pairs.length; at += 2) {
      const name = textOf(bytesReply(pairs[at]).slice(2));
      steps.push({ name, entry: parseEntry(name, bytesReply(pairs[at + 1])) });
    }
    steps.sort(({ entry: a }, { entry: b }) => byStart(a, b));
    for (const { name, entry } of steps) {
      const state = entry.lost === true ? "cancelled" : entry.state;
      const version = `${state} ${entry.epoch} ${entry.failed} ${entry.finishedAt}`;
      if (this.#steps.get(name) !== version)
        this.#emit({ type: "step", name: publicName(name), kind: entry.kind, state });
      this.#steps.set(name, version);
    }
  }

  #end(outcome: Outcome): void {
    const { kind } = outcome;
    if (kind !== "absent" && stateOf(outcome) === "completed" && this.#state !== "completed") this.#setState("active");
    if (kind === "too-large") this.#omit(RESULT_PART);
    this.hasEnded = true;
    if (kind === "absent") this.#emit({ type: "gone" });
    else if (kind === "dead") this.#emit({ type: "dead", error: textOf(outcome.error) });
    else this.#emit({ type: "completed", result: kind === "completed" ? outcome.result : undefined });
  }

  #emit(change: JobChange): void {
    this.#events.push({ cursor: formatCursor(this.#position, this.hasEnded), ...change });
  }
}

const UNFINISHED: ReadonlySet<string> = new Set(["pending", "scheduled", "awaiting_children"]);

function stateOf({ kind }: Outcome): WatchedState {
  return kind === "dead" ? "dead" : "completed";
}
