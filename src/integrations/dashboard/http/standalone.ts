/** Runs the dashboard on a port of its own, with optional Basic authentication. */

import { isIP } from "node:net";
import { auth } from "hono/utils/basic-auth";
import { timingSafeEqual } from "hono/utils/buffer";
import { listenHttp } from "../../../runtime/platform/listen-http.ts";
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
  const dashboard = createDashboard({
    ...options,
    // The address that is printed must open, also when it is a host name.
    allowedHosts: [...(options.allowedHosts ?? []), ...(isIP(host) === 0 ? [host] : [])],
    authorize: (request) => password === undefined || signIn(request, password),
  });
  const { server, url } = await listenHttp(dashboard.node, { host, port }).catch(async (error: unknown) => {
    await dashboard.close();
    throw error;
  });
  return {
    url,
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
