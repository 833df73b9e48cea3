/** The HTTP paths of `echomq metrics`. */

import { isEchoMQError } from "../../protocol/errors.ts";
import { assertQueueName } from "../../protocol/key.ts";
import { METRICS_CONTENT_TYPE, metricsText } from "./metrics-text.ts";
import type { Scraper } from "./scraper.ts";

export interface HttpReply {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const json = (status: number, document: object): HttpReply => ({
  status,
  type: "application/json",
  body: `${JSON.stringify(document)}\n`,
});

/** Answers a request for `target`, which is a path and query. */
export async function routeMetrics(scraper: Scraper, method: string, target: string): Promise<HttpReply> {
  if (method !== "GET" && method !== "HEAD") return json(405, { error: "use GET or HEAD" });
  const [path = ""] = target.split("?");
  if (path === "/livez") return json(200, { status: "ok" });
  if (path === "/metrics") {
    const readings = await scraper.scrape();
    if (readings === undefined) return json(503, { error: "could not list the queues on the server" });
    return { status: 200, type: METRICS_CONTENT_TYPE, body: metricsText(readings) };
  }
  const encoded = /^\/queues\/(.+)$/.exec(path)?.[1];
  if (encoded === undefined) return json(404, { error: "available paths: /metrics, /queues/<name> and /livez" });
  let queue: string;
  try {
    queue = decodeURIComponent(encoded);
    assertQueueName(queue);
  } catch (error) {
    return json(400, { error: isEchoMQError(error) ? error.message : "percent-encode the queue name" });
  }
  if (!scraper.covers(queue)) return json(404, { error: "this queue is not listed in --queue" });
  const demand = await scraper.demand(queue);
  // A zero would make an autoscaler stop the workers.
  return demand === undefined ? json(503, { error: "could not read the queue from the server" }) : json(200, demand);
}
