/**
 * The browser's replacement for node-diagnostics.ts, selected by `browser` in `package.json`. A browser has no
 * diagnostics channels, so nothing is published.
 */

function publishNothing(): void {}

export {
  publishNothing as publishConnectionState,
  publishNothing as publishDrain,
  publishNothing as publishFlow,
  publishNothing as publishQueueAction,
  publishNothing as publishWorkerEvents,
};

/** Returns the promise of the added jobs unchanged. */
export function publishAdded<Added>(_queue: string, added: Promise<Added>): Promise<Added> {
  return added;
}

/** A browser has no connections to servers. */
export function countConnectionsDown(): number {
  return 0;
}
