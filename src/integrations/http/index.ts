/** The `echomq/http` entry point: lets any HTTP client add and follow jobs. */

import type { IncomingMessage, ServerResponse } from "node:http";
import { fastifyPlugin, nodeListener, type RequestHandler, responseOf } from "../hosting/node-listener.ts";
import { checkOptions, type HttpApiOptions } from "./options.ts";
import { Router } from "./router.ts";

export { laneKey } from "./lane-key.ts";
export type { HttpAccess, HttpApiOptions } from "./options.ts";

/** The API's request handlers. They need no binding. */
export interface HttpApi {
  /** For Next.js and other frameworks that use the Fetch API. */
  readonly fetch: (request: Request) => Promise<Response>;
  /** Like `fetch`, and passes `native` on to `authorize`. In Hono: `(c) => api.fetchWith(c.req.raw, c)`. */
  readonly fetchWith: (request: Request, native: unknown) => Promise<Response>;
  /** For Express and `node:http`. Mount it before any body parser. */
  readonly node: (request: IncomingMessage, response: ServerResponse) => void;
  /** A Fastify plugin. Register it with a `prefix`. */
  readonly fastify: (instance: object) => Promise<void>;
}

/**
 * Creates an HTTP API that adds, reads, watches and cancels jobs and sends messages. It calls your `Queue` objects, so
 * their schemas, codecs and defaults apply.
 *
 * @example
 * app.use("/api", createHttpApi({ queues: [mail], token: process.env.JOBS_TOKEN }).node);
 * @throws EchoMQError `invalid_option`, `unknown_option`.
 */
export function createHttpApi<Native = unknown>(options: HttpApiOptions<Native>): HttpApi {
  const settings = options as HttpApiOptions;
  checkOptions(settings);
  const router = new Router(settings);
  const handle: RequestHandler = (request, source) => router.answer(request, source);
  const fetchWith = async (request: Request, native: unknown): Promise<Response> => {
    const response = responseOf(await handle(request, { native }));
    return request.method === "HEAD" ? new Response(null, response) : response;
  };
  return {
    fetch: (request) => fetchWith(request, request),
    fetchWith,
    node: nodeListener(handle),
    fastify: fastifyPlugin(handle),
  };
}
