/** One route in each framework. Each sets a header in its own way, and returns what `closeOnSignal` takes. */

import { once } from "node:events";
import { createServer } from "node:http";
import express from "express";
import Fastify from "fastify";

async function listening(listener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  return { closable: server, url: `http://127.0.0.1:${server.address().port}` };
}

export const servers = {
  "node:http": (route) => listening((_, response) => route(response.setHeader("x-app", "yes"))),
  Express: (route) => listening(express().get("/", (_, response) => route(response.set("x-app", "yes")))),
  async Fastify(route, onClose) {
    const app = Fastify().get("/", (_, reply) => route(reply));
    app.addHook("onSend", async (_, reply) => void reply.header("x-app", "yes"));
    app.addHook("onClose", async () => void (await onClose()));
    return { closable: app, url: await app.listen({ host: "127.0.0.1", port: 0 }) };
  },
};

export const mountInExpress = (handler) =>
  listening(express().use("/api", handler).use("/parsed", express.json(), handler));
