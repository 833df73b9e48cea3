/** A dashboard of the queue `mail` in memory, and a page to open it in. */

import { connect, type Handler, Queue, Worker, type WorkerOptions } from "echomq";
import { createDashboard } from "echomq/dashboard";
import type { Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { controls, serve, stagesOf } from "./site.ts";

const SILENT = { debug() {}, info() {}, warn() {}, error() {} };

export const eventually = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 30_000 });

export async function openMailSite(page: Page) {
  const lease = connect(`memory:${crypto.randomUUID()}`);
  const connection = lease.engine;
  const queue = new Queue("mail", { connection, logger: SILENT });
  const dashboard = createDashboard({
    connection,
    queues: ["mail"],
    authorize: () => ({ user: "ada" }),
    onAction() {},
  });
  const workers: Worker[] = [];
  onTestFinished(async () => {
    await Promise.all([dashboard, queue, ...workers].map((each) => each.close()));
    await lease.release();
  });
  const url = await serve(dashboard.node);
  const modal = page.getByRole("dialog");
  const work = (handler: Handler, options: WorkerOptions = {}) => {
    const worker = new Worker("mail", handler, {
      connection,
      logger: SILENT,
      concurrency: 50,
      attempts: 1,
      ...options,
    });
    workers.push(worker);
    return worker;
  };
  return {
    ...controls(page),
    page,
    modal,
    queue,
    engine: connection,
    work,
    stage: stagesOf(page),
    field: (name: string) => modal.locator(`[name=${name}]`),
    open: (view: string, params = {}) =>
      page.goto(`${url}/#/${view}?${new URLSearchParams({ queue: "mail", ...params }).toString()}`),
  };
}
