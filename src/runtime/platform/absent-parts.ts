/**
 * Browser replacements for the parts of the engine and the worker that need Node.js, selected by `browser` in
 * `package.json`. They are separate from absent-engines.ts, which bundlers load on demand.
 */

import { EchoMQError } from "../../protocol/errors.ts";

/** Replaces the journal, which stores the keyspace in a folder. */
export function openStore(): never {
  throw new EchoMQError("unsupported", "A browser has no folders: use memory:, and persist important data elsewhere");
}

/** Replaces the sandbox host, which is created with `new`. */
export function SandboxHost(): never {
  throw new EchoMQError("unsupported", "Sandboxes need Node.js. In a browser, pass the handler as a function.");
}

function backendCommand(): never {
  throw new EchoMQError("unsupported", "The BullMQ backend needs Node.js. In a browser, use EchoMQ's own classes.");
}

// The commands with which the BullMQ backend adds, changes and processes jobs.
export { backendCommand as cycle, backendCommand as edit, backendCommand as put };

function serverPart(): never {
  throw new EchoMQError("unsupported", "The server needs Node.js.");
}

// The classes behind the RESP server's blocking commands and `WATCH`.
export { serverPart as KeyWaits, serverPart as Watches };
