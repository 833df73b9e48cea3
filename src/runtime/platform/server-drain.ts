/**
 * Closes a Node.js server without resetting a request.
 *
 * `server.close()` is not enough behind keep-alive connections. It keeps serving a connection that was busy at that
 * moment. It also cuts every other one at once, although a request may be on its way or a response not yet sent in
 * full. Here each connection's next response tells the client to close it, and unused ones are closed after a pause.
 */

import type { Server, ServerResponse } from "node:http";
import type { Http2Session } from "node:http2";
import type { Socket } from "node:net";
import type { Clock } from "../../core/engine/ports.ts";
import { within } from "../../core/support/with-deadline.ts";

/** How long the server must have had no request in progress before its idle connections are closed. */
const QUIET_MS = 1000;

/** A `node:net` or `node:http2` server lacks the optional methods. */
export type DrainedServer = Pick<Server, "close" | "prependListener" | "listenerCount" | "off"> &
  Partial<Pick<Server, "closeIdleConnections" | "closeAllConnections">>;

const isConnection = (name: unknown): boolean => typeof name === "string" && name.toLowerCase() === "connection";

/** Replaces the value of `Connection` in an argument of `writeHead`: an object, a flat list or a list of pairs. */
function withClose(headers: unknown): unknown {
  if (typeof headers !== "object" || headers === null) return headers;
  if (!Array.isArray(headers)) return Object.fromEntries(withClose(Object.entries(headers)) as [string, unknown][]);
  if (Array.isArray(headers[0])) return headers.map(withClose);
  return headers.map((item: unknown, at) => (at % 2 === 1 && isConnection(headers[at - 1]) ? "close" : item));
}

/**
 * Makes an HTTP/1 response the last on its connection, even if the handler sets `Connection: keep-alive`, as a proxy
 * does when it copies upstream headers. Node.js also calls `writeHead` for implicit headers.
 */
function closeAfter(response: ServerResponse): void {
  if (response.req.httpVersionMajor > 1) return;
  response.shouldKeepAlive = false;
  const writeHead = response.writeHead.bind(response) as (...args: unknown[]) => ServerResponse;
  response.writeHead = (...args: unknown[]) => {
    if (response.hasHeader("connection")) response.setHeader("Connection", "close");
    return writeHead(...args.map(withClose));
  };
}

/** Tracks a server's connections from construction, because Node.js does not list the responses in progress. */
export class ServerDrain {
  readonly #server: DrainedServer;
  readonly #clock: Clock;
  readonly #sockets = new Set<Socket>();
  readonly #sessions = new Set<Http2Session>();
  /** The last unfinished response of each connection. Pipelined ones before it must leave the connection open. */
  readonly #responses = new Map<Socket, ServerResponse>();
  #isDraining = false;
  #lastResponseAt = 0;

  readonly #listeners = {
    connection: (socket: Socket) => this.#track(socket),
    secureConnection: (socket: Socket) => this.#track(socket),
    session: (session: Http2Session) => {
      this.#sessions.add(session);
      session.once("close", () => this.#sessions.delete(session));
      if (this.#isDraining) session.close();
    },
    request: ({ socket }: { socket: Socket }, response: ServerResponse) => {
      // A `checkContinue` listener may pass its response on as a `request`.
      if (this.#responses.get(socket) === response) return;
      if (this.#isDraining) closeAfter(response);
      this.#responses.set(socket, response);
      response.once("close", () => this.#ended(socket, response));
    },
  };

  constructor(server: DrainedServer, clock: Clock) {
    this.#server = server;
    this.#clock = clock;
    for (const [event, listener] of Object.entries(this.#listeners)) server.prependListener(event, listener);
    // Node.js emits this instead of `request` if it has a listener, so ours must not be the only one.
    if (server.listenerCount("checkContinue") > 0) server.prependListener("checkContinue", this.#listeners.request);
  }

  /** Resolves when every connection has ended. Requests that outlast `timeoutMs` lose their connection. */
  async close(timeoutMs: number, onTimeout?: () => void): Promise<void> {
    const deadlineAt = this.#clock.now() + timeoutMs;
    this.#isDraining = true;
    this.#lastResponseAt = this.#clock.now();
    for (const response of this.#responses.values()) closeAfter(response);
    for (const session of this.#sessions) session.close();
    const closed = this.#stopListening();
    for (let leftMs = timeoutMs; leftMs > 0; leftMs = deadlineAt - this.#clock.now()) {
      if (await within(this.#clock, closed, Math.min(leftMs, QUIET_MS / 4))) return;
      if (this.#responses.size === 0 && this.#clock.now() - this.#lastResponseAt >= QUIET_MS) this.#closeIdle();
    }
    onTimeout?.();
    this.#server.closeAllConnections?.();
    for (const session of this.#sessions) session.destroy();
  }

  /** Removes the listeners from the server. */
  detach(): void {
    for (const [event, listener] of Object.entries(this.#listeners)) this.#server.off(event, listener);
    this.#server.off("checkContinue", this.#listeners.request);
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      // A pipelined response that never got its turn emits no event.
      this.#responses.delete(socket);
    });
  }

  #ended(socket: Socket, response: ServerResponse): void {
    if (this.#responses.get(socket) === response) this.#responses.delete(socket);
    if (this.#isDraining) this.#lastResponseAt = this.#clock.now();
  }

  /** An HTTP server's `close` calls `closeIdleConnections`, and has no option to skip that. */
  #stopListening(): Promise<void> {
    const server = this.#server;
    const { closeIdleConnections } = server;
    if (closeIdleConnections !== undefined) server.closeIdleConnections = () => {};
    const closed = new Promise<void>((resolve) => server.close(() => resolve()));
    if (closeIdleConnections !== undefined) server.closeIdleConnections = closeIdleConnections;
    return closed;
  }

  #closeIdle(): void {
    if (this.#server.closeIdleConnections === undefined) return;
    this.#server.closeIdleConnections();
    // Node.js does not count a connection as idle before its first request, and load balancers open some in advance.
    for (const socket of this.#sockets) if (socket.bytesRead === 0) socket.destroy();
  }
}
