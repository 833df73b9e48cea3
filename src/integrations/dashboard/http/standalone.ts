/** Runs the dashboard on a port of its own, with optional Basic authentication. */

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, isIP, isIPv6 } from "node:net";
import { auth } from "hono/utils/basic-auth";
import { timingSafeEqual } from "hono/utils/buffer";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { createDashboard, type DashboardAccess, type DashboardOptions } from "../index.ts";

interface ListenOptions extends Omit<DashboardOptions, "authorize"> {
  readonly host: string;
  readonly port: number;
  readonly password?: string | undefined;
}

/** @throws EchoMQError `cannot_listen`. */
export async function listen({
  host,
  port,
  password,
  ...options
}: ListenOptions): Promise<{ url: string; close(): Promise<void> }> {
  const name = isIPv6(host) ? `[${host}]` : host;
  const dashboard = createDashboard({
    ...options,
    // The address that is printed must open, also when it is a host name.
    allowedHosts: [...(options.allowedHosts ?? []), ...(isIP(host) === 0 ? [host] : [])],
    authorize: (request) => password === undefined || signIn(request, password),
  });
  const server = createServer({ requestTimeout: 30_000 }, dashboard.node);
  try {
    await once(server.listen(port, host), "listening");
  } catch (cause) {
    await dashboard.close();
    throw new EchoMQError(
      "cannot_listen",
      `Cannot listen on ${name}:${port}: ${causeText(cause)}. Choose another --port or --host.`,
      { cause },
    );
  }
  return {
    url: `http://${name}:${(server.address() as AddressInfo).port}/`,
    async close() {
      server.close().closeAllConnections();
      await dashboard.close();
    },
  };
}

async function signIn(request: Request, password: string): Promise<DashboardAccess> {
  const given = auth(request);
  if (given !== undefined && (await timingSafeEqual(given.password, password))) return { user: given.username };
  return new Response("Sign in with your name and the dashboard password.", {
    status: 401,
    headers: { "WWW-Authenticate": 'Basic realm="EchoMQ", charset="UTF-8"' },
  });
}
