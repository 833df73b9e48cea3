/**
 * The code under test: a sign-up that queues its mail. Tests inject the connection.
 */

import { defineQueue, Queue, Worker } from "echomq";

const mail = defineQueue("mail", {
  jobs: { welcome: {}, tips: {} },
  defaultJobOptions: { attempts: 4, backoff: { type: "fixed", delay: "1h" } },
});

/** In production, call this with `{ connection: "valkey://…", send }`. */
export function createSignup({ connection, send }) {
  const queue = new Queue(mail, { connection });
  // A job can run again after a crash, so its ID is the mail's idempotency key.
  const deliver = ({ id, name, data }) => send(name, data.to, id);
  const worker = new Worker(mail, mail.handlers({ welcome: deliver, tips: deliver }), { connection });
  return {
    async signUp(user) {
      const once = (name) => ({ id: `${name} ${user.email}`, ttl: "30d" });
      await queue.add("welcome", { to: user.email }, { deduplication: once("welcome") });
      await queue.add("tips", { to: user.email }, { delay: "6h", deduplication: once("tips") });
    },
    async close() {
      await worker.close({ timeout: 0 });
      await queue.close();
    },
  };
}
