/** Judges each order by the providers' books, and by what was decided for it. No rule has an exemption. */

import type { Violation } from "../../runner/checker.ts";
import { HOUR, type Order, type Program } from "./generator.ts";
import type { Outcome } from "./player.ts";
import type { Effect } from "./shop.ts";

interface Account extends Outcome {
  readonly program: Program;
  readonly order: Order;
  readonly count: (effect: Effect) => number;
  /** A parcel has left, and the carrier was not told to stop it. */
  readonly isDelivered: boolean;
  readonly ending: string | undefined;
}

const ONCE: readonly Effect[] = [
  "charge",
  "refund",
  "reserve",
  "release",
  "label",
  "ship",
  "void",
  "invoice",
  "notice",
];

const RULES = {
  nothingHappensTwice: ({ count }) => ONCE.every((effect) => count(effect) <= 1),

  deliveriesArePaid: ({ isDelivered, count }) =>
    !isDelivered || (count("charge") === 1 && count("refund") + count("release") === 0),

  othersAreRefunded: ({ isDelivered, count }) =>
    isDelivered || (count("refund") === count("charge") && count("release") === count("reserve")),

  /** Refunding everyone would keep the rules above. */
  onlyDecisionsEndAnOrder({ order, ending, isDelivered, count }) {
    if (ending === "cancelled" || ending === "removed") return order.cancelAt !== undefined;
    if (ending === "forced")
      return (order.cancelAt ?? order.deadline) !== undefined || order.hasBadAddress || order.review?.name === "reject";
    if (ending === "deadline") return order.deadline !== undefined;
    if (ending === "failed") return order.hasBadAddress;
    return ending === "completed" && (order.review?.name === "reject" || (isDelivered && count("invoice") === 1));
  },

  /** A new key would count as a second effect, which `nothingHappensTwice` finds. */
  cleanUpRetriesRunOwedUndos: ({ order, stillOwed }) => !stillOwed.includes(order.id),

  /** The invoice follows the commit. */
  commitsHold: ({ books, order, isDelivered }) =>
    isDelivered || !Object.values(books.keys).some((call) => call.order === order.id && call.effect === "invoice"),

  /** An order that was cancelled before its first step has no hook yet. */
  deathsAreAnnounced: ({ books, order, ending, count }) =>
    ending === "completed"
      ? count("notice") === 0
      : count("notice") === 1 || !Object.values(books.keys).some((call) => call.order === order.id),

  /** Providers forget a key after a day, so only an operator may send it later. */
  noTryOutlivesItsKey: ({ books, order, actedAt = Infinity }) =>
    Object.values(books.keys).every(
      (call) => call.order !== order.id || call.lastAt - call.firstAt < 24 * HOUR || call.lastAt >= actedAt,
    ),

  /** Only the `attempts` of a child's definition stop its tries sooner. */
  shortOutagesNeedNoOperator: ({ program, order, notices }) =>
    notices.every(
      ({ order: id, stopped, at, isOfLimitedChild }) =>
        id !== order.id ||
        stopped !== "expired" ||
        program.outages.some(({ from }) => at - from > (isOfLimitedChild ? -1 : 21 * HOUR)),
    ),

  /** A worker that dies between a write and its event loses that event. */
  somebodyNotices: ({ order, stopped, notices, seen }) =>
    !stopped.includes(order.id) || seen.has("crash") || notices.some((each) => each.order === order.id && each.stopped),
} satisfies Record<string, (account: Account) => boolean>;

export function violationsOf(program: Program, outcome: Outcome): Violation[] {
  const broken = program.orders.flatMap((order) => {
    const count = (effect: Effect) =>
      outcome.books.effects.filter((each) => each.order === order.id && each.effect === effect).length;
    const isDelivered = count("ship") > 0 && count("void") === 0;
    const account = { ...outcome, program, order, count, isDelivered, ending: outcome.endings.get(order.id) };
    return Object.entries(RULES).flatMap(([rule, holds]) => (holds(account) ? [] : { rule, text: order.id }));
  });
  const mismatches = [...outcome.seen].filter((situation) => situation.startsWith("mismatch"));
  return [
    ...outcome.unfinished.map((text) => ({ rule: "everyJobEnds", text })),
    ...outcome.unrecordedWaits.map((text) => ({ rule: "rateLimitWaitsAreRecorded", text })),
    ...mismatches.map((text) => ({ rule: "unchangedCodeMatches", text })),
    ...broken,
  ];
}
