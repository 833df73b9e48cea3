/** Serves the step calls of one sandbox with the {@link StepHost} of each run. */

import type { AttemptFailure } from "../../features/retry/attempt-failure.ts";
import type { StepHost } from "../../features/steps/hosting.ts";
import type { HostedRun } from "../../features/worker/handler/hosted-run.ts";
import type { Call } from "./messages.ts";
import { type PackedError, unpackError } from "./packed-error.ts";

/** How many ended runs can still resume their job. A suspended handler may outlast its run in the sandbox. */
const RESUMABLE_MAX = 1000;

export class SandboxSteps {
  #current: { readonly run: number; readonly host: StepHost } | undefined;
  readonly #resumers = new Map<number, StepHost["resume"]>();

  /** Makes a call, or returns `undefined` if its run has ended. `hosted` is that run while it lasts. */
  serve(
    { run, method, args }: Pick<Call, "run" | "method" | "args">,
    hosted: HostedRun | undefined,
  ): Promise<unknown> | undefined {
    if (method === "resume") return this.#resumers.get(run)?.(args[0] as number, args[1] === true);
    if (hosted === undefined) return undefined;
    const host = this.#hostOf(run, hosted);
    if (method === "backoffMs") return host.backoffMs(args[0] as number, unpackError(args[1] as PackedError));
    if (method === "noteFailure") {
      const failure = args[0] as AttemptFailure;
      return Promise.resolve(
        host.reports.noteFailure({ ...failure, error: unpackError(failure.error as PackedError) }),
      );
    }
    const part = [host.reports, host.children].find((each) => method in each) ?? host;
    return Promise.resolve(Reflect.apply(Reflect.get(part, method) as () => unknown, part, args));
  }

  #hostOf(run: number, hosted: HostedRun): StepHost {
    if (this.#current?.run !== run) {
      this.#current = { run, host: hosted.stepHost() };
      this.#resumers.set(run, this.#current.host.resume);
      const [oldest = run] = this.#resumers.keys();
      if (this.#resumers.size > RESUMABLE_MAX) this.#resumers.delete(oldest);
    }
    return this.#current.host;
  }
}
