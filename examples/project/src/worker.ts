/** The worker process. On SIGTERM it finishes its running jobs. */

import { type AttemptFailure, closeOnSignal, Worker } from "echomq";
import billingHandlers from "./handlers/billing.ts";
import mailHandlers from "./handlers/mail.ts";
import { billing, mail } from "./queues.ts";
import { errorTracker } from "./services.ts";

// Unlike middleware, this event also sees a step that fails and is retried.
function report(job: { id: string; name: string }, { error }: AttemptFailure): void {
  errorTracker.capture(error, { id: job.id, name: job.name });
}

closeOnSignal([
  new Worker(mail, mailHandlers, { concurrency: 20 }).on("attempt-failed", report),
  new Worker(billing, billingHandlers, { concurrency: 20 }).on("attempt-failed", report),
]);
