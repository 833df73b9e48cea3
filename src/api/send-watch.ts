/** `watchResponse` for `node:http`, Express and Fastify. It imports nothing of Node.js, so browsers can bundle it. */

import { EchoMQError, isEchoMQError } from "../protocol/errors.ts";
import { nodePorts } from "../runtime/platform/node-ports.ts";
import { endAtShutdown, STALLED_MS } from "../runtime/platform/open-streams.ts";
import { type Watchable, watchResponse } from "./watch-response.ts";

interface ServerResponse {
  readonly req: {
    readonly method: string;
    readonly headers: Readonly<Record<string, string | undefined>>;
    readonly socket: { readonly destroyed: boolean };
  };
  readonly headersSent: boolean;
  readonly destroyed: boolean;
  on(event: "close" | "drain", listener: () => void): this;
  writeHead(status: number, headers: Record<string, string>): unknown;
  write(chunk: Uint8Array): boolean;
  end(): unknown;
  destroy(): unknown;
}

interface FastifyReply {
  readonly raw: ServerResponse;
  code(status: number): FastifyReply;
  headers(values: Record<string, string>): FastifyReply;
  send(body: unknown): unknown;
}

/**
 * Streams a job's events like {@link watchResponse}, to a response of `node:http` or Express or a reply of Fastify.
 * Resolves when the stream has ended or the client has left. A closed queue answers 503. It does no authorisation.
 *
 * @example
 * app.get("/answers/:id", (req, res) => sendWatch(answers, `${req.user.id}/${req.params.id}`, res));
 * @throws EchoMQError `invalid_option` for anything but a response.
 */
export async function sendWatch(
  queue: Watchable,
  id: string,
  response: { readonly headersSent: boolean } | { readonly raw: { readonly headersSent: boolean } },
): Promise<void> {
  const raw = (response as Partial<FastifyReply> | undefined)?.raw ?? (response as ServerResponse | undefined);
  if (typeof raw?.writeHead !== "function") {
    const message =
      "sendWatch takes the response of node:http, Express or Fastify. For a Fetch API Request, use watchResponse";
    throw new EchoMQError("invalid_option", message);
  }
  // The client may have left while the route checked its permissions.
  if (raw.destroyed || raw.req.socket.destroyed) return;
  const leaving = new AbortController();
  const closed = new Promise<void>((resolve) => raw.on("close", resolve)).then(() => leaving.abort());
  if (raw.req.method === "HEAD") leaving.abort();
  const headers = { get: (name: string) => raw.req.headers[name] ?? null };
  const events = responseOf(queue, id, { headers, signal: leaving.signal });
  const unregister = endAtShutdown(() => {
    const timer = nodePorts().clock.after(STALLED_MS, () => void raw.destroy(), { background: true });
    void closed.then(() => timer.cancel());
  });
  void closed.then(unregister);
  if (raw === response) await copy(events, raw, leaving.signal);
  // Fastify's own reply runs its hooks, which add headers such as those of CORS.
  else
    (response as FastifyReply)
      .code(events.status)
      .headers(Object.fromEntries(events.headers))
      .send(events.body ?? undefined);
  await closed;
}

/** Browsers reconnect when their queue closes. In `node:http` and Express 4, a rejection would end the process. */
function responseOf(...watch: Parameters<typeof watchResponse>): Response {
  try {
    return watchResponse(...watch);
  } catch (error) {
    if (!isEchoMQError(error, "closed")) throw error;
    return new Response("The queue is closed", { status: 503 });
  }
}

async function copy({ status, headers, body }: Response, to: ServerResponse, left: AbortSignal): Promise<void> {
  let resume: (() => void) | undefined;
  to.on("drain", () => resume?.()).on("close", () => resume?.());
  to.writeHead(status, Object.fromEntries(headers));
  try {
    for await (const chunk of (body as ReadableStream<Uint8Array> | null) ?? []) {
      if (left.aborted) break;
      if (to.write(chunk)) continue;
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
    }
    to.end();
  } catch {
    // A shutdown has cut the stream.
    to.destroy();
  }
}
