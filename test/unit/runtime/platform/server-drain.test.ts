/** Draining real servers on a virtual clock. */

import { once } from "node:events";
import { createServer, type Server, type ServerResponse } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";
import { ServerDrain } from "../../../../src/runtime/platform/server-drain.ts";
import { until } from "../../../support/until.ts";

const REQUEST = "GET / HTTP/1.1\r\nHost: test\r\n\r\n";

async function setup() {
  const clock = new VirtualClock();
  const responses: ServerResponse[] = [];
  const server = createServer({ keepAliveTimeout: 600_000 }, (_, response) => responses.push(response));
  const drain = new ServerDrain(server, clock);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  /** Opens a connection. `ended` resolves to all that it received, and rejects on a reset. */
  const open = async () => {
    const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
    let text = "";
    socket.on("data", (chunk) => (text += chunk.toString("latin1")));
    await once(server, "connection");
    const request = async () => {
      socket.write(REQUEST);
      return (await once(server, "request"))[1] as ServerResponse;
    };
    const exchange = async () => {
      (await request()).end();
      await once(socket, "data");
    };
    return { socket, request, exchange, ended: once(socket, "end").then(() => text) };
  };
  const connections = () => new Promise((resolve) => server.getConnections((_, count) => resolve(count)));
  return { clock, server, drain, responses, open, connections };
}

const connectionHeaders = (text: string) => text.match(/(?<=Connection: )[\w-]+/g);

it("answers the request in progress and ends its connection", async () => {
  const { server, drain, open } = await setup();
  const { request, ended } = await open();
  const response = await request();
  const closed = drain.close(25_000);
  response.end("done");
  expect([server.listening, await ended]).toEqual([false, expect.stringMatching(/Connection: close.*done$/s)]);
  await closed;
});

it.each<[string, (response: ServerResponse) => unknown]>([
  ["setHeader", (response) => response.setHeader("connection", "keep-alive")],
  ["writeHead", (response) => response.writeHead(200, { Connection: "keep-alive" })],
  ["a header list", (response) => response.writeHead(200, ["Connection", "keep-alive"])],
  ["header pairs", (response) => response.writeHead(200, [["Connection", "keep-alive"]])],
])("ends a connection that the handler keeps alive with %s", async (_, keepAlive) => {
  const { drain, open } = await setup();
  const { socket, request } = await open();
  const response = await request();
  const closed = drain.close(25_000);
  keepAlive(response);
  response.end();
  expect(String(await once(socket, "data")).match(/^connection: .*/gim)).toEqual(["Connection: close"]);
  await closed;
});

it("ends the connection of a request that a checkContinue listener answers", async () => {
  const server = createServer().on("checkContinue", () => {});
  const drain = new ServerDrain(server, new VirtualClock());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  socket.write("POST / HTTP/1.1\r\nHost: test\r\nExpect: 100-continue\r\n\r\n");
  const [, response] = (await once(server, "checkContinue")) as [unknown, ServerResponse];
  const closed = drain.close(25_000);
  response.writeContinue();
  response.end();
  expect(connectionHeaders((await socket.toArray()).join(""))).toEqual(["close"]);
  await closed;
});

it("answers a request that was on its way over an idle connection", async () => {
  const { drain, open } = await setup();
  const { exchange, ended } = await open();
  await exchange();
  const closed = drain.close(25_000);
  await exchange();
  expect(connectionHeaders(await ended)).toEqual(["keep-alive", "close"]);
  await closed;
});

it("answers every pipelined request", async () => {
  const { drain, open } = await setup();
  const { request, ended } = await open();
  const responses = [await request(), await request()];
  const closed = drain.close(25_000);
  for (const response of responses) response.end();
  expect(connectionHeaders(await ended)).toEqual(["keep-alive", "close"]);
  await closed;
});

it("closes idle and unused connections after a quiet second", async () => {
  const { clock, drain, open, connections } = await setup();
  const [used, unused] = [await open(), await open()];
  await used.exchange();
  const closed = drain.close(25_000);
  await clock.advance(999);
  expect(await connections()).toBe(2);
  await clock.advance(1);
  await Promise.all([closed, used.ended, unused.ended]);
});

it("sends all of a large response to a slow client, which was promised keep-alive", { tags: "slow" }, async () => {
  const { clock, drain, open } = await setup();
  const { socket, request, ended } = await open();
  const [response, body] = [await request(), "x".repeat(16_000_000)];
  socket.pause();
  response.end(body);
  const closed = drain.close(25_000);
  await clock.advance(5000);
  socket.resume();
  await once(response, "close");
  await clock.advance(1250);
  expect((await ended).endsWith(body)).toBe(true);
  await closed;
});

it("cuts a request that outlasts the timeout", async () => {
  const { clock, drain, open } = await setup();
  const { request, ended } = await open();
  await request();
  const closed = drain.close(3000);
  await clock.advance(3000);
  expect([await closed, await ended]).toEqual([undefined, ""]);
});

it("finishes the streams of an HTTP/2 session and ends it", async () => {
  const server = createHttp2Server();
  const drain = new ServerDrain(server as unknown as Server, new VirtualClock());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const session = connectHttp2(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const stream = session.request().setEncoding("utf8");
  const [, response] = (await once(server, "request")) as [unknown, ServerResponse];
  const closed = drain.close(25_000);
  response.end("done");
  expect(await stream.toArray()).toEqual(["done"]);
  await closed;
  await until(() => session.closed);
});

it("leaves no listener after it is detached", async () => {
  const { server, drain } = await setup();
  drain.detach();
  expect([server.listenerCount("request"), server.listenerCount("session")]).toEqual([1, 0]);
});
