/** The network and the clock of a client that follows a job over HTTP. */

import type { Clock } from "../../core/engine/ports.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";

export interface RequestOptions {
  readonly headers: Readonly<Record<string, string>>;
  readonly credentials?: "omit" | "same-origin" | "include" | undefined;
  readonly signal: AbortSignal;
}

export interface BrowserPorts {
  readonly clock: Clock;
  readonly request: (url: string, options: RequestOptions) => Promise<Response>;
  /** Whether CORS can be why a request failed: this is a browser, it is online, and the URL has another origin. */
  readonly mayBeBlocked: (url: string) => boolean;
}

export function browserPorts(): BrowserPorts {
  const { location, navigator } = globalThis as {
    location?: { readonly href: string; readonly origin: string };
    navigator?: { readonly onLine?: boolean };
  };
  return {
    clock: nodePorts().clock,
    request: (url, { credentials, ...init }) => fetch(url, credentials === undefined ? init : { ...init, credentials }),
    mayBeBlocked: (url) =>
      navigator?.onLine === true && location !== undefined && new URL(url, location.href).origin !== location.origin,
  };
}
