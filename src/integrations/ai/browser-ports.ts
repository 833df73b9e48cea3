/** The network and the clock of a client that follows a job over HTTP. */

import type { Clock } from "../../core/engine/ports.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";

export interface BrowserPorts {
  readonly clock: Clock;
  readonly request: (url: string, init: { headers: Record<string, string>; signal: AbortSignal }) => Promise<Response>;
}

export function browserPorts(): BrowserPorts {
  return { clock: nodePorts().clock, request: (url, init) => fetch(url, init) };
}
