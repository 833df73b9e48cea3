/** Refuses requests while the queue server is down. */

import type { Engine } from "../../../core/engine/engine.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";

/** @throws EchoMQError `disconnected`. The engine would buffer the call, and apply a change after the user gave up. */
export function assertReachable(engine: Engine): void {
  if (engine.state === "down")
    throw new EchoMQError("disconnected", `The queue server is unreachable: ${causeText(engine.whyDown)}`);
}
