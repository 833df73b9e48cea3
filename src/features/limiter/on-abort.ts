/** Watches an abort signal. */

export { onAbort } from "../../core/support/abort.ts";
