/** Loads the dashboard's page and script and pauses a queue: in Express, in Fastify, or at a given origin. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createDashboard } from "echomq/dashboard";
import express from "express";
import fastify from "fastify";

async function visit(origin) {
  const page = await fetch(`${origin}/queues`);
  const script = await fetch(new URL(/src="(.+?)"/.exec(await page.text())[1], page.url));
  await fetch(`${origin}/queues/_api/changeQueue`, {
    method: "POST",
    headers: { "Content-Type": "application/vnd.echomq+json" },
    body: JSON.stringify({ queue: "mounted", change: "pause" }),
  });
  const { isPaused } = await (await fetch(`${origin}/queues/_api/queue?input={"queue":"mounted"}`)).json();
  console.log(JSON.stringify({ hasScript: (await script.text()).includes("Needs attention"), isPaused }));
}

function signIn(request, _response, next) {
  request.isAdmin = true;
  next();
}

const [target] = process.argv.slice(2);
const dashboard = createDashboard({
  connection: "memory:",
  queues: ["mounted"],
  authorize: (_, native) => native.isAdmin,
});
if (target === "express") {
  const server = express().use(express.json(), signIn).use("/queues", dashboard.node).listen(0, "127.0.0.1");
  await once(server, "listening");
  await visit(`http://127.0.0.1:${server.address().port}`);
  server.close();
} else if (target === "fastify") {
  const app = fastify().addHook("preHandler", signIn).register(dashboard.fastify, { prefix: "/queues" });
  app.addHook("onSend", async (_request, reply) => void reply.header("Set-Cookie", "session=renewed"));
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  assert.equal((await fetch(`${origin}/queues/_api/viewer`)).headers.get("Set-Cookie"), "session=renewed");
  await visit(origin);
  await app.close();
} else await visit(target);
await dashboard.close();
