/** Declares the type of a job's progress. Like a result type, it travels inside the data type; see result-types.ts. */

import type { TagValue } from "./result-types.ts";

declare const PROGRESS: unique symbol;

/** Exists only in types: no job has this property. */
export interface ProgressTag<Progress> {
  readonly [PROGRESS]?: TagValue<{ readonly progress: Progress }>;
}

/** The tag's contents, or `never`. `any` and symbol index signatures only seem to have a tag. */
type Declared<Data> = Data extends unknown
  ? symbol extends keyof Data
    ? never
    : typeof PROGRESS extends keyof Data
      ? Extract<Data[typeof PROGRESS], { readonly progress: unknown }>
      : never
  : never;

/** The member `progress` of a stored job whose data type declares it, and otherwise nothing. */
export type StoredProgress<Data> = [Declared<Data>] extends [never]
  ? unknown
  : { readonly progress: (Declared<Data> extends { progress: infer Progress } ? Progress : never) | undefined };
