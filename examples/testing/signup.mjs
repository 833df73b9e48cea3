/**
 * The code under test: a sign-up that queues its mail. Tests inject the connection.
 */

import { Queue, Worker } from "echomq";

/** In production, call this with `{ connection: "valkey://…", send }`. */
export function createSignup({ connection, send }) {
  const mail = new Queue("mail", { connection, defaultJobOptions: { attempts: 4 } });
  const worker = new Worker("mail", ({ name, data }) => send(name, data.to), {
    connection,
    backoff: { type: "fixed", delay: "1h" },
  });
  return {
    async signUp(user) {
      const once = (name) => ({ id: `${name} ${user.email}`, ttl: "30d" });
      await mail.add("welcome", { to: user.email }, { deduplication: once("welcome") });
      await mail.add("tips", { to: user.email }, { delay: "6h", deduplication: once("tips") });
    },
    async close() {
      await worker.close({ timeout: 0 });
      await mail.close();
    },
  };
}
