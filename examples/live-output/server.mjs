/**
 * A streaming assistant with a tool step and a human approval. Reload the page at any time: the answer is still there.
 *
 *   node examples/live-output/server.mjs
 *
 * With `ECHOMQ_URL` set to a server, start `worker.mjs` too. You can then kill and restart either process mid-answer.
 */

import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { serve } from "@hono/node-server";
import { Queue, watchResponse } from "echomq";
import { Hono } from "hono";
import { getCookie, setCookie } from "hono/cookie";
import { chats } from "./queues.mjs";

if (process.env.ECHOMQ_URL === undefined) {
  process.env.ECHOMQ_URL = "memory:";
  await import("./worker.mjs");
}

const queue = new Queue(chats);
const page = await readFile(new URL("page.html", import.meta.url), "utf8");
const app = new Hono();

// A random cookie stands in for your sign-in. The user is part of each jobId, so nobody can name another's chat.
const jobIdOf = (c) => `${getCookie(c, "user")}/${c.req.param("chat")}`;

app.get("/", (c) => {
  if (getCookie(c, "user") === undefined) setCookie(c, "user", randomUUID(), { httpOnly: true, sameSite: "Strict" });
  return c.html(page);
});

app.use("/chats/*", (c, next) => (getCookie(c, "user") === undefined ? c.body(null, 401) : next()));

app.post("/chats/:chat", async (c) => {
  await queue.add("ask", { question: (await c.req.text()).slice(0, 500) }, { jobId: jobIdOf(c) });
  return c.body(null, 204);
});

app.get("/chats/:chat/events", (c) => watchResponse(queue, jobIdOf(c), c.req.raw));

app.post("/chats/:chat/:decision{approve|reject}", async (c) =>
  // The key makes a double click harmless.
  c.text(await queue.send(jobIdOf(c), c.req.param("decision"), undefined, { key: "decision" })),
);

serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.env.PORT ?? 3000) }, ({ port }) =>
  console.log(`Open http://127.0.0.1:${port}/`),
);
