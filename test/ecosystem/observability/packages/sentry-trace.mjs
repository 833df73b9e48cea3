/** With Sentry as the OpenTelemetry provider, prints the names of the spans that it gets in a request's trace. */

import * as Sentry from "@sentry/node";
import { defineQueue, Queue, typed, Worker } from "echomq";
import { openTelemetry } from "echomq/opentelemetry";
import { localSentry } from "./local-sentry.mjs";

const items = localSentry({ tracesSampleRate: 1, enableOpenTelemetrySetup: true });
const options = { telemetry: openTelemetry() };
const shop = defineQueue("shop", { jobs: { mail: {} }, workflows: { order: { messages: { paid: typed() } } } });
const handlers = shop.handlers({
  mail: () => Sentry.startSpan({ name: "smtp" }, () => {}),
  async order(_job, { step }) {
    await step.wait("paid");
    await step.add("receipt", shop.job("mail", {}));
  },
});
const worker = new Worker(shop, handlers, options);
const mailed = new Promise((resolve) => worker.on("completed", ({ name }) => name === "mail" && resolve()));
const queue = new Queue(shop, options);
const traceId = await Sentry.startNewTrace(() =>
  Sentry.startSpan({ name: "POST /paid" }, async (span) => {
    await queue.send("order-1", "paid", 10, { add: { name: "order" } });
    return span.spanContext().traceId;
  }),
);
await mailed;
await Promise.all([worker.close(), queue.close()]);
await Sentry.close();

const spans = items.filter(({ type }) => type === "span").flatMap(({ body }) => body.items);
console.log(JSON.stringify(spans.filter((span) => span.trace_id === traceId).map(({ name }) => name)));
