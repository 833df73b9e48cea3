/** Kills a sandbox process whose parent has died. It has its own thread, because a handler may block the main one. */

import { workerData } from "node:worker_threads";
import { killGroup } from "./kill-group.ts";

const CHECK_EVERY_MS = 200;

const neverNotified = new Int32Array(new SharedArrayBuffer(4));

// An orphan gets a new parent. On Windows it does not, but there Node.js ends children with their parent.
while (process.ppid === workerData) Atomics.wait(neverNotified, 0, 0, CHECK_EVERY_MS);
killGroup();
