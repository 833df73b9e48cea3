/** Runs the assistant. The short lease lets another worker take over soon if you kill this one. */

import { Worker } from "echomq";
import { assistant } from "./assistant.mjs";
import { chats } from "./queues.mjs";

await new Worker(chats, chats.handlers({ ask: assistant }), {
  concurrency: 100,
  lease: "3s",
  heartbeatInterval: "500ms",
}).waitUntilReady();
