/**
 * The application that the ledger runs. How a job ends depends only on its data, so its endings are known in advance,
 * however often a crash makes it run.
 */

import { existsSync } from "node:fs";
import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";

export interface Data {
  /** Unique in a run. */
  readonly label: string;
  /** The job fails until this file exists. */
  readonly repair?: string;
  readonly month?: number;
}

export interface Clients {
  readonly connection: Api.QueueOptions["connection"];
  readonly history: Api.ArchiverOptions["history"];
}

/** Node.js workers run and archive `orders`. Python workers run `models`, which has an archiver of its own. */
export const QUEUES = ["orders", "models"] as const;

export type QueueName = (typeof QUEUES)[number];

export const MONTHS = 3;

/** Short, so that a killed worker's jobs soon run again. A lease that a slow machine loses changes no ending. */
export const LEASE_MS = 3000;

export function definitionOf(api: typeof Api, queue: QueueName): Api.QueueDefinition {
  const workflows = { invoice: {}, subscription: {}, parcel: {}, refund: {} };
  return api.defineQueue(queue, { jobs: { mail: {}, bounce: {} }, workflows, history: { age: "400d" } }) as never;
}

/** `onStart` is called as each handler starts. */
export function startWorker(api: typeof Api, queue: QueueName, clients: Clients, onStart = () => {}): Api.Worker {
  const fail = (label: string): never => {
    throw new api.UnrecoverableError(`${label} has failed`);
  };
  const isBroken = ({ repair }: Data) => repair !== undefined && !existsSync(repair);
  const handlers: Record<string, (data: Data, step: Api.Step) => unknown> = {
    mail: (data) => (isBroken(data) ? fail(data.label) : { sent: data.label }),
    bounce: ({ label }) => fail(label),
    async invoice(data, step) {
      const charge = await step.run("charge", () => (isBroken(data) ? "first charge" : "second charge"));
      await step.run("post", () => (isBroken(data) ? fail(data.label) : "posted"));
      return charge;
    },
    async subscription({ label, month = 1 }, step) {
      await step.run("bill", () => month);
      return month < MONTHS ? await step.restart({ label, month: month + 1 }) : "ended";
    },
    parcel: ({ label }, step) =>
      step.call("notify", { queueName: queue, name: "mail", data: { label: `${label}/mail` } }),
    async refund({ label }, step) {
      await step.run("charge", () => "charged", { undo: () => {} });
      fail(label);
    },
  };
  const handler: Api.Handler = (job, { step }) => {
    onStart();
    return handlers[job.name]!(job.data as Data, step);
  };
  const timing = { lease: LEASE_MS, heartbeatInterval: 250, crashLimit: 100 };
  const options = { ...clients, ...timing, concurrency: 20, logger: SILENT };
  return new api.Worker(definitionOf(api, queue) as never, handler, options as never).on("error", () => {});
}

/** The handlers of `models`, as a program for `startProgram`. It prints a line for each job. */
export const PYTHON_WORKER = `
async def mail(job):
    say("start")
    return {"sent": job.data["label"]}
async def bounce(job):
    say("start")
    raise UnrecoverableError(job.data["label"] + " has failed")
Worker("models", {"mail": mail, "bounce": bounce}, os.environ["ECHOMQ_URL"], concurrency=20, lease=${LEASE_MS / 1000}).run()
`;
