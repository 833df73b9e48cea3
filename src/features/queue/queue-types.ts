/** Types that connect a queue's job names to their data. */

import type { AddedJob, StoredJob } from "../job/job.ts";
import type { JobOptions } from "../job/job-options.ts";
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

/** The job names whose data may be omitted, because their type accepts the default `{}`. */
export type NameWithOptionalData<Payloads> = keyof Payloads &
  string &
  {
    [Name in keyof Payloads]: Record<string, never> extends Payloads[Name] ? Name : never;
  }[keyof Payloads];

/** The result of `add`. Checking `job.name` narrows the data type. */
export type AddedJobOf<Payloads> = {
  [Name in keyof Payloads & string]: AddedJob<Payloads[Name], Name>;
}[keyof Payloads & string];

/** A stored job. Checking `job.name` narrows the data type. */
export type StoredJobOf<Payloads> = {
  [Name in keyof Payloads & string]: StoredJob<Payloads[Name], Name> &
    IfDeclared<Payloads[Name], { readonly returnValue: ResultOf<Payloads[Name]> | undefined }, unknown>;
}[keyof Payloads & string];
