/** Calls a dashboard's API as its page does. */

/* oxlint-disable typescript/no-unsafe-return -- responses are untyped JSON */

import { onTestFinished } from "vitest";
import { createDashboard, type DashboardOptions } from "../../../../src/integrations/dashboard/index.ts";
import type { TestWorld } from "../../../../src/integrations/testing/index.ts";

export function pageOf(
  { connection }: Pick<TestWorld, "connection">,
  queue: string | undefined,
  options: Partial<DashboardOptions> = {},
) {
  const dashboard = createDashboard({ connection, authorize: () => true, onAction() {}, ...options });
  onTestFinished(() => dashboard.close());
  const open = (path: string, init?: RequestInit) => dashboard.fetch(new Request(`http://localhost/${path}`, init));
  const read = (name: string, input = {}) =>
    open(`_api/${name}?input=${encodeURIComponent(JSON.stringify({ queue, ...input }))}`);
  const headers = { "Content-Type": "application/json; charset=utf-8" };
  const get = async (name: string, input = {}) => await (await read(name, input)).json();
  const post = async (name: string, input = {}) =>
    await (await open(`_api/${name}`, { method: "POST", headers, body: JSON.stringify({ queue, ...input }) })).json();
  /** Counts the jobs of a bulk action, and applies it to them in one batch. */
  async function bulk({ change, ...scope }: { change: string; [name: string]: unknown }) {
    const isCancel = change === "cancel";
    const input = isCancel ? scope : { ...scope, change };
    const counted = (await get(isCancel ? "cancelCount" : "count", input)) as { until?: object };
    return "code" in counted
      ? counted
      : await post(isCancel ? "cancelJobs" : "bulk", { ...input, until: counted.until });
  }
  return { open, read, get, post, bulk };
}
