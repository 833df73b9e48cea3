/** The job and context inside a sandbox: the ordinary classes, with their server calls forwarded to the worker. */

import { readOverrides } from "../../../features/job/stored-options.ts";
import { Attempt } from "../../../features/worker/attempt.ts";
import type { Children } from "../../../features/worker/handler/children.ts";
import { JobContext } from "../../../features/worker/handler/context.ts";
import { WorkerJob } from "../../../features/worker/handler/worker-job.ts";
import type { WorkerCommands } from "../../../features/worker/worker-commands.ts";
import type { Call, Run } from "../messages.ts";

/** Calls a method in the worker. */
export type Forward = (call: Omit<Call, "emq" | "call">) => Promise<unknown>;

/** The worker's own job already retries during outages. */
const once = <Reply>(_attempt: unknown, call: () => Promise<Reply>) => call();
const calls = { bestEffort: once, retrying: once };

/** Builds a handler's arguments. */
export function remoteJob({ run, claimed, data }: Run, forward: Forward): { job: WorkerJob; context: JobContext } {
  // Each command takes the job's ID, then the arguments of the job method with the same name.
  const verbs = new Proxy({} as WorkerCommands, {
    get:
      (_verbs, method: string) =>
      (_id: string, ...args: unknown[]) =>
        forward({ run, target: "job", method, args }),
  });
  const attempt = new Attempt({ ...claimed, payload: new Uint8Array(0) }, 0, 0);
  const job = new WorkerJob({ verbs, calls }, attempt, data, claimed.opts === "" ? {} : readOverrides(claimed.opts));
  return { job, context: new JobContext(job, attempt, () => remoteChildren(run, forward)) };
}

function remoteChildren(run: number, forward: Forward): Children {
  const remote =
    (method: keyof Children) =>
    (...args: unknown[]) =>
      forward({ run, target: "children", method, args }) as Promise<never>;
  return {
    results: remote("results"),
    failures: remote("failures"),
    pending: remote("pending"),
    add: remote("add"),
    wait: remote("wait"),
    run: remote("run"),
  };
}
