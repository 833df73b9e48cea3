/**
 * The browser's replacement for the sandbox host, selected by `browser` in `package.json`. It is separate from
 * absent-engines.ts, which bundlers load on demand.
 */

import { EchoMQError } from "../../protocol/errors.ts";

/** Replaces the sandbox host, which is created with `new`. */
export function SandboxHost(): never {
  throw new EchoMQError("unsupported", "Sandboxes need Node.js. In a browser, pass the handler as a function.");
}
