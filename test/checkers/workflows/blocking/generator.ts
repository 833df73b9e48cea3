/** Turns a seed into a shop's orders, the outages that they meet, and what happens meanwhile. Times are in minutes. */

import { Draw } from "../../runner/draw.ts";

/** The `database` is what a middleware reads before every run. */
const SERVICES = ["payments", "warehouse", "carrier", "invoices", "mail", "database"] as const;
export type Service = (typeof SERVICES)[number];

export const HOUR = 60;

export interface Order {
  readonly id: string;
  readonly placedAt: number;
  /** The stock is reserved beside the charge, or after it. */
  readonly isParallel: boolean;
  readonly charge: "run" | "workflow";
  readonly ship: "run" | "shield" | "workflow" | "job" | "children";
  readonly invoice: "run" | "limiter" | "job";
  /** How it is added. A webhook with a deduplication ID is delivered twice. */
  readonly add: "plain" | "lane" | "deduplication";
  /** The message that its review waits for. */
  readonly review: { readonly name: "approve" | "reject"; readonly at: number } | undefined;
  readonly hasBadAddress: boolean;
  readonly cancelAt: number | undefined;
  readonly deadline: number | undefined;
}

export interface Outage {
  readonly service: Service;
  readonly from: number;
  readonly until: number;
  /** The provider does the work, and fails only to reply. */
  readonly losesReplies: boolean;
}

export interface Program {
  readonly seed: number;
  readonly orders: readonly Order[];
  readonly outages: readonly Outage[];
  /** Every provider also loses the first reply for each key. */
  readonly losesFirstReplies: boolean;
  /** Every provider refuses a step's first call with a rate limit, whose wait a crash or an old worker would lose. */
  readonly limitsFirstCalls: boolean;
  /** The definition of the plain children has `attempts`, of which an old worker would undo an order. */
  readonly limitsChildren: "and keeps them" | "and deletes them" | undefined;
  readonly hasAsyncCodec: boolean;
  readonly hasOrderedLanes: boolean;
  /** A worker dies after this many more commands. */
  readonly crashes: readonly { readonly at: number; readonly afterCalls: number }[];
  /** A worker of the latest release joins, or replaces the others for an hour, once no order is running. */
  readonly oldWorker: "joins" | "replaces" | undefined;
  /** The handlers run in a thread. If it `crashes`, an outage of the invoices ends that thread. */
  readonly sandbox: "runs" | "crashes" | undefined;
  /** The one thing that the operator does afterwards, and only if some tries have stopped. */
  readonly action: "resume all" | "retry each";
  /** Instead, the operator cancels by force each order that is blocked at an undo, and retries its clean-up. */
  readonly forcesUndos: boolean;
}

export function generateProgram(seed: number, isSandboxed: boolean): Program {
  const { chance, int, oneOf, times } = new Draw(seed, 1);
  const sometime = () => oneOf(int(0, 5), int(0, 3 * HOUR), int(0, (isSandboxed ? 6 : 50) * HOUR));
  const outages = times<Outage>(1, 2, () => {
    const from = oneOf(0, 0, sometime());
    const length = oneOf(int(HOUR, 6 * HOUR), int(HOUR, 20 * HOUR), int(21 * HOUR, (isSandboxed ? 26 : 72) * HOUR));
    return { service: oneOf(...SERVICES), from, until: from + length, losesReplies: chance(0.4) };
  });
  const orders = times<Order>(1, isSandboxed ? 2 : 3, (at) => {
    const placedAt = int(0, 10);
    return {
      id: `order-${at}`,
      placedAt,
      isParallel: chance(),
      charge: oneOf("run", "run", "workflow"),
      ship: oneOf("run", "shield", "workflow", "job", "children"),
      invoice: oneOf("run", isSandboxed ? "run" : "limiter", "job"),
      add: oneOf("plain", "lane", "deduplication"),
      review: chance(0.3) ? { name: oneOf("approve", "approve", "reject"), at: placedAt + sometime() } : undefined,
      hasBadAddress: chance(0.15),
      cancelAt: chance(0.3) ? placedAt + sometime() : undefined,
      deadline: chance(0.15) ? 1 + sometime() : undefined,
    };
  });
  const inProcess = !isSandboxed;
  const program: Program = {
    seed,
    orders,
    outages,
    losesFirstReplies: chance(),
    hasAsyncCodec: chance(0.3),
    hasOrderedLanes: chance(0.2),
    crashes: inProcess && chance(0.3) ? times(1, 2, () => ({ at: sometime(), afterCalls: int(0, 30) })) : [],
    oldWorker: inProcess && chance(0.35) ? oneOf("joins", "replaces") : undefined,
    sandbox: inProcess ? undefined : oneOf("runs", "crashes"),
    action: oneOf("resume all", "retry each"),
    forcesUndos: chance(),
    limitsFirstCalls: false,
    limitsChildren: undefined,
  };
  const isCurrent = program.oldWorker === undefined;
  return {
    ...program,
    limitsFirstCalls: program.crashes.length === 0 && isCurrent && chance(),
    limitsChildren: isCurrent && chance() ? oneOf("and keeps them", "and deletes them") : undefined,
  };
}

/** The programs with one part or feature less. */
export function smallerPrograms(program: Program): Program[] {
  const { orders, outages } = program;
  const plain: Partial<Order>[] = [
    { isParallel: false },
    { charge: "run" },
    { ship: "run" },
    { invoice: "run" },
    { add: "plain" },
    { review: undefined },
    { hasBadAddress: false },
    { cancelAt: undefined },
    { deadline: undefined },
  ];
  const simpler: Partial<Program>[] = [
    ...orders.map((_, at) => ({ orders: orders.toSpliced(at, 1) })),
    ...outages.map((_, at) => ({ outages: outages.toSpliced(at, 1) })),
    { losesFirstReplies: false },
    { hasAsyncCodec: false },
    { hasOrderedLanes: false },
    { limitsFirstCalls: false },
    { limitsChildren: undefined },
    { crashes: [] },
    { forcesUndos: false },
    { oldWorker: undefined },
    ...orders.flatMap((order, at) => plain.map((part) => ({ orders: orders.with(at, { ...order, ...part }) }))),
  ];
  return simpler
    .map((part) => ({ ...program, ...part }))
    .filter((less) => JSON.stringify(less) !== JSON.stringify(program));
}
