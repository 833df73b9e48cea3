/** The jobs of the suite `history`: a billing service with a lane and a tag for each tenant, and random `jobId`s. */

import { randomBytes } from "node:crypto";
import { defineQueue, type Queue, typed, UnrecoverableError, Worker } from "../../dist/index.js";

interface Bill {
  readonly tenant: string;
  readonly customer: string;
  readonly cents: number;
  readonly isDeclined: boolean;
}

/** A large workflow. Its first run dies after the last step. */
export interface Report {
  readonly steps: number;
  readonly stepBytes: number;
}

export const TENANTS = 1000;

/** The mix of jobs repeats after this many. One of them has the rare name. */
export const MIX_JOBS = 5000;

/** Nothing expires, so seeded rows can be used again on any later day. */
export const billing = defineQueue("billing", {
  jobs: { receipt: { data: typed<Bill>() }, audit: { data: typed<Bill>() } },
  workflows: { invoice: { data: typed<Bill>() }, report: { data: typed<Report>() } },
  history: { age: "forever" },
});

type Inputs = (typeof billing)["~types"]["inputs"];
export type Billing = Queue<Inputs>;

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

const BULK_JOBS = 500;

/** The reports that have died in this process. */
const deadReports = new Set<string>();

const handlers = billing.handlers({
  async receipt({ data }) {
    if (data.isDeclined) throw Object.assign(new Error("card declined"), { stack: "Error: card declined" });
    return { sent: true };
  },
  audit: async () => ({ findings: 0 }),
  async invoice({ data }, { step }) {
    const total = await step.run("price", () => data.cents);
    await step.run("charge", () => ({ charge: `ch_${data.customer}`, total }));
    return await step.run("send", () => ({ sent: true }));
  },
  async report({ id, data: { steps, stepBytes } }, { step }) {
    // It cannot be compressed, and is not only ASCII.
    const page = () => `${randomBytes(stepBytes * 0.75).toString("base64")}’s`;
    for (let at = 0; at < steps; at++) await step.run(`page ${at}`, page);
    if (deadReports.delete(id)) return;
    deadReports.add(id);
    throw new UnrecoverableError("no printer");
  },
});

/** Starts a worker that does not archive, so that the snapshots wait. */
export function startWorker(connection: string) {
  return new Worker(billing, handlers, { connection, history: false, concurrency: 100, logger: SILENT });
}

/** Of 100 jobs, 10 are workflows of three steps, 3 die and 1 is cancelled. The moduli are prime to the tenants. */
function jobOf(at: number, jobId: string) {
  const [tenant, kind] = [`t${at % TENANTS}`, at % 101];
  const name = at % MIX_JOBS === 0 ? "audit" : kind >= 91 ? "invoice" : "receipt";
  const data = { tenant, customer: `c${at}`, cents: 100 + (at % 9900), isDeclined: kind >= 2 && kind < 5 };
  const opts = {
    jobId,
    lane: tenant,
    tags: [`tenant:${tenant}`],
    attempts: 1,
    ...(kind === 1 && { delay: 3_600_000 }),
  };
  return { name, data, opts } as const;
}

/** Ends `count` jobs, and leaves their snapshots on the server. */
export async function endJobs(
  { queue, connection }: { readonly queue: Billing; readonly connection: string },
  count: number,
  jobIdOf: (at: number) => string,
): Promise<void> {
  const jobs = Array.from({ length: count }, (_, at) => jobOf(at, jobIdOf(at)));
  const ended = Promise.withResolvers<void>();
  let left = jobs.filter(({ opts }) => !("delay" in opts)).length;
  const onEnd = () => --left === 0 && ended.resolve();
  await using worker = startWorker(connection);
  worker.on("completed", onEnd).on("failed", onEnd).on("error", ended.reject);
  for (let from = 0; from < count; from += BULK_JOBS) {
    const bulk = jobs.slice(from, from + BULK_JOBS);
    await queue.addBulk(bulk);
    await Promise.all(bulk.filter(({ opts }) => "delay" in opts).map(({ opts }) => queue.cancel(opts.jobId)));
  }
  await ended.promise;
}
