/** Uses the installed package together with a second copy, `echomq-copy`. */

import { createRequire } from "node:module";
import * as first from "echomq";
import * as second from "echomq-copy";
import { createServer } from "echomq-copy/server";
import { print, runEverywhere, runJob } from "./run-job.cjs";

const server = await createServer({ engine: first.connect("memory:served").engine, port: 0 });
print({
  isSeparate: first.Queue !== second.Queue,
  isRequireSame: first.Queue === createRequire(import.meta.url)("echomq").Queue,
  jobs: await runEverywhere({ Queue: first.Queue, Worker: second.Worker }),
  served: await runJob(first, { connection: server.url }),
  errors: [
    new first.EchoMQError("closed", "") instanceof second.EchoMQError,
    new first.UnrecoverableError() instanceof second.UnrecoverableError,
    first.snooze(1) instanceof second.DelayedError,
    first.snooze(1) instanceof second.RateLimitError,
  ],
});
await server.close();
