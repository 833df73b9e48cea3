/** The worker process. On SIGTERM it finishes its running jobs. */

import { closeOnSignal, Worker } from "echomq";
import { reportBlocks, reportDeaths } from "./error-reports.ts";
import billingHandlers from "./handlers/billing.ts";
import mailHandlers from "./handlers/mail.ts";
import { logger } from "./log.ts";
import { billing, mail } from "./queues.ts";
import { telemetry } from "./tracing.ts";

const options = { concurrency: 20, logger, telemetry };

closeOnSignal([
  new Worker(mail, mailHandlers, options).on("dead", reportDeaths(mail.name)),
  new Worker(billing, billingHandlers, options)
    .on("dead", reportDeaths(billing.name))
    .on("blocked", reportBlocks(billing.name)),
]);
