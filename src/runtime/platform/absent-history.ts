/** The browser's replacement for the history databases, selected by `browser` in `package.json`. */

import { EchoMQError } from "../../protocol/errors.ts";

/** Replaces the opening of an archiver's history. */
export function archiverHistory(): never {
  throw new EchoMQError("unsupported", "History needs Node.js. In a browser, leave it out of the definition.");
}

/** Replaces the opening of a reader's history. */
export function openHistory(option: unknown): undefined {
  if (option) archiverHistory();
}

/** Replaces the opening of a worker's history. */
export function workerHistory(option: unknown, client: { definition?: { history: unknown } }): undefined {
  openHistory(option ?? client.definition?.history);
}
