/** Runs the assistant. If you kill this process, another worker takes over when the short lease ends. */

import { closeOnSignal, Worker } from "echomq";
import { assistant, quota } from "./assistant.mjs";
import { chat } from "./queues.mjs";

// Completed turns stand in for your database of chats.
const kept = { removeOnComplete: { age: "1d" }, keepOutput: "1d" };

const worker = new Worker(
  chat,
  { turn: assistant },
  { ...kept, concurrency: 100, lease: "5s", heartbeatInterval: "1s" },
);

// The stop button cancels a turn, which is no failure.
worker.on("dead", (job, { reason, error }) => {
  if (reason !== "cancelled") console.error(`Turn ${job.id} failed: ${String(error)}`);
});

closeOnSignal([worker, quota]);
