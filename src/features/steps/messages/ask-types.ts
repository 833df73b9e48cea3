/** The types of `queue.ask`. A job map with workflows allows only the messages for which they declare a reply. */

import type { AbortOptions } from "../../../core/support/abort.ts";
import type { DurationInput, DurationWithUnit } from "../../../core/support/duration.ts";
import type { SendOptions, TypedJobToAdd } from "./send-message.ts";
import type { IfWorkflow, MessagesOf, RepliesOf } from "./workflow-types.ts";

/** Options of `ask`. `Job` is what `add` accepts. */
export interface AskOptions<Job = never> extends Pick<SendOptions<Job>, "add">, AbortOptions {
  /** Identifies the message. Asking the same job again with this key sends nothing, and gets the same reply. */
  readonly key?: string | undefined;
  /** How long the key and its reply are kept after the first ask. Default: `timeout` plus an hour. */
  readonly keyTtl?: DurationWithUnit | undefined;
  /** How long to wait for the reply: up to 24 days, default one minute. A timeout does not withdraw the message. */
  readonly timeout?: DurationInput | undefined;
  /**
   * For a message that only reads, such as a status request. It starts no successor if the job ends first, and throws
   * `full` once the mailbox is a quarter full, which leaves room for other messages. Not with `add`. Default `false`.
   */
  readonly readOnly?: boolean | undefined;
}

type DataIn<Payloads> = Payloads[keyof Payloads];

type Declared<Map, Name> = Map[Name & keyof Map];

/** The names of the messages that can be asked. */
export type AskName<Payloads> = IfWorkflow<DataIn<Payloads>, keyof RepliesOf<DataIn<Payloads>>, string> & string;

/** The arguments of `ask` after the name. The data may be omitted if its type allows `undefined`. */
export type AskArguments<Payloads, Name> = IfWorkflow<
  DataIn<Payloads>,
  DataAndOptions<Declared<MessagesOf<DataIn<Payloads>>, Name>, AskOptions<TypedJobToAdd<Payloads>>>,
  DataAndOptions<unknown, AskOptions<TypedJobToAdd<Payloads>>>
>;

type DataAndOptions<Data, Options> = undefined extends Data
  ? [data?: Data, options?: Options]
  : [data: Data, options?: Options];

/** The declared reply to a message or, without any workflow, `Reply`. */
export type ReplyTo<Payloads, Name, Reply> = IfWorkflow<
  DataIn<Payloads>,
  Declared<RepliesOf<DataIn<Payloads>>, Name>,
  Reply
>;
