/** A shop with a payment provider and a database, for scenarios that differ only in their handler. */

import assert from "node:assert/strict";
import { defineQueue, type EchoMQError } from "../../../../../src/index.ts";
import {
  type CheckFaultsOptions,
  checkFaults,
  type FaultScenario,
  type FaultTools,
} from "../../../../../src/integrations/testing/index.ts";

export const jobs = defineQueue("jobs", { jobs: { bill: {} } });
export const shop = defineQueue("shop", { workflows: { order: { ifExhausted: "block" } } });

type Order = Parameters<typeof shop.handlers>[0]["order"];
type Fakes = ReturnType<typeof createFakes>;

export function createFakes({ service }: FaultTools) {
  const charges = new Map<unknown, number>();
  const rows = new Map<string, unknown>();
  return {
    rows,
    paid: () => [...charges.values()].reduce((sum, euros) => sum + euros, 0),
    pay: service("pay", {
      charge: async (euros: number, key?: string) => void charges.set(key ?? Symbol(), euros),
      refund: async (key: string) => void charges.delete(key),
    }),
    db: service("db", {
      get: async (id: string) => rows.get(id),
      set: async (id: string, value: unknown) => void rows.set(id, value),
    }),
  };
}

/** A plain job that must charge 30 euros. */
export function billing(bill: (fakes: Fakes, id: string) => unknown): FaultScenario {
  return async (world, tools) => {
    const fakes = createFakes(tools);
    world.worker(jobs, jobs.handlers({ bill: (job) => bill(fakes, job.id) }));
    await world.queue(jobs).add("bill", {});
    await world.drain();
    assert.equal(fakes.paid(), 30);
  };
}

/** A workflow that must charge 30 euros. */
export function ordering(
  order: (fakes: Fakes, step: Parameters<Order>[1]["step"], signal: AbortSignal) => Promise<unknown>,
  atEnd?: (fakes: Fakes) => void,
): FaultScenario {
  return async (world, tools) => {
    const fakes = createFakes(tools);
    if (atEnd !== undefined) tools.atEnd(() => atEnd(fakes));
    world.worker(shop, shop.handlers({ order: (_job, { step, signal }) => order(fakes, step, signal) }));
    await world.queue(shop).addAndWait("order", {});
    assert.equal(fakes.paid(), 30);
  };
}

export function failureOf(scenario: FaultScenario, options?: CheckFaultsOptions): Promise<EchoMQError> {
  return checkFaults(scenario, options).then(
    () => assert.fail("the check passed"),
    (error: EchoMQError) => error,
  );
}
