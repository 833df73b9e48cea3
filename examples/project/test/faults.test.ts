/** Runs the real handlers again with each crash, lost reply, outage and cancellation that can strike them. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { checkFaults, type FaultTools } from "echomq/testing";
import billingHandlers from "../src/handlers/billing.ts";
import mailHandlers from "../src/handlers/mail.ts";
import { billing, mail } from "../src/queues.ts";
import { database, mailer, payments, type Tenant } from "../src/services.ts";

/** Replaces the services with new fakes. Like real providers, they ignore a repeat only if its key is the same. */
function installFakes({ service }: FaultTools) {
  const subjects = new Map<string, string>();
  const charges = new Set<string>();
  const accounts = new Set<string>();
  const fakeMailer: typeof mailer = { send: async (_to, subject, key) => void subjects.set(key, subject) };
  const fakePayments: typeof payments = {
    async charge(key) {
      charges.add(key);
      return "paid";
    },
    refund: async (chargeKey) => void charges.delete(chargeKey),
  };
  const fakeDatabase = {
    findTenant: async (id: string) => ({ id, owner: "owner@example.com" }),
    activate: async (_tenant: Tenant, email: string) => void accounts.add(email),
    deactivate: async (_tenantId: string, email: string) => void accounts.delete(email),
  };
  Object.assign(mailer, service("mailer", fakeMailer));
  Object.assign(payments, service("payments", fakePayments));
  Object.assign(database, service("database", fakeDatabase));
  return { subjects, charges, accounts };
}

test("a subscriber pays once, and gets each mail once", async () => {
  await checkFaults(async (world, tools) => {
    const { subjects, charges, accounts } = installFakes(tools);
    tools.atEnd(() => assert.equal(charges.size, accounts.size, "paid if and only if active"));
    world.worker(mail, mailHandlers);
    world.worker(billing, billingHandlers);
    const queue = world.queue(billing);
    const trial = await queue.add("trial", { tenantId: "acme", email: "ada@example.com" });
    await world.drain();
    await queue.send(trial.id, "subscribe", { plan: "yearly" });
    await world.drain();
    assert.equal(charges.size, 1);
    assert.deepEqual([...subjects.values()], ["Welcome", "Your receipt"]);
  });
});

test("each digest is sent once", async () => {
  await checkFaults(async (world, tools) => {
    const { subjects } = installFakes(tools);
    world.worker(mail, mailHandlers);
    await world.queue(mail).addAndWait("digest", { tenantId: "acme" });
    await world.queue(mail).addAndWait("digest", { tenantId: "acme" });
    assert.equal(subjects.size, 2);
  });
});
