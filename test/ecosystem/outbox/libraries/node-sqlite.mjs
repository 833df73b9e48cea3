/** The guide's recipe for `node:sqlite`. Prints what happened. */

import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Queue } from "../../../../dist/index.js";
import { Outbox, OutboxRelay, outboxMigration } from "../../../../dist/integrations/outbox/index.js";

const path = join(process.argv[2], "builtin.db");
const [db, own] = [new DatabaseSync(path), new DatabaseSync(path)];
const connection = "memory:sqlite";
const problems = [];
const logger = { ...console, warn: (message, fields) => problems.push(fields?.code ?? message) };
const mail = new Outbox("mail", { logger });
const queue = new Queue("mail", { connection });
db.exec(outboxMigration("sqlite"));

for (const end of ["ROLLBACK", "COMMIT"]) {
  db.exec("BEGIN IMMEDIATE");
  void mail.add(db, "a", end);
  db.exec(end);
}
const warnedInside = problems.length;
void mail.add(db, "a", "outside");

// The relay's first attempts find the database locked.
db.exec("BEGIN IMMEDIATE");
const relay = new OutboxRelay({ database: own, connection, logger });
await queue.count();
db.exec("COMMIT");
await new Promise((resolve) => relay.once("relayed", resolve));
const jobs = (await queue.getJobs("pending", 0, 9, true)).map((job) => job.data);
console.log(JSON.stringify({ jobs, warnedInside, problems, stats: await relay.stats() }));
await Promise.all([relay.close(), queue.close()]);
