/** Errors with the messages and numeric codes that BullMQ and its applications test for. */

import { isOutage } from "../../core/engine/connection-errors.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";

export interface Subject {
  readonly command: string;
  readonly jobId?: string | undefined;
  readonly parentKey?: string | undefined;
  readonly state?: string;
}

/** `verdict` is the failed condition of a batch step. */
export function jobError(
  verdict: string,
  { command, jobId, parentKey, state = "active" }: Subject,
): Error & { code: number } {
  const known: Record<string, [number, string]> = {
    gone: [-1, `Missing key for job ${jobId}. ${command}`],
    unlocked: [-2, `Missing lock for job ${jobId}. ${command}`],
    state: [-3, `Job ${jobId} is not in the ${state} state. ${command}`],
    children: [-4, `Job ${jobId} has pending dependencies. ${command}`],
    no_parent: [-5, `Missing key for parent job ${parentKey}. ${command}`],
    stolen: [-6, `Lock mismatch for job ${jobId}. Cmd ${command} from ${state}`],
    other_parent: [-7, `The parent job ${parentKey} cannot be replaced. ${command}`],
    scheduler: [-8, `Job ${jobId} belongs to a job scheduler and cannot be removed directly. ${command}`],
    failed_child: [-9, `Cannot complete job ${jobId} because it has at least one failed child. ${command}`],
    slot_taken: [-10, `Cannot create job scheduler iteration - job ID already exists. ${command}`],
    slots_taken: [
      -11,
      `Cannot create job scheduler iteration - current and next time slots already have jobs. ${command}`,
    ],
  };
  const [code, message] = known[verdict] ?? [0, `${command} failed for job ${jobId}: ${verdict}`];
  // BullMQ does not retry a job after an error of this name.
  const name = verdict === "failed_child" ? { name: "UnrecoverableError" } : {};
  return Object.assign(new Error(message), { code }, name);
}

/** BullMQ recognises an outage by this exact message, and then retries the call instead of failing the job. */
export const CONNECTION_CLOSED = "Connection is closed.";

export function connectionClosed(cause?: EchoMQError): EchoMQError {
  return new EchoMQError(cause?.code ?? "closed", CONNECTION_CLOSED, { cause });
}

export function translateError(error: unknown): unknown {
  return isEchoMQError(error) && (isOutage(error) || error.code === "closed") ? connectionClosed(error) : error;
}
