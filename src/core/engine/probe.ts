/** The port through which `checkFaults` sees and disturbs the user's code. No production engine has it. */

import type { Ports } from "./ports.ts";

/** A call of a handler, or of the function of a step or an undo. */
export interface ProbedCall {
  /** The job's ID. */
  readonly id: string;
  /** The name of the job or the step. */
  readonly name: string;
  /** `built-in` is a step whose function is the library's, such as `step.add`. */
  readonly kind: "job" | "workflow" | "run" | "undo" | "built-in";
  /** For a batch handler, the jobs after the first. */
  readonly others?: readonly { readonly id: string; readonly name: string }[];
}

/** What all clients of a checked world get. Workers get more: see `worker-probe.ts`. */
export interface Probe {
  /** Calls a function of the user. Only a worker's connection has it. */
  readonly around?: (call: ProbedCall, action: () => unknown) => unknown;
  /** How much longer the caller waits for a result, so that a test outlasts the injected delays. */
  extraWaitMs(): number;
  /** Ends the check, because it cannot see the handler of this kind of consumer. */
  refuse(consumer: string): never;
}

/** Returns the probe, or `undefined` outside `checkFaults`. */
export function probeOf<Kind extends Probe = Probe>(ports: Ports): Kind | undefined {
  return (ports as { readonly probe?: Kind }).probe;
}
