/** Stand-ins for your database and providers. Tests replace single methods. */

import { log } from "./log.ts";

export interface Tenant {
  readonly id: string;
  readonly owner: string;
}

const TENANTS: readonly Tenant[] = [
  { id: "acme", owner: "owner@acme.example" },
  { id: "globex", owner: "owner@globex.example" },
];

export const database = {
  listTenants: async () => TENANTS,
  findTenant: async (id: string | undefined) => TENANTS.find((tenant) => tenant.id === id),
  activate: async (tenant: Tenant, email: string) => log.info(`Activated ${email} at ${tenant.id}`),
  deactivate: async (tenantId: string, email: string) => log.info(`Deactivated ${email} at ${tenantId}`),
};

export const mailer = {
  /** Pass the key to your provider as the idempotency key. */
  send: async (to: string, subject: string, _key: string) => log.info(`Mailed '${subject}' to ${to}`),
};

const charges = new Set<string>();

export const payments = {
  /** Pass the key to your provider as the idempotency key. Throw only for an error that a retry can fix. */
  async charge(key: string, plan: string): Promise<"paid" | "declined"> {
    charges.add(key);
    log.info(`Charged the ${plan} plan`);
    return "paid";
  },
  /** An undo also runs for a step that failed, so the charge may not exist. */
  async refund(chargeKey: string) {
    if (charges.delete(chargeKey)) log.info("Refunded");
  },
};
