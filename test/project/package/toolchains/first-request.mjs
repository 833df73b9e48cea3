/** A request is the first to load the package. Prints the tenants that a handler, and that request itself, then see. */

import { AsyncLocalStorage } from "node:async_hooks";

const tenant = new AsyncLocalStorage();
const load = async () => ({ echomq: await import("echomq"), request: tenant.getStore() });
const { echomq, request } = await tenant.run("acme", load);
const options = { connection: "memory:" };
const worker = new echomq.Worker("mail", () => tenant.getStore() ?? "nobody", options);
const queue = new echomq.Queue("mail", options);
console.log(JSON.stringify({ request, handler: await tenant.run("globex", () => queue.addAndWait("send", {})) }));
await worker.close();
await queue.close();
