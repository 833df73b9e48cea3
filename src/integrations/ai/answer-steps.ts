/**
 * Keeps what a page shows in a form that a retry can take back.
 *
 * The SDK's `reset-step` removes everything since the last `start-step`, and nothing before it. So a page gets only the
 * first `start-step` of a durable step while that step can still run again. Once it cannot, {@link AnswerSteps.commit}
 * resets the page and sends the chunks again with every `start-step`. Chunks that a reset spares are sent again too.
 *
 * A model call that has no `finish-step` when the next one starts has failed, and its fallback replaces it.
 */

import { type AnswerChunk, errorChunk } from "./stored-chunk.ts";

/** One model call, and the part of the output that it writes. */
interface ModelCall {
  readonly part: string;
}

interface Entry {
  readonly part: string;
  readonly call: ModelCall | undefined;
  data: AnswerChunk;
  /** For a tool call: whether the page's `onToolCall` has had it. */
  isAnnounced?: boolean;
}

const RESET: AnswerChunk = { type: "reset-step" };

/** Whether a chunk is the outcome of an earlier tool call. It changes that call's part, and adds none. */
export function isToolOutcome({ type }: AnswerChunk): boolean {
  return type.startsWith("tool-output-") || type === "tool-approval-response";
}

export class AnswerSteps {
  /** The chunks since the last `start-step` that the page has. The limit on a job's output bounds them. */
  #recent: Entry[] = [];
  /** The parts with chunks before it. */
  readonly #sealed = new Set<string>();
  /** The call of that `start-step`. It is `vacant` once the call is taken back, and then serves the next call. */
  #opener: ModelCall | "vacant" | undefined;
  /**
   * The JSON of what the first model call's part wrote before the call, such as sources. It stays on the page, because
   * a reset before the first `start-step` would also remove the last step of a message that this answer continues.
   */
  #preamble: string[] = [];
  /** The chunks of the preamble that a retry is expected to write again. */
  #repeats = new Set<string>();
  #unfinished: ModelCall | undefined;
  /** The parts that lack a chunk. Their rest is held back, because a retry may still replace them. */
  readonly #broken = new Set<string>();
  /** The parts whose call was replaced by that of another part. */
  readonly #replaced = new Set<string>();

  get isBroken(): boolean {
    return this.#broken.size > 0;
  }

