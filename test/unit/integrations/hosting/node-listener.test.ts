/** A Fetch API handler behind `node:http` and behind a mock of Fastify, each on a port of its own. */

import { once } from "node:events";
import {
  createServer,
  request as httpRequest,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  fastifyPlugin,
  nodeListener,
  type RequestHandler,
} from "../../../../src/integrations/hosting/node-listener.ts";
import { request } from "../../cli/start.ts";

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Registers the plugin, and returns its route as a listener with the calls that it has made. */
async function mockFastify(handle: RequestHandler, prefix = "") {
  const fastify = {
    prefix,
    removeAllContentTypeParsers: vi.fn(),
    addContentTypeParser: vi.fn(),
    all: vi.fn<(path: string, route: (request: object, reply: object) => void) => void>(),
  };
  await fastifyPlugin(handle)(fastify);
  const bodies: unknown[] = [];
  const listener = (raw: IncomingMessage, response: ServerResponse) => {
    const reply = {
      raw: response,
      code: (status: number) => Object.assign(response, { statusCode: status }),
      header: (name: string, value: string) => response.setHeader(name, value),
      send(body?: Uint8Array | AsyncIterable<Uint8Array>) {
        bodies.push(body);
        if (body === undefined || body instanceof Uint8Array) response.end(body);
        else Readable.from(body).pipe(response);
      },
    };
    fastify.all.mock.calls[0]![1]({ raw, headers: raw.headers }, reply);
  };
  return { fastify, listener, bodies };
}

describe.each<[string, (handle: RequestHandler) => Promise<RequestListener>]>([
  ["node:http", async (handle) => nodeListener(handle)],
  ["Fastify", async (handle) => (await mockFastify(handle)).listener],
])("behind %s", (_, listenerOf) => {
  it("passes a request's body on, and sends a text reply outside ASCII in full", async () => {
    const url = await listen(
      await listenerOf(async (sent) => ({ status: 201, headers: { "content-type": "a/b" }, text: await sent.text() })),
    );
    expect(await request(url, {}, ["Zoë €"])).toEqual({ status: 201, type: "a/b", text: '["Zoë €"]' });
  });

  it("shows the handler the headers as middleware has left them", async () => {
    const listener = await listenerOf(async ({ headers }) =>
      Response.json(Object.fromEntries([...headers].filter(([name]) => name.startsWith("x-")))),
    );
    const url = await listen((incoming, response) => {
      const changes = { "X-Tenant": "own", "X-Role": undefined, "x-user": null, "x-tags": ["a", "b"], "x-name": "€" };
      Object.assign(incoming.headers, changes);
      listener(incoming, response);
    });
    const { text } = await request(url, { "x-tenant": "other", "x-role": "admin", "x-user": "ada", "x-trace": "1" });
    expect(JSON.parse(text)).toEqual({ "x-tenant": "own", "x-tags": "a, b", "x-trace": "1" });
  });

  it.each([
    [399, false],
    [400, true],
  ])("with status %i, reads the rest of the request before it replies: %s", async (status, isRead) => {
    let onHandled = () => {};
    const listener = await listenerOf(async () => {
      onHandled();
      return { status, headers: {}, text: "no" };
    });
    let wasComplete: boolean | undefined;
    const url = await listen((incoming, response) => {
      response.once("prefinish", () => {
        wasComplete = incoming.complete;
      });
      listener(incoming, response);
    });
    const sent = httpRequest(url, { method: "POST", headers: { "content-length": "4" }, agent: false });
    onTestFinished(() => void sent.on("error", () => {}).destroy());
    if (isRead) onHandled = () => void sent.end("cd");
    sent.write("ab");
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    expect([response.resume().statusCode, wasComplete]).toEqual([status, isRead]);
  });
});

describe("the Fastify plugin", () => {
  it.each([
    ["", ""],
    ["/teams/:team", "/teams/acme"],
    ["/teams/:team/", "/teams/acme"],
  ])("under the prefix %j, is mounted at %j", async (prefix, path) => {
    const { listener } = await mockFastify(async (_, { mountPath }) => Response.json(mountPath), prefix);
    expect((await request(`${await listen(listener)}/teams/acme/jobs/7`)).text).toBe(JSON.stringify(path));
  });

  it("takes every path and content type", async () => {
    const { fastify } = await mockFastify(async () => new Response());
    expect(fastify.all.mock.calls.map(([path]) => path)).toEqual(["/", "/*"]);
    expect(fastify.removeAllContentTypeParsers).toHaveBeenCalledBefore(fastify.addContentTypeParser);
    expect(fastify.addContentTypeParser).toHaveBeenCalledWith("*", expect.any(Function));
  });

  it.each([
    ["an event stream", "data", { "content-type": "text/event-stream; charset=utf-8" }, expect.any(ReadableStream)],
    ["other text", "data", { "content-type": "text/plain" }, new TextEncoder().encode("data")],
    ["a response without a body", null, {}, undefined],
  ])("sends %s in the form that suits it", async (_, body, headers, sent) => {
    const { listener, bodies } = await mockFastify(async () => new Response(body, { headers }));
    expect(await request(await listen(listener))).toMatchObject({ status: 200, text: body ?? "" });
    expect(bodies).toEqual([sent]);
  });
});
