/** One order on virtual time, whose code a test can replace between its runs. */

import type { Context, DurationInput, Handler, JobOptions, Step } from "../../../../../src/index.ts";
import { timedWorld } from "../../../../support/worlds/test-world.ts";
import { asVersionZero, effectLog } from "../step-functions.ts";

/** What an order's code is written with. */
export interface Tools {
  readonly step: Step;
  readonly context: Context;
  /** Returns a function that adds a name to `done`. */
  readonly effect: (name: string) => () => void;
  /** Runs the step `charge`, whose undo adds `refund` to `done`. */
  readonly charge: () => Promise<void>;
  /** Awaits something other than a step. */
  readonly pause: (ms: number) => Promise<void>;
}

export type Code = (tools: Tools) => unknown;

export const awaitPayment = ({ step, charge }: Tools) => charge().then(() => step.wait("paid"));

export const versioned =
  (code: Code, version = 1): Code =>
  (tools) =>
    tools.step.version(version).then(() => code(tools));

/** Adds an order, and runs it for 10 ms. */
export async function startOrder(first: Code, options: JobOptions = {}) {
  const { done, effect } = effectLog();
  let code = first;
  const pause = (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve));
  const handler: Handler = (_job, context) => {
    const { step } = context;
    return code({
      step,
      context,
      effect,
      pause,
      charge: () => step.run("charge", () => {}, { undo: effect("refund") }),
    });
  };
  const { world, queue, worker, started } = timedWorld(0, handler);
  const errors: Error[] = [];
  worker.on("failed", (_job, error) => errors.push(error));
  const { id } = await started({ backoff: "1s", ...options });
  return {
    world,
    queue,
    worker,
    id,
    done,
    /** The errors of the worker's `failed` events. */
    errors,
    deploy(next: Code) {
      code = next;
    },
    asVersionZero: () => asVersionZero(world, id),
    cancel: () => queue.cancel(id, "withdrawn"),
    /** Ends the job without running its code, and then has it replayed for its undos. */
    async collectUndos() {
      await queue.cancel(id, "withdrawn", { force: true });
      await queue.retry(id, { cleanUp: true });
    },
    /** Lets time pass, and returns the job as stored. */
    async after(time: DurationInput) {
      await world.clock.advance(time);
      return (await queue.getJob(id))!;
    },
  };
}
