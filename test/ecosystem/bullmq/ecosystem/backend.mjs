/** Selects the backend named on the command line, and exports the test server's address. */

import assert from "node:assert";
import { setDefaultBackendFactory } from "bullmq";
import { createBackend } from "echomq/bullmq";

const [backend, url] = process.argv.slice(2);
assert(url, "Usage: node PROGRAM redis|valkey|memory URL");
if (backend !== "redis") setDefaultBackendFactory(createBackend(backend === "memory" ? { connection: "memory:" } : {}));

export const connection = { host: "127.0.0.1", port: Number(new URL(url).port) };
