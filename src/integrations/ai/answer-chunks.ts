/**
 * Translates a job's events into the SDK's message chunks.
 *
 * The SDK's `reset-step` takes back everything since the last `start-step`, and nothing before it. So only the first
 * `start-step` of each durable step is passed on, and the chunks that a reset spares are sent again.
 */

import type { WatchEvent } from "../../features/output/watch-event.ts";

export interface AnswerChunk {
  readonly type: string;
  readonly errorText?: string;
}

const failure = (errorText: string): AnswerChunk[] => [{ type: "error", errorText }];

export class AnswerChunks {
  /** The chunks since the last `start-step`. The limit on a job's output bounds them. */
  #recent: { readonly part: string; readonly data: AnswerChunk }[] = [];
  /** The parts with chunks before it. */
  readonly #sealed = new Set<string>();
  #hasStarted = false;
  /** The parts that lack a chunk. Their rest is held back, because a retry may still replace them. */
  readonly #broken = new Set<string>();

  of(event: WatchEvent<AnswerChunk>): AnswerChunk[] {
    if (event.type === "output") return this.#broken.has(event.part) ? [] : this.#add(event.part, event.data);
    if (event.type === "reset") return this.#reset(event.part);
    if (event.type === "dead") return failure(event.error);
    if (event.type === "gone") return failure("The answer was cancelled or has expired");
    if (event.type === "omitted" && event.what === "output") this.#broken.add(event.part);
    if (event.type !== "completed") return [];
    return this.#broken.size > 0 ? failure("A part of the answer could not be stored") : [{ type: "finish" }];
  }

  #add(part: string, data: AnswerChunk): AnswerChunk[] {
    if (data.type !== "start-step") {
      this.#recent.push({ part, data });
      return [data];
    }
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
    if (part === undefined) this.#broken.clear();
    else this.#broken.delete(part);
    this.#recent = this.#recent.filter((chunk) => part !== undefined && chunk.part !== part);
    return [{ type: "reset-step" }, ...this.#recent.map(({ data }) => data)];
  }
}
