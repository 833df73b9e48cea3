/** Lets `checkFaults` wrap the function of a step or an undo. */

import type { Ports } from "../../../core/engine/ports.ts";
import { type ProbedCall, probeOf } from "../../../core/engine/probe.ts";
import type { RunRequest } from "../contract/step-request.ts";

/** Returns the request's function, wrapped by the probe if there is one. */
export function probedWork(ports: Ports, step: Omit<ProbedCall, "kind">, request: RunRequest): RunRequest["work"] {
  const around = probeOf(ports)?.around;
  if (around === undefined) return request.work;
  const isBuiltIn = request.kind === "run" && (request.target ?? request.replyTo ?? request.isHook) !== undefined;
  return (context) => around({ ...step, kind: isBuiltIn ? "built-in" : request.kind }, () => request.work(context));
}
