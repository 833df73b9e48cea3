/**
 * Notifies workers on the `control` channel.
 *
 * A message is `c` plus the ID of a job to stop, `m` plus that of a running job that was sent a message, or `w` plus
 * the ID of a paused or resumed worker. It is only a hint: the state is also stored in the job hash or `workers`. It is
 * published before any write, so a missing channel permission changes nothing.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { controlChannel } from "../../store/keys.ts";

/** Notifies workers of a change to `name`. */
export function notifyWorkers(s: Server, base: Bytes, letter: Bytes, name: Bytes): void {
  s.call("PUBLISH", controlChannel(base), `${letter}${name}`);
}
