/** Serves a relay's statistics in the Prometheus text format. */

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { RelayStats } from "../../integrations/outbox/relay.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { CliError } from "../cli-error.ts";
import type { HealthAddress } from "../work/health-server.ts";

export async function serveMetrics({ host, port }: HealthAddress, stats: () => Promise<RelayStats>): Promise<Server> {
  const server = createServer((request, response) => {
    const reply = (status: number, body: string) =>
      response.writeHead(status, { "content-type": "text/plain; version=0.0.4; charset=utf-8" }).end(body);
    if (request.url?.split("?")[0] !== "/metrics") return void reply(404, "Use /metrics\n");
    stats().then(
      (now) => reply(200, metricsText(now)),
      () => reply(503, "Could not read the outbox table\n"),
    );
  });
  try {
    await once(server.listen(port, host), "listening");
  } catch (cause) {
    throw new CliError("failed", `could not listen for --metrics: ${causeText(cause)}`, {
      code: "port_refused",
      cause,
    });
  }
  return server;
}

function metricsText({ lagMs, pending, failed, relayed }: RelayStats): string {
  return [
    ["echomq_outbox_lag_seconds", "gauge", "Age of the oldest pending row.", lagMs / 1000],
    ["echomq_outbox_pending", "gauge", "Rows waiting to be relayed.", pending],
    ["echomq_outbox_failed", "gauge", "Rows set aside with an error.", failed],
    ["echomq_outbox_relayed_total", "counter", "Rows relayed by this process.", relayed],
  ]
    .map(([name, type, help, value]) => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name} ${value}\n`)
    .join("");
}
