/** The `echomq/http` entry point: lets any HTTP client add and follow jobs. */

import type { IncomingMessage, ServerResponse } from "node:http";
import { Queue } from "../../api/queue.ts";
import { definitionOf, type UntypedQueue } from "../../features/job/definition.ts";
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
  /** Closes the queues that it has opened for definitions. */
  readonly close: () => Promise<void>;
}

/**
 * Creates an HTTP API that adds, reads, watches and cancels jobs and sends messages. The schemas, codecs and defaults
 * of your definitions or `Queue` objects apply.
 *
 * @example
 * app.use("/api", createHttpApi({ queues: [mail], token: process.env.JOBS_TOKEN }).node);
 * @throws EchoMQError `invalid_option`, `unknown_option`, `invalid_connection`.
 */
export function createHttpApi<Native = unknown>(options: HttpApiOptions<Native>): HttpApi {
  const settings = options as HttpApiOptions;
  checkOptions(settings);
  const { connection, history, logger, telemetry } = settings;
  const own: Queue[] = [];
  const queues = settings.queues.map((given) => {
    if (definitionOf(given) === undefined) return given as Queue;
    const queue = new Queue(given as UntypedQueue, {
      ...(connection !== undefined && { connection }),
      history,
      ...(logger !== undefined && { logger }),
      ...(telemetry !== undefined && { telemetry }),
    });
    own.push(queue);
    return queue;
  });
  const router = new Router(settings, queues);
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
    close: async () => void (await Promise.all(own.map((queue) => queue.close()))),
  };
}
