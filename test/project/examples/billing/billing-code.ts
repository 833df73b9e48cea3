/** Loads `examples/billing` against the sources, so that tests run the code that readers copy. */

import assert from "node:assert/strict";
import { onTestFinished, vi } from "vitest";
import * as api from "../../../../src/index.ts";
import { checkFaults, createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { runInScope } from "../../docs/load-recipe.ts";
import { readText } from "../../tidy/repository.ts";

export const FOLDER = "examples/billing";

export interface Subscription {
  readonly customer: string;
  readonly startDate: string;
  readonly tz: string;
}

interface PaymentEvent {
  readonly id: string;
  readonly invoice: string;
}

export interface Services {
  readonly db: {
    readonly plans: Map<string, { name: string; cents: number }>;
    readonly suspensions: Map<string, string>;
    countSent(campaign: string): Promise<number>;
  };
  readonly payments: {
    readonly invoices: Map<string, { customer: string; date: number }>;
    createInvoice(id: string, invoice: object): Promise<void>;
    pay(id: string): PaymentEvent;
  };
  readonly mailer: {
    readonly mails: Map<string, { customer: string; subject: string; at: number }>;
    send(key: string, mail: object): Promise<void>;
  };
}

type Handlers = api.Handlers<Record<string, unknown>>;

export interface Billing extends Record<"billing" | "campaigns", api.QueueDefinition> {
  createServices(): Services;
  subscribe(queue: api.Queue, subscription: Subscription): Promise<unknown>;
  billingHandlers(services: Services): Handlers;
  receivePayment(queue: api.Queue, event: PaymentEvent): Promise<string>;
  createQuota(max: number, connection: api.Engine): api.Limiter;
  campaignHandlers(services: Services & { quota: api.Limiter }): Handlers;
  startCampaign(queue: api.Queue, campaign: string, customers: string[]): Promise<unknown>;
  cancelCampaign(queue: api.Queue, campaign: string): Promise<number>;
}

/** Replaces one piece of the code, to show that a test notices. */
export type Edit = readonly [from: string, to: string];

const CREATE_SERVICES = `
export const createServices = () => ({ db: new Database(), payments: new Payments(), mailer: new Mailer() });`;

/** Runs the example's modules, and then `program` if there is one. */
export async function loadBilling([from, to]: Edit = ["", ""], program?: "check.mjs"): Promise<Billing> {
  const files = ["billing.mjs", "campaign.mjs", "services.mjs", program ?? []].flat();
  const code = files.map((file) => readText(`${FOLDER}/${file}`)).join("\n") + CREATE_SERVICES;
  if (!code.includes(from)) throw new Error(`The example no longer contains: ${from}`);
  const names = [...code.matchAll(/^export \w+ (\w+)/gm)].map(([, name]) => name!);
  const scope = { ...api, assert, checkFaults, console: { log() {} } };
  return await runInScope(code.replace(from, to).replaceAll(/^export /gm, ""), scope, names);
}

/** Loads the example beside a world that `Date.now` follows until the test ends. */
export async function startWorld(now: string, edit?: Edit) {
  const code = await loadBilling(edit);
  const world = createTestWorld({ now: Date.parse(now) });
  const date = vi.spyOn(Date, "now").mockImplementation(() => world.clock.now());
  onTestFinished(async () => {
    await world.close();
    date.mockRestore();
  });
  return { code, world, services: code.createServices() };
}
