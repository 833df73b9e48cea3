/**
 * Lets EchoMQ's own sockets connect under fake timers. Jest's also replace `process.nextTick`, which the library
 * waits for before it opens a socket and before it emits a status event.
 */

import type { LibraryClient } from "../client-types.ts";

type Method = (...args: unknown[]) => unknown;

/** Whether fake timers have replaced `process.nextTick`. */
export function areTicksFaked(): boolean {
  return "clock" in process.nextTick;
}

/** Makes a client schedule those two steps with `soon` while timers are faked. */
export function bypassFakeTicks(client: LibraryClient, soon: (action: () => void) => void): void {
  const methods = client as unknown as Record<string, Method | undefined>;
  for (const name of ["connect", "setStatus"]) {
    const method = methods[name];
    if (method === undefined) continue;
    methods[name] = (...args) => {
      const { nextTick } = process;
      if (!areTicksFaked()) return method.apply(client, args);
      process.nextTick = (action: Method, ...rest: unknown[]) => soon(() => action(...rest));
      try {
        return method.apply(client, args);
      } finally {
        process.nextTick = nextTick;
      }
    };
  }
}
