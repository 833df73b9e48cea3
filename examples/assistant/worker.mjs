/** Runs the assistant. If you kill this process, another worker takes over when the short lease ends. */

import { closeOnSignal, Worker } from "echomq";
import { assistant, quota } from "./assistant.mjs";

// Completed turns stand in for your database of chats.
const kept = { removeOnComplete: { age: "1d" }, keepOutput: "1d" };

closeOnSignal([
  new Worker("assistant", assistant, { ...kept, concurrency: 100, lease: "5s", heartbeatInterval: "1s" }),
  quota,
]);
