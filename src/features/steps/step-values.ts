/**
 * Encodes and decodes the values of steps. A codec may depend on an outside system, so its failures are retried.
 */

import type { Clock } from "../../core/engine/ports.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { withCodecRetries } from "../payload/codec-retries.ts";
import type { StepEntry } from "./journal.ts";
import type { StepHost } from "./step-host.ts";

/** The codec of one run. */
export class StepValues {
  readonly #host: StepHost;
  readonly #clock: Clock;

  constructor(host: StepHost, clock: Clock) {
    this.#host = host;
    this.#clock = clock;
  }

  encode(value: unknown): Promise<Bytes> {
    return withCodecRetries(this.#clock, () => this.#host.encode(value));
  }

  /** Returns a step's result or message data, or `undefined` if it has none. */
  async decode({ result, child }: StepEntry): Promise<unknown> {
    if (result === undefined) return undefined;
    return await withCodecRetries(this.#clock, () => this.#host.decode(result, child?.queueName));
  }
}
