/**
 * Encodes and decodes the values of steps.
 *
 * A codec may depend on an outside system, so a call that fails or stalls is tried again. Ending the run instead would
 * repeat a function that has returned.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { beforeTimeout } from "../../../core/support/timeout-after.ts";
import { within } from "../../../core/support/with-deadline.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { withCodecRetries } from "../../payload/codec-retries.ts";
import type { StepHost } from "../host/step-host.ts";
import type { StepEntry } from "../journal/step-entry.ts";

/** How often one value may stall its codec for the job's whole timeout. */
const STALLS_MAX = 2;

/** Dependencies of {@link StepValues}. */
export interface StepValuesSource {
  readonly host: StepHost;
  readonly clock: Clock;
  /** The job's timeout, which limits each call; 0 for none. */
  readonly timeoutMs: number;
  /** Keeps the job from timing out for this long. */
  readonly allow: (ms: number) => void;
}

/** The codec of one run. */
export class StepValues {
  readonly #source: StepValuesSource;

  constructor(source: StepValuesSource) {
    this.#source = source;
  }

  encode(value: unknown): Promise<Bytes> {
    return this.#convert(() => this.#source.host.encode(value));
  }

  /** Returns a step's result or message data, or `undefined` if it has none. */
  async decode({ result, child }: StepEntry): Promise<unknown> {
    if (result === undefined) return undefined;
    return await this.#convert(() => this.#source.host.decode(result, child?.queueName));
  }

  #convert<Value>(call: () => Promise<Value>): Promise<Value> {
    const { clock, timeoutMs, allow } = this.#source;
    if (timeoutMs === 0) return withCodecRetries(clock, call);
    const bounded = async (): Promise<Value> => {
      for (let stalls = 0; stalls < STALLS_MAX; stalls++) {
        const value = call();
        // The job's own timer is extended only for a call that is slow.
        if (await within(clock, value, Math.floor(timeoutMs / 2))) return await value;
        allow(timeoutMs);
        if (await beforeTimeout(clock, value, Math.ceil(timeoutMs / 2))) return await value;
      }
      const message = `The codec did not reply within the job's timeout of ${timeoutMs} ms`;
      throw new EchoMQError("job_timeout", message, { details: { timeoutMs } });
    };
    return withCodecRetries(clock, bounded, { onDelay: allow });
  }
}
