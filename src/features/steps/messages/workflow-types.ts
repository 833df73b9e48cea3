/**
 * Declares a workflow's types in the map of job names to data. Like a result type, they travel inside the data type;
 * see result-types.ts.
 */

import type { ResultTag, Tagged, TagValue, Untagged } from "../../job/result-types.ts";
import type { Storable } from "../../payload/storable.ts";

declare const WORKFLOW: unique symbol;

/** Exists only in types: no job has this property. */
export interface WorkflowTag<Types> {
  readonly [WORKFLOW]?: TagValue<{ readonly types: Types }>;
}

/**
 * A job's data type together with the types of its steps. The job's handler gets a {@link WorkflowStep}, and
 * `queue.send` accepts only declared messages. Every member of `Types` is optional:
 *
 * - `result`: what the handler returns, as in {@link WithResult}.
 * - `messages`: a map of message names to data, for `step.wait` and `queue.send`.
 * - `replies`: a map of message names to their replies, for `step.reply` and `queue.ask`.
 * - `queues`: a map of queue names to job maps, for `step.call`.
 * - `codecKeeps`: the types that your codec preserves and JSON does not, such as `Date`.
 *
 * @example
 * interface Orders {
 *   order: Workflow<{ id: string }, { result: string; messages: { approve: { by: string } } }>;
 * }
 */
export type Workflow<Data, Types extends WorkflowTypes<Types> = object> = "result" extends keyof Types
  ? Tagged<Data, WorkflowTag<Types> & ResultTag<Member<Types, "result">>>
  : Tagged<Data, WorkflowTag<Types>>;

/** Rejects unknown members, and results, messages and replies that cannot be stored. */
type WorkflowTypes<Types> = {
  [Key in keyof Types]: Key extends "result" | "messages" | "replies"
    ? Storable<Types[Key], Member<Types, "codecKeeps">>
    : Key extends "queues" | "codecKeeps"
      ? unknown
      : "Workflow takes result, messages, replies, queues and codecKeeps";
};

/** A member of each type in a union that has it. */
type Member<Types, Key> = Types extends unknown ? Types[Key & keyof Types] : never;

/** The declarations of a union of data types, or `never`. `any` and symbol index signatures only seem to have a tag. */
type TypesOf<Data> = Data extends unknown
  ? symbol extends keyof Data
    ? never
    : typeof WORKFLOW extends keyof Data
      ? Member<Data[typeof WORKFLOW], "types">
      : never
  : never;

/**
 * `Yes` if any of the data types is a {@link Workflow}, and otherwise `No`. While `Data` is a type parameter, the
 * compiler selects by its constraint, so generic code gets `No`.
 */
export type IfWorkflow<Data, Yes, No> =
  | { declared: Yes; none: never }[Declares<Data & Untagged>]
  | { none: No }[[TypesOf<Data>] extends [never] ? "none" : never];

type Declares<Data> = Data extends unknown ? ([TypesOf<Data>] extends [never] ? "none" : "declared") : never;

/** The messages of all the workflows among the data types, as one map. */
export type MessagesOf<Data> = Merged<MapsOf<Data, "messages">>;

/** The names of the messages that a job map declares. */
export type MessageName<Payloads> = keyof MessagesOf<Payloads[keyof Payloads]> & string;

/**
 * The data of one of those. For a union of names, it must fit each.
 *
 * A generic argument, such as `await request.json()`, takes its type from the parameter. In a union of argument lists,
 * that would be the union of all messages, which fits no single name.
 */
export type MessageData<Payloads, Name extends MessageName<Payloads>> = (
  Name extends unknown
    ? (data: MessagesOf<Payloads[keyof Payloads]>[Name]) => void
    : never
) extends (data: infer Data) => void
  ? Data
  : never;

/** Their replies, by the name of the message. */
export type RepliesOf<Data> = Merged<MapsOf<Data, "replies">>;

/** The queues that the workflows among the data types may call, as one map. */
export type QueuesOf<Data> = Intersected<MapsOf<Data, "queues">>;

/** What the workflows' codec preserves beyond JSON. */
export type KeptBy<Data> = Member<TypesOf<Data>, "codecKeeps">;

/** Without any declared map, the only valid name is a hint, which the compiler's error then shows. */
type MapsOf<Data, Key extends string> = [Member<TypesOf<Data>, Key>] extends [never]
  ? Record<`(the workflow declares no ${Key})`, never>
  : Member<TypesOf<Data>, Key>;

type Merged<Maps> = { [Name in Maps extends unknown ? keyof Maps : never]: DataOf<Maps, Name> };

/** {@link Member} would intersect a name such as `approve-${string}` with every other such name, and mix their data. */
type DataOf<Maps, Name> = Maps extends unknown ? (Name extends keyof Maps ? Maps[Name] : never) : never;

type Intersected<Union> = (Union extends unknown ? (each: Union) => void : never) extends (all: infer All) => void
  ? All
  : never;
