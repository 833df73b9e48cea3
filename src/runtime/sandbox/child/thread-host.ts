/**
 * The main script of a process that holds one sandbox thread, for runtimes that cannot kill a thread. The handler still
 * runs in a thread, because a program that is its own handler module tells its two roles apart by `isMainThread`.
 *
 * Its arguments are the parent's ID and, optionally, the heap limit in MiB.
 */

import { Worker as Thread } from "node:worker_threads";
import { loggedHeadline } from "../../../core/support/logged-error.ts";
import { followParent } from "./follow-parent.ts";

const heapLimitMb = process.argv[3];
const thread = new Thread(new URL("./main.js", import.meta.url), {
  resourceLimits: heapLimitMb === undefined ? {} : { maxOldGenerationSizeMb: Number(heapLimitMb) },
});
let lastSend = Promise.resolve();

followParent();
process.on("message", (message) => thread.postMessage(message, []));
thread.on("message", (message) => {
  // A failed write means that the parent is gone, and "disconnect" follows.
  lastSend = new Promise((resolve) => void process.send?.(message, undefined, undefined, () => resolve()));
});
thread.on("error", (error) => process.stderr.write(`echomq: the sandbox failed: ${loggedHeadline(error)}\n`));
thread.on("exit", (code) => void lastSend.then(() => process.exit(code)));
