/**
 * Types for commands that the server implements itself: metadata plus a handler.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { type CommandInfo, commandInfo } from "../../storage/embedded/command/command-info.ts";
import type { Session } from "./session.ts";

/**
 * Runs a command whose arity is already checked. Returns the reply frame, or `undefined` if the session blocks until
 * `Session.replyToWait`.
 *
 * @throws CommandError with the error reply.
 */
export type ServedRun = (session: Session, args: readonly Bytes[]) => Bytes | undefined;

export interface ServedCommand {
  /** Uppercase; a subcommand as `CONTAINER|SUBCOMMAND`. */
  readonly name: string;
  readonly info: CommandInfo;
  readonly run: ServedRun;
}

/** Commands by name: a metadata line as in `command-info.ts`, and the handler. */
export type ServedRows = Readonly<Record<string, readonly [info: string, run: ServedRun]>>;

export function served(rows: ServedRows): ServedCommand[] {
  return Object.entries(rows).map(([name, [info, run]]) => ({ name, info: commandInfo(info), run }));
}
