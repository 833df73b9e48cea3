/** Translates a job's events into the chunks of one message of the SDK, from its `start` to its `finish`. */

import { parseCursor } from "../../features/output/watch-cursor.ts";
import type { WatchEvent } from "../../features/output/watch-event.ts";
import { AnswerSteps, isToolOutcome } from "./answer-steps.ts";
import { type AnswerChunk, errorChunk, PieceJoiner } from "./stored-chunk.ts";

export class AnswerChunks {
  readonly #steps = new AnswerSteps();
  readonly #pieces = new PieceJoiner();
  /** The metadata that waits for `start`, which is sent with the first content. `undefined` from then on. */
  #early: AnswerChunk[] | undefined = [];
  #messageId: string | undefined;
  #finishReason: string | undefined;
  #hasOutput = false;
  /** The step of each part that has one, and the steps that have completed. */
  readonly #stepOfPart = new Map<string, string | undefined>();
  readonly #completed = new Set<string | undefined>();

  of(event: WatchEvent<AnswerChunk>): AnswerChunk[] {
    switch (event.type) {
      case "output":
        return this.#output(event);
      case "reset":
        if (event.part === undefined) this.#hasOutput = false;
        return this.#steps.reset(event.part);
      case "omitted":
        if (event.what === "output") this.#steps.markBroken(event.part);
        return [];
      case "step":
        if (event.state === "completed") this.#completed.add(event.name);
        else this.#completed.delete(event.name);
        return [];
      case "completed":
        return [...this.commit(), ...this.#finish()];
      case "dead":
        return [...this.commit(), event.cancelled === true ? { type: "abort" } : errorChunk(event.error)];
      case "gone":
        return [...this.commit(), errorChunk("The answer was cancelled or has expired")];
      case "state":
      case "progress":
        break;
    }
    return [];
  }

  /** Whether chunks are held back for steps that have completed. The output of those steps may still be on its way. */
  get canCommit(): boolean {
    const parts = this.#steps.uncommitted;
    return parts.length > 0 && parts.every((part) => this.#completed.has(this.#stepOfPart.get(part)));
  }

  /** Returns the chunks that were held back in case of a retry. */
  commit(): AnswerChunk[] {
    return this.#steps.commit();
  }

  #output({ part, step, cursor, data: stored }: WatchEvent<AnswerChunk> & { type: "output" }): AnswerChunk[] {
    const data = this.#steps.accepts(part) ? this.#pieces.add(stored) : undefined;
    if (data === undefined) return [];
    this.#hasOutput = true;
    this.#stepOfPart.set(part, step);
    if (data.type === "message-metadata") return this.#metadata(data, cursor);
    // It is no part of the message, so a reset neither removes nor repeats it.
    if (data.transient === true) return [data];
    return [...this.#start(data), ...(data.type === "start" ? [data] : this.#steps.add(part, data))];
  }

  /** The SDK keeps metadata through a reset. A message keeps its first ID, because a new one would duplicate it. */
  #metadata({ type, messageMetadata, messageId, needsId, finishReason }: AnswerChunk, cursor: string): AnswerChunk[] {
    // The generation is random, and identifies this job's output to every reader.
    this.#messageId ??= messageId ?? (needsId === true ? `answer-${parseCursor(cursor).generation}` : undefined);
    this.#finishReason = finishReason ?? this.#finishReason;
    const chunks = messageMetadata === undefined || messageMetadata === null ? [] : [{ type, messageMetadata }];
    if (this.#early === undefined) return chunks;
    this.#early.push(...chunks);
    return [];
  }

  /**
   * Returns the chunks that go before the first content. An answer that begins with a tool's outcome continues the
   * message in which the user approved that tool. It gets no `start`, which would rename or empty that message.
   */
  #start(first?: AnswerChunk): AnswerChunk[] {
    const early = this.#early;
    this.#early = undefined;
    if (early === undefined) return [];
    if (first !== undefined && (first.type === "start" || isToolOutcome(first))) return early;
    return [{ type: "start", ...(this.#messageId === undefined ? {} : { messageId: this.#messageId }) }, ...early];
  }

  #finish(): AnswerChunk[] {
    if (this.#steps.isBroken) return [errorChunk("A part of the answer could not be stored")];
    if (!this.#hasOutput) return [errorChunk("The answer has expired, or its job wrote no output")];
    const finishReason = this.#finishReason;
    return [...this.#start(), { type: "finish", ...(finishReason === undefined ? {} : { finishReason }) }];
  }
}
