/** A lagging copy of an embedded store. A failover puts it in the store's place, while the workers keep running. */

import type { ServerAdapter } from "../../../src/storage/embedded/server-adapter.ts";

/** The copy is kept in the same store, under keys that no queue uses. */
const PREFIX = "replica ";

export function replicate(store: ServerAdapter): void {
  store.step(() => {
    const { primary, copies } = keysOf(store);
    for (const key of copies) store.run("DEL", [key]);
    for (const key of primary) store.run("COPY", [key, PREFIX + key]);
  });
}

export function failOver(store: ServerAdapter): void {
  store.step(() => {
    const { primary, copies } = keysOf(store);
    for (const key of primary) store.run("DEL", [key]);
    for (const key of copies) store.run("COPY", [key, key.slice(PREFIX.length)]);
  });
}

function keysOf(store: ServerAdapter): { primary: string[]; copies: string[] } {
  const keys = store.run("KEYS", ["*"]) as string[];
  return {
    primary: keys.filter((key) => !key.startsWith(PREFIX)),
    copies: keys.filter((key) => key.startsWith(PREFIX)),
  };
}
