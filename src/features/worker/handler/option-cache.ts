/** Remembers the last job's parsed options, because `defaultJobOptions` give most jobs of a queue the same ones. */

import { NAME_DEFAULT } from "../../../protocol/shared-values.ts";
import { RetentionPolicy } from "../../command/retention-policy.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { type JobOverrides, readOverrides } from "../../job/stored-options.ts";
import type { WorkerSettings } from "../settings/worker-settings.ts";

/** A raw `opts` field and its parsed values for one worker. */
interface ParsedOptions {
  readonly opts: string;
  /** The worker's defaults for the job's name. */
  readonly defaults: JobOverrides | undefined;
  readonly overrides: JobOverrides;
  readonly retention: RetentionPolicy | undefined;
}

/** The one-entry cache of a worker. */
export class OptionCache {
  #last: ParsedOptions = { opts: "", defaults: undefined, overrides: {}, retention: undefined };
  readonly #onInvalid: (error: unknown) => void;

  /** @param onInvalid receives the error of each option that is ignored. */
  constructor(onInvalid: (error: unknown) => void) {
    this.#onInvalid = onInvalid;
  }

  /** `settings` must be the same in every call. */
  read(
    { opts, name }: Pick<TurnJob, "opts" | "name">,
    settings: Pick<WorkerSettings, "keepCompleted" | "keepDead" | "jobOptions">,
  ): ParsedOptions {
    const defaults = settings.jobOptions?.get(name || NAME_DEFAULT);
    if (opts !== this.#last.opts || defaults !== this.#last.defaults) {
      const overrides = { ...defaults, ...readOverrides(opts, this.#onInvalid) };
      this.#last = { opts, defaults, overrides, retention: retentionFor(overrides, settings) };
    }
    return this.#last;
  }
}

/** The job's retention overrides, merged with the worker's defaults. */
function retentionFor(
  { keepCompleted, keepDead, keepResultMs }: JobOverrides,
  worker: Pick<WorkerSettings, "keepCompleted" | "keepDead">,
): RetentionPolicy | undefined {
  if (keepCompleted === undefined && keepDead === undefined && keepResultMs === undefined) return undefined;
  const completed = keepCompleted ?? worker.keepCompleted;
  return new RetentionPolicy({ completed, dead: keepDead ?? worker.keepDead, resultMs: keepResultMs });
}
