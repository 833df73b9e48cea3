/** A worker or an archiver of the shop, in a process that the test kills. It prints a line when ready, and per job. */

import * as api from "echomq";
import { SILENT } from "../../support/silent-logger.ts";
import { type Clients, definitionOf, type QueueName, startWorker } from "./shop.ts";

const [role, queue, options] = process.argv.slice(2) as ["worker" | "archiver", QueueName, string];
const clients = JSON.parse(options) as Clients;
const say = () => void process.stdout.write("\n");

const client =
  role === "worker"
    ? startWorker(api as never, queue, clients, say)
    : new api.Archiver(definitionOf(api as never, queue), { ...clients, logger: SILENT } as never);
// It ends with the test, even if that is killed.
process.stdin.on("end", () => process.exit()).resume();
await client.waitUntilReady();
say();
