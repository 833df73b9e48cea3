// Adds a job in the same transaction as a user. PGlite is an in-process PostgreSQL, so this needs no server.

import { PGlite } from "@electric-sql/pglite";
import { defineQueue, Worker } from "echomq";
import { Outbox, OutboxRelay, outboxMigration } from "echomq/outbox";

const database = new PGlite();
await database.exec(outboxMigration("postgres"));
await database.exec("CREATE TABLE users (email text PRIMARY KEY)");

const mail = defineQueue("mail", { jobs: { welcome: {} } });
const outbox = new Outbox(mail);
const signUp = (email) =>
  database.transaction(async (tx) => {
    await outbox.add(tx, "welcome", { to: email });
    await tx.query("INSERT INTO users VALUES ($1)", [email]);
  });

await signUp("ada@example.com");
await signUp("ada@example.com").catch(() => console.log("second signup rolled back"));

const connection = "memory:";
const relay = new OutboxRelay({ database, connection });
// A job can run again after a crash. Your mail provider ignores a repeated idempotency key.
const sendWelcome = (to, _idempotencyKey) => console.log(`welcome: sent to ${to}`);
const handlers = mail.handlers({ welcome: (job) => sendWelcome(job.data.to, job.id) });
const worker = new Worker(mail, handlers, { connection });
await new Promise((resolve) => worker.once("completed", resolve));
await relay.close();

const { pending, relayed } = await relay.stats();
console.log(`pending: ${pending}, relayed: ${relayed}`);
await worker.close();
await database.close();
