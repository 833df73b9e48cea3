/**
 * Declares a job's result type in the map of job names to data. It travels inside the data type, so every class that
 * knows a job's data also knows its result without a further type parameter.
 *
 * Code that is generic in its map cannot resolve conditional types, and must keep compiling: see `RequiredOf`.
 */

declare const RESULT: unique symbol;
declare const UNTAGGED: unique symbol;

/** Gives a type parameter a constraint that has no tag. */
export interface Untagged {
  readonly [UNTAGGED]?: never;
}

/** A tag's contents. With `object`, tags fit each other, so that a job can pass its data on to another. */
export type TagValue<Contents> = Contents | object;

/** Exists only in types: no job has this property. */
export interface ResultTag<Result> {
  readonly [RESULT]?: TagValue<{ readonly result: Result }>;
}

/**
 * A job's data type together with the type of its result.
 *
 * @example
 * interface Images {
 *   resize: WithResult<{ path: string }, { width: number }>;
 * }
 */
export type WithResult<Data, Result> = Tagged<Data, ResultTag<Result>>;

/** A type that accepts the same values as `Data`, and has the tag. */
export type Tagged<Data, Tag> = unknown extends Data
  ? NonNullable<unknown> | null | undefined | Tag
  : (NonNullable<Data> & Tag) | Nullish<Data, Tag>;

/** `undefined` and `null` cannot have a tag, so they get one beside them if they are all there is. */
type Nullish<Data, Tag> = [NonNullable<Data>] extends [never] ? Data | Tag : Extract<Data, null | undefined>;

/** The tag's contents, or `never`. `any` and symbol index signatures only seem to have a tag. */
type Declared<Data> = Data extends unknown
  ? symbol extends keyof Data
    ? never
    : typeof RESULT extends keyof Data
      ? Extract<Data[typeof RESULT], { readonly result: unknown }>
      : never
  : never;

/** `Yes` if the data type declares a result, and otherwise `No`. */
export type IfDeclared<Data, Yes, No> = [Declared<Data>] extends [never] ? No : Yes;

/** The result type that {@link WithResult} declares for this data type, or else `unknown`. */
export type ResultOf<Data> = IfDeclared<
  Data,
  Declared<Data> extends { result: infer Result } ? Result : never,
  unknown
>;

/** The result of any job in a map, because an ID has no type. It is `unknown` unless they all declare one. */
export type AnyResultOf<Payloads> = { [Name in keyof Payloads]-?: ResultOf<Payloads[Name]> }[keyof Payloads];

/** The job names that declare a result. */
export type NameWithResult<Payloads> = keyof Payloads &
  string &
  { [Name in keyof Payloads]: IfDeclared<Payloads[Name], Name, never> }[keyof Payloads];

/** What a handler of these job names must return. */
export type RequiredResult<Payloads, Name extends keyof Payloads = keyof Payloads> = {
  [Each in Name]: RequiredOf<Payloads[Each]>;
}[Name];

/**
 * {@link ResultOf}, in a form that accepts any value while `Data` is a type parameter. TypeScript then looks up the
 * member that the index's constraint selects. Intersecting gives the index a constraint, which selects `unknown`, but
 * it also turns `null` and `undefined` into `never`.
 */
type RequiredOf<Data> =
  | { declared: ResultOf<Data>; none: unknown }[Declares<Data & Untagged>]
  | ([Data] extends [null | undefined] ? unknown : never);

type Declares<Data> = Data extends unknown ? IfDeclared<Data, "declared", "none"> : never;

/** `Yes` if any job in a map of queues declares a result. `No` otherwise, and while the map is a type parameter. */
export type IfAnyDeclared<Queues, Yes, No> = { declared: Yes; none: No }[AnyDeclares<Queues & Untagged>];

type AnyDeclares<Queues> = Queues extends unknown
  ? IfDeclared<ValueOf<Queues[keyof Queues & string]>, "declared", "none">
  : never;

type ValueOf<Payloads> = Payloads extends unknown ? Payloads[keyof Payloads] : never;
