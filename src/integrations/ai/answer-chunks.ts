/**
 * Translates a job's events into the SDK's message chunks.
 *
 * The SDK's `reset-step` takes back everything since the last `start-step`, and nothing before it. So only the first
 * `start-step` of each durable step is passed on, and the chunks that a reset spares are sent again.
 *
 * A model call that has no `finish-step` when the next one starts has failed, and its fallback replaces it.
 */

import type { WatchEvent } from "../../features/output/watch-event.ts";

export interface AnswerChunk {
  readonly type: string;
  readonly errorText?: string;
}

/** One model call, and the part of the output that it writes. */
interface ModelCall {
  readonly part: string;
}

const failure = (errorText: string): AnswerChunk[] => [{ type: "error", errorText }];

export class AnswerChunks {
  /** The chunks since the last `start-step`. The limit on a job's output bounds them. */
  #recent: { readonly part: string; readonly data: AnswerChunk; readonly call: ModelCall | undefined }[] = [];
  /** The parts with chunks before it. */
  readonly #sealed = new Set<string>();
  #hasStarted = false;
  /** The parts that lack a chunk. Their rest is held back, because a retry may still replace them. */
  readonly #broken = new Set<string>();
  #unfinished: ModelCall | undefined;
  /** The parts whose call was replaced by that of another part. */
  readonly #replaced = new Set<string>();

  of(event: WatchEvent<AnswerChunk>): AnswerChunk[] {
    if (event.type === "output") return this.#broken.has(event.part) ? [] : this.#add(event.part, event.data);
    if (event.type === "reset") return this.#reset(event.part);
    if (event.type === "dead") return failure(event.error);
    if (event.type === "gone") return failure("The answer was cancelled or has expired");
    if (event.type === "omitted" && event.what === "output") this.#broken.add(event.part);
    if (event.type !== "completed") return [];
    if (this.#broken.size > 0) return failure("A part of the answer could not be stored");
    const isEmpty = this.#recent.length === 0 && this.#sealed.size === 0;
    return isEmpty ? failure("The answer has expired, or its job wrote no output") : [{ type: "finish" }];
  }

  #add(part: string, data: AnswerChunk): AnswerChunk[] {
    if (this.#replaced.has(part)) return failure("Two model calls wrote the answer at once. Stream one at a time");
    if (data.type === "start-step") return [...this.#replaceUnfinished(part), ...this.#start(part, data)];
    // The SDK keeps metadata through a reset.
    if (data.type === "message-metadata") return [data];
    const call = this.#unfinished?.part === part ? this.#unfinished : undefined;
    if (call !== undefined && data.type === "finish-step") this.#unfinished = undefined;
    this.#recent.push({ part, data, call });
    return [data];
  }

  #replaceUnfinished(part: string): AnswerChunk[] {
    const failed = this.#unfinished;
    if (failed === undefined) return [];
    if (failed.part !== part) this.#replaced.add(failed.part);
    this.#broken.delete(failed.part);
    this.#recent = this.#recent.filter(({ call }) => call !== failed);
    return this.#resend();
  }

  #start(part: string, data: AnswerChunk): AnswerChunk[] {
    this.#unfinished = { part };
    const isRetry = this.#hasStarted && this.#recent.length === 0;
    if (isRetry || this.#recent.some((chunk) => chunk.part === part)) return [];
    for (const chunk of this.#recent.splice(0)) this.#sealed.add(chunk.part);
    this.#hasStarted = true;
    return [data];
  }

  #reset(part: string | undefined): AnswerChunk[] {
    if (part === undefined ? this.#sealed.size > 0 : this.#sealed.has(part)) {
      return failure("An earlier step of the answer ran again, and its text cannot be taken back");
    }
    for (const parts of [this.#broken, this.#replaced]) {
      if (part === undefined) parts.clear();
      else parts.delete(part);
    }
    if (part === undefined || part === this.#unfinished?.part) this.#unfinished = undefined;
    this.#recent = this.#recent.filter((chunk) => part !== undefined && chunk.part !== part);
    return this.#resend();
  }

  #resend(): AnswerChunk[] {
    return [{ type: "reset-step" }, ...this.#recent.map(({ data }) => data)];
  }
}
