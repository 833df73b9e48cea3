/** Types that connect a queue's job names to their data. */

import type { AddedJob, StoredJob } from "../job/job.ts";
import type { JobOptions } from "../job/job-options.ts";
import type { StoredProgress } from "../job/progress-types.ts";
import type { IfDeclared, ResultOf } from "../job/result-types.ts";
import type { PayloadMap } from "./queue-options.ts";

/** One item of `Queue.addBulk`. */
export type BulkItem<Payloads extends PayloadMap<Payloads>> = {
  readonly [Name in keyof Payloads & string]: {
    readonly name: Name;
    readonly data: Payloads[Name];
    readonly opts?: JobOptions;
  };
}[keyof Payloads & string];

/**
 * The arguments of `add` after the name. With overloads instead, the compiler would blame the name for wrong data. The
 * forms are looked up by a key, because code that is generic in its job map could not pass a conditional type.
 */
export type AddArguments<Payloads, Name extends keyof Payloads> = {
  required: [data: Payloads[Name], options?: JobOptions | undefined];
  optional: [data?: Payloads[Name] | undefined, options?: JobOptions | undefined];
}[[Name] extends [NameWithOptionalData<Payloads>] ? "optional" : "required"];

/** The job names whose data may be omitted, because their type accepts the default `{}`, or they have none. */
type NameWithOptionalData<Payloads> = keyof Payloads &
  string &
  {
    [Name in keyof Payloads]: Record<string, never> extends Payloads[Name]
      ? Name
      : [Payloads[Name]] extends [undefined]
        ? Name
        : never;
  }[keyof Payloads];

/** The result of `add`. Checking `job.name` narrows the data type. */
export type AddedJobOf<Payloads> = {
  [Name in keyof Payloads & string]: AddedJob<Payloads[Name], Name>;
}[keyof Payloads & string];

/** A stored job. Checking `job.name` narrows the data type. */
export type StoredJobOf<Payloads> = {
  [Name in keyof Payloads & string]: StoredJob<Payloads[Name], Name> &
    IfDeclared<Payloads[Name], { readonly returnValue: ResultOf<Payloads[Name]> | undefined }, unknown> &
    StoredProgress<Payloads[Name]>;
}[keyof Payloads & string];
