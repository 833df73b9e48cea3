/** The `echomq/dashboard` entry point: a web dashboard that mounts under any path. */

import type { IncomingMessage, ServerResponse } from "node:http";
import { getRequestListener } from "@hono/node-server";
import { RESPONSE_ALREADY_SENT } from "@hono/node-server/utils/response";
import { connect } from "../../runtime/connection/connect.ts";
import { ActionLog } from "./action-log.ts";
import { createApp } from "./http/app.ts";
import { checkOptions, type DashboardOptions } from "./options.ts";
import { QueueDirectory } from "./queue-directory.ts";
import { Sampler } from "./sampler.ts";
import { TextRedactor } from "./text-redactor.ts";

export type { DashboardAction } from "./action-log.ts";
export type { DashboardAccess, DashboardOptions } from "./options.ts";

/** The dashboard's request handlers. They need no binding and no base path. */
export interface Dashboard {
  /** For Hono, Next.js and other frameworks that use the Fetch API. */
  readonly fetch: (request: Request) => Promise<Response>;
  /** For Express and `node:http`. */
  readonly node: (request: IncomingMessage, response: ServerResponse) => void;
  /** A Fastify plugin. Register it with a `prefix`. */
  readonly fastify: (instance: object) => Promise<void>;
  /** Releases the connection. */
  close(): Promise<void>;
}

interface FastifyInstance {
  removeAllContentTypeParsers(): void;
  addContentTypeParser(type: string, parse: () => Promise<void>): void;
  all(path: string, handle: (request: { raw: IncomingMessage }, reply: FastifyReply) => void): void;
}

interface FastifyReply {
  readonly raw: ServerResponse;
  code(status: number): unknown;
  header(name: string, value: string): unknown;
  send(body?: Uint8Array): unknown;
}

/** Goes through Fastify's own reply, so that its hooks can add headers such as session cookies. */
async function sendThrough(reply: FastifyReply, response: Response): Promise<Response> {
  const body = new Uint8Array(await response.arrayBuffer());
  reply.code(response.status);
  for (const [name, value] of response.headers) reply.header(name, value);
  reply.send(body.length === 0 ? undefined : body);
  return RESPONSE_ALREADY_SENT;
}

/**
 * Creates a dashboard for the queues of one connection.
 *
 * @example
 * const dashboard = createDashboard({ connection, authorize: (_, req) => req.user?.isAdmin === true });
 * app.use("/admin/queues", dashboard.node);
 * @throws EchoMQError `invalid_option`, `unknown_option`, `invalid_connection`.
 */
export function createDashboard<Native = unknown>(options: DashboardOptions<Native>): Dashboard {
  const settings = options as DashboardOptions;
  checkOptions(settings);
  const lease = connect(options.connection);
  const { engine } = lease;
  const directory = new QueueDirectory(engine, settings);
  const log = new ActionLog(engine.ports, options.onAction);
  const redactor = new TextRedactor(settings);
  const app = createApp({
    engine,
    options: settings,
    directory,
    log,
    redactor,
    sampler: new Sampler(engine, directory),
  });
  const listenerFor = (native: unknown, reply?: FastifyReply) =>
    getRequestListener(
      async (request) => {
        const response = await app.fetch(request, { native, isDirect: true });
        return reply === undefined ? response : await sendThrough(reply, response);
      },
      { overrideGlobalObjects: false },
    );
  return {
    fetch: async (request) => await app.fetch(request, { native: request, isDirect: false }),
    node: (request, response) => void listenerFor(request)(request, response),
    async fastify(instance) {
      const fastify = instance as FastifyInstance;
      // Leaves the body unread. This applies only inside the plugin.
      fastify.removeAllContentTypeParsers();
      fastify.addContentTypeParser("*", async () => {});
      for (const path of ["/", "/*"]) {
        fastify.all(path, (request, reply) => void listenerFor(request, reply)(request.raw, reply.raw));
      }
    },
    async close() {
      await directory.close();
      await lease.release();
    },
  };
}
