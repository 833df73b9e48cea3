/** Turns a seed into a shop's orders, the outages that they meet, and what customers and the operator do meanwhile. */

import { Draw } from "../../runner/draw.ts";

/** The `database` is what a middleware reads before every run. */
const SERVICES = ["payments", "shipping", "invoices", "database"] as const;
export type Service = (typeof SERVICES)[number];

/** `failing` lasts until the attempts are used up. In `dead`, the services are still down. */
export const PHASES = ["healthy", "failing", "dead", "recovering"] as const;
export type Phase = (typeof PHASES)[number];

export interface Order {
  readonly id: string;
  /** With `send`, the approval adds the job, which can then have successors. */
  readonly start: "add" | "send";
  readonly approval: "before the charge" | "after the charge";
  readonly charge: "run" | "call";
  readonly ship: "run" | "call" | "children";
  /** Its handler throws once outside any step, well after the last outage. */
  readonly stumbles: boolean;
  /** If its shipment fails, it rolls back and completes. */
  readonly givesUp: boolean;
  /** The operator cancels its dead shipment between a bulk retry and the end of the pause, or deletes the order. */
  readonly fate: "shipment cancelled" | "removed" | undefined;
}

/** An approval can be repeated, as a webhook is. */
type Deed = "place" | "approve" | "ask" | "cancel" | "cancel by tag" | "cancel by lane" | "crash";

export interface Action {
  readonly do: Deed;
  readonly order: string;
  readonly outage: number;
  readonly phase: Phase;
  readonly afterUnits: number;
}

export interface Outage {
  readonly down: readonly Service[];
  /** The payment provider charges, and fails only to reply. */
  readonly losesReplies: boolean;
  readonly pauses: boolean;
}

export interface Program {
  readonly seed: number;
  readonly orders: readonly Order[];
  readonly outages: readonly Outage[];
  readonly actions: readonly Action[];
  readonly messages: "redeliver" | "discard" | undefined;
  /** Otherwise failed refunds stay on the operator's list. */
  readonly repeatsCleanUps: boolean;
  /** The operator retries the jobs of this name first, as with a queue of their own. */
  readonly retriesFirst: "order" | "charge" | "ship" | undefined;
  /** Refunded orders are started over with `retryJobs`, and otherwise with `retry`. */
  readonly rerunsInBulk: boolean;
  readonly latencyMs: number;
}

export function generateProgram(seed: number, isVirtual: boolean): Program {
  const { chance, int, oneOf, times } = new Draw(seed, 1);
  const hasCrashes = chance(0.3);
  const outages = times(1, 2, () => ({
    down: [...new Set(times(1, 2, () => oneOf("shipping", ...SERVICES)))],
    losesReplies: chance(0.3),
    pauses: chance(0.3),
  }));
  const orders = times<Order>(3, 6, (at) => ({
    id: `order-${at}`,
    start: oneOf("add", "add", "send"),
    approval: oneOf("before the charge", "after the charge", "after the charge"),
    charge: oneOf("run", "run", "call"),
    ship: oneOf("run", "call", "children"),
    // A crash or a slow machine can outlast its last sleep. It then never suspends, and keeps its failures.
    stumbles: chance() && isVirtual && !hasCrashes,
    // A rollback that fails needs a single retry, which is not part of the recovery procedure.
    givesUp: chance(0.3) && !outages.some(({ down }) => down.includes("payments") || down.includes("database")),
    fate: oneOf("shipment cancelled", "removed", undefined),
  }));
  const actions = orders.flatMap(({ id: order }): Action[] => {
    const sometime = (deed: Deed, phase: Phase = oneOf("dead", ...PHASES)): Action => {
      return { do: deed, order, outage: int(0, outages.length - 1), phase, afterUnits: oneOf(0, int(0, 8)) };
    };
    return [
      { ...sometime("place", oneOf("healthy", "failing")), outage: 0 },
      ...times(0, 3, () => sometime("approve", oneOf("failing", ...PHASES))),
      ...times(0, 3, () => sometime("ask")),
      ...(chance(0.4) ? [sometime(oneOf("cancel", "cancel by tag", "cancel by lane"))] : []),
      ...(hasCrashes && chance(0.4) ? [sometime("crash")] : []),
    ];
  });
  const messages = oneOf("redeliver", "redeliver", "discard", undefined);
  return {
    seed,
    orders,
    outages,
    actions,
    messages,
    repeatsCleanUps: chance(0.7),
    latencyMs: oneOf(0, 0, 3),
    retriesFirst: chance() ? undefined : oneOf("order", "order", "charge", "ship"),
    rerunsInBulk: chance(),
  };
}

/** The programs with one order, outage or action less. */
export function smallerPrograms(program: Program): Program[] {
  const { orders, outages, actions } = program;
  return [
    ...orders.map(({ id }, at) => ({
      ...program,
      orders: orders.toSpliced(at, 1),
      actions: actions.filter(({ order }) => order !== id),
    })),
    ...(outages.length > 1 ? [{ ...program, outages: outages.slice(0, -1) }] : []),
    ...actions.map((_, at) => ({ ...program, actions: actions.toSpliced(at, 1) })),
  ];
}
