/** One route in each framework. Each sets a header in its own way, and returns what `closeOnSignal` takes. */

import { once } from "node:events";
import { createServer } from "node:http";
import { compileFunction } from "node:vm";
import { getRequestListener } from "@hono/node-server";
import express from "express";
import Fastify from "fastify";
import { Hono } from "hono";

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

/** Runs a line of the docs, which names `app`, `api` and `dashboard`. */
const mount = (code, scope) => compileFunction(code, Object.keys(scope))(...Object.values(scope));

/** Apps whose sign-in middleware sets the tenant, replaces two of the client's headers and deletes a third. */
export const signedIn = {
  Express(code, handlers) {
    const app = express().use((request, _, next) => {
      request.tenant = "acme";
      Object.assign(request.headers, { "x-tenant": "acme", "X-Team": "sales", "x-name": "Łucja" });
      delete request.headers["x-role"];
      next();
    });
    mount(code, { app, ...handlers });
    return listening(app);
  },
  async Fastify(code, handlers) {
    const app = Fastify().addHook("preHandler", async (request) => {
      request.tenant = "acme";
      request.headers["x-tenant"] = "acme";
      request.headers = { "x-team": "sales", "x-role": undefined };
    });
    mount(code, { app, ...handlers });
    return { closable: app, url: await app.listen({ host: "127.0.0.1", port: 0 }) };
  },
  Hono(code, handlers) {
    const app = new Hono().use((c, next) => {
      c.set("tenant", "acme");
      c.req.raw.headers.set("x-tenant", "acme");
      c.req.raw.headers.set("x-team", "sales");
      c.req.raw.headers.delete("x-role");
      return next();
    });
    mount(code, { app, ...handlers });
    return listening(getRequestListener(app.fetch, { overrideGlobalObjects: false }));
  },
};

export const mountInExpress = (handler) =>
  listening(express().use("/api", handler).use("/parsed", express.json(), handler));