  /** The parts that {@link commit} would make final, or none if it has nothing to do or a model call is under way. */
  get uncommitted(): string[] {
    if (this.#unfinished !== undefined) return [];
    return this.#recent.slice(0, this.#lastHiddenStart() + 1).map(({ part }) => part);
  }

  markBroken(part: string): void {
    this.#broken.add(part);
  }

  accepts(part: string): boolean {
    return !this.#broken.has(part);
  }

  add(part: string, data: AnswerChunk): AnswerChunk[] {
    if (this.#replaced.has(part)) return [errorChunk("Two model calls wrote the answer at once. Stream one at a time")];
    if (data.type === "start-step") return [...this.#replaceUnfinished(part), ...this.#start(part, data)];
    if (this.#repeats.size > 0 && this.#repeats.delete(JSON.stringify(data))) return [];
    const call = this.#unfinished?.part === part ? this.#unfinished : undefined;
    if (call !== undefined && data.type === "finish-step") this.#unfinished = undefined;
    const entry = { part, data, call };
    const last = this.#recent.at(-1);
    // A page renders once per chunk, so text is sent again in one piece.
    if (last?.part === part && continuesText(last.data, data))
      last.data = { ...last.data, delta: `${last.data.delta}${data.delta}` };
    else this.#recent.push(entry);
    return this.#chunksOf(entry);
  }

  /** Takes back the chunks of a part, or of all parts. */
  reset(part: string | undefined): AnswerChunk[] {
    if (part === undefined ? this.#sealed.size > 0 : this.#sealed.has(part)) {
      return [errorChunk("An earlier step of the answer ran again, and its text cannot be taken back")];
    }
    for (const parts of [this.#broken, this.#replaced]) {
      if (part === undefined) parts.clear();
      else parts.delete(part);
    }
    this.#repeats = new Set(this.#preamble);
    return this.#takeBack((owner) => part === undefined || owner.part === part);
  }

  /** Gives the page the `start-step` chunks that were held back. What comes before them can no longer be taken back. */
  commit(): AnswerChunk[] {
    const at = this.#lastHiddenStart();
    if (at < 0) return [];
    const entries = this.#recent;
    this.#opener = entries[at]?.call;
    this.#recent = entries.slice(at + 1);
    for (const { part } of entries.slice(0, at)) this.#sealed.add(part);
    const chunksOf = (entry: Entry) =>
      entry.data.type === "start-step" ? [entry.data] : this.#chunksOf(entry, entries);
    return [RESET, ...entries.flatMap(chunksOf)];
  }

  #replaceUnfinished(part: string): AnswerChunk[] {
    const failed = this.#unfinished;
    if (failed === undefined) return [];
    if (failed.part !== part) this.#replaced.add(failed.part);
    this.#broken.delete(failed.part);
    return this.#takeBack((_, call) => call === failed);
  }

  #start(part: string, data: AnswerChunk): AnswerChunk[] {
    const call = { part };
    this.#unfinished = call;
    this.#repeats.clear();
    if (this.#opener === "vacant") {
      this.#opener = call;
      return [];
    }
    const own = this.#recent.filter((entry) => entry.part === part);
    if (this.#opener === undefined && !own.some((entry) => /^(?:text|reasoning)-/.test(entry.data.type))) {
      this.#preamble = own.map((entry) => JSON.stringify(entry.data));
      this.#recent = this.#recent.filter((entry) => entry.part !== part);
    } else if (own.length > 0) {
      this.#recent.push({ part, data, call });
      return [];
    }
    const committed = this.commit();
    for (const entry of this.#recent.splice(0)) this.#sealed.add(entry.part);
    this.#opener = call;
    return [...committed, data];
  }

  #takeBack(isLost: (owner: { readonly part: string }, call: ModelCall | undefined) => boolean): AnswerChunk[] {
    const [opener, unfinished] = [this.#opener, this.#unfinished];
    if (typeof opener === "object" && isLost(opener, opener)) this.#opener = "vacant";
    if (unfinished !== undefined && isLost(unfinished, unfinished)) this.#unfinished = undefined;
    // Without a `start-step`, a reset would remove the tool call that an approved tool's outcome belongs to.
    const hasAddedParts = this.#recent.some(({ data }) => !isToolOutcome(data));
    const count = this.#recent.length;
    this.#recent = this.#recent.filter((entry) => !isLost(entry, entry.call));
    if (opener === undefined && !hasAddedParts) return [];
    // A step can fail before it shows anything. Sending the previous step again would run the page's tools twice.
    if (this.#opener === opener && this.#recent.length === count) return [];
    return [RESET, ...this.#recent.flatMap((entry) => this.#chunksOf(entry))];
  }

  /**
   * Returns what to send for an entry. The SDK calls the page's `onToolCall` for each `tool-input-available`, and the
   * tool must not run twice. So a call that `commit` will send again is first shown as input that is still streaming.
   * A call that was announced and has its outcome comes back as `tool-input-error`, which that outcome overwrites.
   */
  #chunksOf(entry: Entry, entries = this.#recent): AnswerChunk[] {
    const { data } = entry;
    if (data.type === "start-step") return [];
    if (data.type !== "tool-input-available" || data.providerExecuted === true) return [data];
    const { toolCallId, input } = data;
    const start = { ...data, type: "tool-input-start" };
    if (entry.isAnnounced === true) {
      const hasOutcome = entries.some((other) => other.data.toolCallId === toolCallId && isToolOutcome(other.data));
      return hasOutcome ? [start, { ...data, type: "tool-input-error" }] : [data];
    }
    if (this.#lastHiddenStart() >= 0) {
      return [start, { type: "tool-input-delta", toolCallId, inputTextDelta: JSON.stringify(input) ?? "" }];
    }
    entry.isAnnounced = true;
    return [data];
  }

  #lastHiddenStart(): number {
    return this.#recent.findLastIndex(({ data }) => data.type === "start-step");
  }
}

function continuesText(last: AnswerChunk, next: AnswerChunk): boolean {
  const isDelta = next.type === "text-delta" || next.type === "reasoning-delta";
  return isDelta && last.type === next.type && last.id === next.id && next.providerMetadata === undefined;
}
