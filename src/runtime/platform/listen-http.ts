/** Starts the HTTP server of a command that has `--host` and `--port`. */

import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo, isIPv6 } from "node:net";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** @throws EchoMQError `cannot_listen`. */
export async function listenHttp(
  listener: RequestListener,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<{ server: Server; url: string }> {
  const name = isIPv6(host) ? `[${host}]` : host;
  const server = createServer({ requestTimeout: 30_000 }, listener);
  try {
    await once(server.listen(port, host), "listening");
  } catch (cause) {
    const message = `Cannot listen on ${name}:${port}: ${causeText(cause)}. Choose another --port or --host.`;
    throw new EchoMQError("cannot_listen", message, { cause });
  }
  return { server, url: `http://${name}:${(server.address() as AddressInfo).port}/` };
}
