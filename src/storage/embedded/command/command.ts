/**
 * Types for embedded commands: a handler and a reply form.
 *
 * Journal replay requires commands to depend only on the keyspace, their arguments and `keyspace.now`.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Argument } from "../../../transition/server.ts";
import type { Keyspace } from "../store/keyspace.ts";
import type { CommandName } from "./command-info.ts";
import type { ReplyForm, ReplyFormOf } from "./reply-form.ts";

/**
 * A reply as Lua sees it: `false` for nil, and strings for doubles and `OK`. Integers above 2^53 are `bigint`;
 * transitions and in-process clients get them rounded, as scripts do.
 */
export type CommandReply = Bytes | number | bigint | false | CommandReply[];

/**
 * Runs the command; the number of arguments has been checked against the command's arity.
 *
 * @throws CommandError before anything was written.
 */
export type CommandHandler = (keyspace: Keyspace, args: readonly Argument[]) => CommandReply;

export interface CommandShape {
  /** The reply's RESP form. */
  readonly reply: ReplyForm | ReplyFormOf;
  readonly run: CommandHandler;
}

export type CommandShapes = Readonly<Partial<Record<CommandName, CommandShape>>>;

export function shape(reply: ReplyForm | ReplyFormOf, run: CommandHandler): CommandShape {
  return { reply, run };
}
