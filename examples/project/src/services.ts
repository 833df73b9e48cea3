/** Stand-ins for your database, providers and error tracker. Tests replace single methods. */

import { AsyncLocalStorage } from "node:async_hooks";

export interface Tenant {
  readonly id: string;
  readonly owner: string;
}

const TENANTS: readonly Tenant[] = [
  { id: "acme", owner: "owner@acme.example" },
  { id: "globex", owner: "owner@globex.example" },
];

/** The prefix of every log line that the current job writes. */
export const logPrefix = new AsyncLocalStorage<string>();

function log(message: string): void {
  console.log(`[${logPrefix.getStore()}] ${message}`);
}

export const database = {
  listTenants: async () => TENANTS,
  findTenant: async (id: string | undefined) => TENANTS.find((tenant) => tenant.id === id),
  activate: async (tenant: Tenant, email: string) => log(`Activated ${email} at ${tenant.id}`),
};

export const mailer = {
  send: async (to: string, subject: string) => log(`Mailed "${subject}" to ${to}`),
};

const charges = new Set<string>();

export const payments = {
  /** Pass the key to your provider as the idempotency key. */
  async charge(key: string, plan: string) {
    charges.add(key);
    log(`Charged the ${plan} plan`);
  },
  /** An undo also runs for a step that failed, so the charge may not exist. */
  async refund(chargeKey: string) {
    if (charges.delete(chargeKey)) log("Refunded");
  },
};

export const errorTracker = {
  capture: (error: unknown, tags: object) => console.error(tags, error),
};
