/** Calls a dashboard's API as its page does. */

/* oxlint-disable typescript/no-unsafe-return -- responses are untyped JSON */

import type { Dashboard } from "../../../../src/integrations/dashboard/index.ts";

export function clientOf(dashboard: Dashboard) {
  const call = async (path: string, init?: RequestInit) =>
    await (await dashboard.fetch(new Request(`http://localhost/_api/${path}`, init))).json();
  const headers = { "Content-Type": "application/vnd.echomq+json" };
  return {
    get: (name: string, input: object = {}) => call(`${name}?input=${encodeURIComponent(JSON.stringify(input))}`),
    post: (name: string, input: object) => call(name, { method: "POST", headers, body: JSON.stringify(input) }),
  };
}
