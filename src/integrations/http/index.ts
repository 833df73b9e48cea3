/** The `echomq/http` entry point: lets any HTTP client add and follow jobs. */

import type { IncomingMessage, ServerResponse } from "node:http";
import { getRequestListener } from "@hono/node-server";
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { bytesOf } from "../../protocol/bytes.ts";
import { checkOptions, type HttpApiOptions } from "./options.ts";
import { Router } from "./router.ts";

export { laneKey } from "./lane-key.ts";
export type { HttpAccess, HttpApiOptions } from "./options.ts";

/** The API's request handlers. They need no binding. */
export interface HttpApi {
  /** For Hono, Next.js and other frameworks that use the Fetch API. */
  readonly fetch: (request: Request) => Promise<Response>;
  /** For Express and `node:http`. Mount it before any body parser. */
  readonly node: (request: IncomingMessage, response: ServerResponse) => void;
}

/**
 * Creates an HTTP API that adds, reads, watches and cancels jobs and sends messages. It calls your `Queue` objects, so
 * their schemas, codecs and defaults apply.
 *
 * @example
 * app.use("/api", createHttpApi({ queues: [mail], token: process.env.JOBS_TOKEN }).node);
 * @throws EchoMQError `invalid_option`, `unknown_option`.
 */
export function createHttpApi(options: HttpApiOptions): HttpApi {
  checkOptions(options);
  const router = new Router(options);
  const listener = getRequestListener(
    async (request, { incoming, outgoing }) => {
      const reply = await router.answer(request, incoming);
      if ("body" in reply) return reply;
      reply.headers["content-length"] = String(bytesOf(reply.text).length);
      (outgoing as ServerResponse).writeHead(reply.status, reply.headers).end(reply.text);
      return RESPONSE_ALREADY_SENT;
    },
    { overrideGlobalObjects: false },
  );
  return {
    async fetch(request) {
      const reply = await router.answer(request);
      return "body" in reply ? reply : new Response(reply.text, { status: reply.status, headers: reply.headers });
    },
    node: (request, response) => void listener(request, response),
  };
}
