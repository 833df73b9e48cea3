/**
 * Answers "why did Bob get no invoice in March?" three months later, in SQL and in the dashboard. It runs on a virtual
 * clock, without a server. Press Enter to stop it.
 *
 *   node examples/billing/no-invoice.mjs
 */

import { once } from "node:events";
import { mkdtempDisposableSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Archiver } from "echomq";
import { createDashboard } from "echomq/dashboard";
import { createTestWorld } from "echomq/testing";
import { billing, billingHandlers, receivePayment, subscribe } from "./billing.mjs";
import { Database, Mailer, Payments } from "./services.mjs";

using folder = mkdtempDisposableSync(join(tmpdir(), "billing-"));
const file = join(folder.path, "history.db");
const history = `sqlite:${file}`;

await using world = createTestWorld({ now: Date.parse("2027-01-14T12:00Z") });
const { connection } = world;
const [db, payments, mailer] = [new Database(), new Payments(), new Mailer()];
// A real worker archives by itself. This one leaves that for later, because a virtual clock does not wait for a file.
world.worker(billing, billingHandlers({ db, payments, mailer }), { history: false });
const queue = world.queue(billing, { history: false });
for (const customer of ["ada", "bob"]) {
  await subscribe(queue, { customer, startDate: "2027-01-15 09:00", tz: "Europe/Berlin" });
}

// Bob is on the free plan only in March, so by June his account no longer shows why.
for (const month of ["01", "02", "03", "04", "05", "06"]) {
  db.plans.set("bob", month === "03" ? { name: "free", cents: 0 } : { name: "pro", cents: 1900 });
  await world.advance(Date.parse(`2027-${month}-16`) - world.clock.now());
  for (const [id, { isPaid }] of payments.invoices) if (!isPaid) await receivePayment(queue, payments.pay(id));
}
await world.drain();
await using archiver = new Archiver(billing, { connection, history });
await archiver.flush();

using database = new DatabaseSync(file, { readOnly: true });
const why = `
  SELECT e.finished_at, e.ending, e.result, s.name AS step, s.result AS step_result
  FROM echomq_endings e LEFT JOIN echomq_steps s USING (queue, id, sequence)
  WHERE e.queue = 'billing' AND e.scheduler_id = 'plan:bob'
    AND e.created_at >= '2027-03-01' AND e.created_at < '2027-04-01'
  ORDER BY e.sequence, s.position`;
console.table(database.prepare(why).all());

const dashboard = createDashboard({ connection, history, queues: [billing], readOnly: true, authorize: () => true });
const server = createServer(dashboard.node).listen(0, "127.0.0.1");
await once(server, "listening");
const march = { since: Date.parse("2027-03-01"), until: Date.parse("2027-04-01") - 1 };
const search = new URLSearchParams({ queue: "billing", tag: "customer:bob", ...march });
console.log(`In a browser: http://127.0.0.1:${server.address().port}/#/history?${search}\nPress Enter to stop.`);

await once(process.stdin, "readable");
process.stdin.destroy();
server.close().closeAllConnections();
await dashboard.close();
