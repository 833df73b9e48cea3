/**
 * Server commands that take no key.
 */

import { READ_CHECK, WRITE_CHECK } from "../../../core/engine/rejection.ts";
import { type Bytes, bytesOf } from "../../../protocol/bytes.ts";
import type { Argument } from "../../../transition/server.ts";
import { CommandError } from "../store/command-error.ts";
import type { Keyspace } from "../store/keyspace.ts";
import { bytesAt, integerAt, rejectExtra } from "./argument.ts";
import { type CommandReply, type CommandShapes, shape } from "./command.ts";
import { BULKS, type ReplyForm } from "./reply-form.ts";
import { checkTimeout } from "./stream-arguments.ts";

const MS_A_SECOND = 1000;

/** Publishes a message and returns the recipient count. */
export type Publish = (channel: Bytes, payload: Bytes) => number;

/** What a folder knows of its disk. */
export interface DiskHealth {
  readonly hasLastWriteFailed: boolean;
  findReadProblem(): string | undefined;
}

export function serverCommands(publish: Publish, disk: () => DiskHealth | undefined): CommandShapes {
  return {
    PING: shape(pingReply, (_, args) => ping(args, disk())),
    ECHO: shape("bulk", (_, args) => bytesAt(args, 0)),
    TIME: shape(BULKS, time),
    WAIT: shape("integer", wait),
    PUBLISH: shape("integer", (_, args: readonly Argument[]) => publish(bytesAt(args, 0), bytesAt(args, 1))),
  };
}

function pingReply(args: readonly Argument[]): ReplyForm {
  return args.length === 0 ? "status" : "bulk";
}

function ping(args: readonly Argument[], disk: DiskHealth | undefined): CommandReply {
  rejectExtra(args, 1, "ping");
  if (args[0] === WRITE_CHECK && disk?.hasLastWriteFailed === true)
    throw new CommandError("MISCONF The last write to disk failed");
  if (args[0] === WRITE_CHECK || args[0] === READ_CHECK) return bytesOf(disk?.findReadProblem() ?? args[0]);
  return args.length === 0 ? "PONG" : bytesAt(args, 0);
}

/** There are no replicas, so `WAIT` returns immediately. */
function wait(keyspace: Keyspace, args: readonly Argument[]): CommandReply {
  integerAt(args, 0);
  checkTimeout(keyspace, args, 1);
  return 0;
}

/** Seconds and microseconds, at the clock port's millisecond resolution. */
function time(keyspace: Keyspace): CommandReply {
  const seconds = Math.floor(keyspace.now / MS_A_SECOND);
  return [String(seconds), String((keyspace.now - seconds * MS_A_SECOND) * MS_A_SECOND)];
}
