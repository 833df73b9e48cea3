/**
 * The `EMQ.<COMMAND> <numkeys> <key>… <arg>…` commands of the native module, plus `EMQ.FENCE`.
 *
 * The engine validates everything after `numkeys`, in the order given in docs/protocol/calls.md.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { REVISION } from "../../protocol/revision.generated.ts";
import { VERBS, type Verb, type VerbShape } from "../../protocol/verbs.generated.ts";
import { CommandError } from "../../storage/embedded/store/command-error.ts";
import { bulk, OK, transitionFrame } from "./frames.ts";
import type { ServedRows } from "./served-command.ts";
import type { Session } from "./session.ts";

export const transitionCommands: ServedRows = {
  "EMQ.FENCE": ["-1 readonly,fast 0 0 0 read,fast", fence],
  "EMQ.REVISION": ["1 readonly,fast 0 0 0 read,fast", () => bulk(REVISION)],
  ...Object.fromEntries(
    (Object.entries(VERBS) as [Verb, VerbShape][]).map(([command, shape]) => [
      `EMQ.${command}`,
      [`-1 ${shape.access === "read" ? "readonly" : "write"},movablekeys 0 0 0 slow`, handlerOf(command)],
    ]),
  ),
};

function handlerOf(command: Verb) {
  return (session: Session, words: readonly Bytes[]): Bytes => {
    const [count, ...rest] = words;
    if (count === undefined) throw new CommandError(`ERR wrong number of arguments for 'EMQ.${command}' command`);
    const keys = keyCount(count, rest.length);
    if (keys === undefined) throw new CommandError(`ERR EMQ.${command} takes ${VERBS[command].keys.length} keys`);
    return transitionFrame(session.hub.adapter.act(command, rest.slice(0, keys), rest.slice(keys)), session.resp);
  };
}

/** Parses `numkeys`; `undefined` if it is invalid or exceeds `most`. */
function keyCount(text: Bytes, most: number): number | undefined {
  if (!/^(?:0|[1-9][0-9]{0,8})$/.test(text)) return undefined;
  const count = Number(text);
  return count <= most ? count : undefined;
}

/** Checks the client's protocol version. */
function fence({ hub }: Session, words: readonly Bytes[]): Bytes {
  const [count, version] = words;
  if (words.length !== 2 || version === undefined) {
    throw new CommandError("ERR wrong number of arguments for 'EMQ.FENCE' command");
  }
  if (count !== "0") throw new CommandError("ERR EMQ.FENCE takes 0 keys");
  const rejection = hub.adapter.versionRejection();
  if (rejection !== undefined) throw rejection;
  const own = hub.adapter.wireVersion;
  if (version === own) return OK;
  throw new CommandError(`EMQFENCE wire version is ${version}, this server speaks ${own}`);
}
