/**
 * Implements `context.step`: validates each call and passes it to the attempt's {@link StepRun}.
 *
 * The run starts with the first step, so a handler that only destructures `step` costs nothing more.
 */

import { assertName } from "../../core/support/option-check.ts";
import type { Step } from "./step.ts";
import { callRequest, runRequest, type StepRequest, sleepRequest, waitRequest } from "./step-request.ts";
import type { StepRun } from "./step-run.ts";

/** Returns the step methods. They do not use `this`, so handlers can destructure them. */
export function handlerSteps(run: () => StepRun): Step {
  const call = (name: string, request: () => StepRequest): Promise<never> => {
    try {
      assertName(name, "step name", { mayBeEmpty: false });
      return run().call(name, request()) as Promise<never>;
    } catch (error) {
      return rejected(error);
    }
  };
  return {
    run: (name, work, options) => call(name, () => runRequest(work, options)),
    sleep: (name, until) => call(name, () => sleepRequest(until)),
    wait: (name, options) => call(name, () => waitRequest(name, options)),
    call: (name, job) => call(name, () => callRequest(job)),
    restart: async (data) => await run().restart(data),
  };
}

async function rejected(error: unknown): Promise<never> {
  throw error;
}
