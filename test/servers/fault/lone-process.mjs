/**
 * A program with a queue and a worker but no listeners, to test what it does and logs during an outage.
 *
 * It uses the built package, as a user's program does, and replies to each command from its parent.
 */

import { Queue, Worker } from "echomq";

const connection = process.argv[2];
let completed = 0;
const queue = new Queue("mail", { connection });
const worker = new Worker(
  "mail",
  () => {
    completed += 1;
  },
  { connection },
);

const words = {
  async add() {
    await queue.add("letter", {}, { retryOnDisconnect: true });
    return "added";
  },
  completed: () => completed,
  health: () => worker.health().isConsuming,
  /** Processor time of this process so far, in ms. */
  cpu() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
  async close() {
    await worker.close();
    await queue.close();
    process.disconnect();
  },
};

async function response(word) {
  const reply = await words[word]();
  if (process.connected) process.send(reply);
}

process.on("message", (word) => void response(word));
process.send("begun");
