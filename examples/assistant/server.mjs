/**
 * A chat on the Vercel AI SDK whose answers survive reloads, restarts and crashes.
 *
 *   npm start --prefix examples/assistant
 *
 * With `ECHOMQ_URL` set to a server, start `worker.mjs` too.
 */

// oxlint-disable oxc/no-async-endpoint-handlers -- Express 5 handles their rejections

import { fileURLToPath } from "node:url";
import { closeOnSignal, Queue, sendWatch } from "echomq";
import { build } from "esbuild";
import express from "express";
import { z } from "zod";
import { chat } from "./queues.mjs";

if (!process.env.ECHOMQ_URL) {
  process.env.ECHOMQ_URL = "memory:";
  await import("./worker.mjs");
}

const entryPoints = [fileURLToPath(new URL("page.jsx", import.meta.url))];
const { outputFiles } = await build({ entryPoints, bundle: true, minify: true, jsx: "automatic", write: false });
const PAGE = `<!doctype html><html lang="en"><title>Assistant</title><link rel="icon" href="data:,">
<main style="font: 16px/1.5 system-ui; max-width: 40em; margin: 3em auto"></main><script src="/page.js"></script>`;

// A long chat forgets its oldest turns, because a prompt that exceeds the whole quota could never run.
const HISTORY_LENGTH_MAX = 10_000;

const Turn = z.object({ question: z.string().min(1).max(20_000), earlier: z.array(z.string()).max(20) });
const Decision = z.object({ id: z.string().startsWith("approve "), approved: z.boolean() });

// A random cookie stands in for your sign-in. The tenant is part of each jobId, so it can reach only its own turns.
const tenantOf = (req) => /\btenant=([\da-f-]{36})/.exec(req.headers.cookie ?? "")?.[1];
const jobIdOf = (req, turn = req.params.turn) => `${tenantOf(req)}/${turn}`;

const queue = new Queue(chat);
const app = express().use(express.json());

app.get("/", (req, res) =>
  res.cookie("tenant", tenantOf(req) ?? crypto.randomUUID(), { httpOnly: true, sameSite: "lax" }).send(PAGE),
);
app.get("/page.js", (_, res) => res.type("js").send(outputFiles[0].text));
app.use("/turns", (req, res, next) => (tenantOf(req) ? next() : res.sendStatus(401)));

app.post("/turns/:turn", async (req, res) => {
  const { question, earlier } = Turn.parse(req.body);
  // The history comes from the server, so a browser cannot invent a tool's result.
  const jobs = await Promise.all(earlier.map((turn) => queue.getJob(jobIdOf(req, turn))));
  const turns = jobs.map((job) => job?.returnValue ?? []);
  while (JSON.stringify(turns).length > HISTORY_LENGTH_MAX) turns.shift();
  const history = turns.flat();
  await queue.add("turn", { tenant: tenantOf(req), question, history }, { jobId: jobIdOf(req) });
  res.sendStatus(204);
});

app.get("/turns/:turn", (req, res) => sendWatch(queue, jobIdOf(req), res));

app.post("/turns/:turn/stop", async (req, res) => res.json(await queue.cancel(jobIdOf(req), "Stopped")));

app.post("/turns/:turn/decision", async (req, res) => {
  const { id, approved } = Decision.parse(req.body);
  res.json(await queue.send(jobIdOf(req), id, approved, { key: id }));
});

app.use((error, _req, res, next) => (error instanceof z.ZodError ? res.sendStatus(400) : next(error)));

const server = app.listen(Number(process.env.PORT ?? 3000), "127.0.0.1", (error) => {
  if (error) throw error;
  console.log(`Open http://127.0.0.1:${server.address().port}/`);
});
closeOnSignal([server, queue]);
