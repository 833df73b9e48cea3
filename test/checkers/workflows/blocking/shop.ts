/**
 * The shop's providers, definitions and handlers. A sandbox loads this file on its own, so it
 * imports only types.
 */

import type * as Api from "../../../../src/index.ts";
import type { Order, Outage, Program, Service } from "./generator.ts";

export type Effect = "charge" | "refund" | "reserve" | "release" | "label" | "ship" | "void" | "invoice" | "notice";

/** What the providers know. They know nothing of jobs. Times are in minutes. */
export interface Books {
  now: number;
  outages: readonly Outage[];
  /** The effects, each once for its key. */
  readonly effects: { readonly order: string; readonly effect: Effect; readonly key: string; readonly at: number }[];
  /** When each key was first and last sent, whether or not its provider was up. */
  readonly keys: Record<string, { order: string; effect: Effect; firstAt: number; lastAt: number }>;
  /** The keys of the steps and undos that were refused with a rate limit, and the ms that each had to wait. */
  readonly refusals: Record<string, number>;
}

const RATE_LIMIT_MS = 5000;

/** Changes the books. It throws once its process has crashed, so that leftover code has no effects. */
export type WithBooks = (change: (books: Books) => void) => void;

const PROVIDERS: Record<Effect, Service> = {
  charge: "payments",
  refund: "payments",
  reserve: "warehouse",
  release: "warehouse",
  label: "carrier",
  ship: "carrier",
  void: "carrier",
  invoice: "invoices",
  notice: "mail",
};

/** An undo does nothing unless there is something to reverse. */
const REVERSES: Partial<Record<Effect, Effect[]>> = {
  refund: ["charge"],
  release: ["reserve"],
  void: ["label", "ship"],
};

function callProvider(books: Books, program: Program, call: { order: string; effect: Effect; key: string }): void {
  const { order, effect, key } = call;
  const { now, effects, keys } = books;
  if (!(effect in PROVIDERS)) throw new Error(`Add the effect ${effect} to PROVIDERS`);
  const outage = books.outages.find(({ service }) => service === PROVIDERS[effect]);
  const isFirst = keys[key] === undefined;
  keys[key] = { order, effect, firstAt: keys[key]?.firstAt ?? now, lastAt: now };
  const isNeeded = REVERSES[effect]?.some((done) =>
    effects.some((each) => each.order === order && each.effect === done),
  );
  if (outage?.losesReplies !== false && isNeeded !== false && !effects.some((each) => each.key === key))
    effects.push({ ...call, at: now });
  if (outage !== undefined) throw new Error(`The ${outage.service} service is down`);
  if (isFirst && program.losesFirstReplies) throw new Error("ECONNRESET");
}

function refuseOnce(api: typeof Api, { refusals }: Books, key: string): void {
  if (key in refusals) return;
  refusals[key] = RATE_LIMIT_MS;
  throw new api.RateLimitError(RATE_LIMIT_MS);
}

export function defineShop({ defineQueue, typed }: typeof Api, { hasAsyncCodec, limitsChildren }: Program) {
  const [data, empty] = [typed<Order>(), typed<undefined>()];
  const codec: Api.Codec = {
    name: "async",
    encode: async (value) => JSON.stringify(await value),
    decode: async (bytes) => JSON.parse(await Promise.resolve(new TextDecoder().decode(bytes))) as unknown,
  };
  const shared = hasAsyncCodec ? { codec } : {};
  const setting = { ifExhausted: "block" } as const;
  const plain = limitsChildren
    ? { data, opts: { attempts: 3, removeOnFail: limitsChildren === "and deletes them" } }
    : { data };
  return {
    orders: defineQueue("orders", {
      workflows: { order: { data, messages: { approve: empty, reject: empty }, ...setting } },
      ...shared,
    }),
    parts: defineQueue("parts", {
      workflows: { charge: { data, ...setting }, ship: { data, ...setting } },
      jobs: { parcel: plain, invoice: plain },
      ...shared,
    }),
  };
}

export interface Host {
  readonly api: typeof Api;
  readonly program: Program;
  readonly withBooks: WithBooks;
  readonly limiter?: Api.Limiter;
}

export function shopHandlers({ api, program, withBooks, limiter }: Host) {
  const { orders, parts } = defineShop(api, program);
  const doing =
    (effect: Effect, { id, hasBadAddress }: Order) =>
    ({ key }: { readonly key: string }): void => {
      if (effect === "ship" && hasBadAddress) throw new api.UnrecoverableError("No such address");
      // The key of a plain job is its ID.
      if (program.limitsFirstCalls && key.includes(":")) withBooks((books) => refuseOnce(api, books, key));
      try {
        withBooks((books) => callProvider(books, program, { order: id, effect, key }));
      } catch (error) {
        if (effect === "invoice" && program.sandbox === "crashes" && /is down/.test(String(error))) process.exit(1);
        throw error;
      }
    };
  const withDatabase: Api.Middleware = (_job, _context, next) => {
    withBooks(({ outages }) => {
      if (outages.some(({ service }) => service === "database")) throw new Error("The database is down");
    });
    return next();
  };

  function charge(step: Api.Step, order: Order): Promise<unknown> {
    const undo = doing("refund", order);
    if (order.charge === "workflow") return step.call("charge", parts.job("charge", order), { undo });
    return step.run("charge", doing("charge", order), { undo });
  }

  /** The carrier may have taken a parcel whose reply was lost, so an undo covers the time until the commit. */
  async function ship({ step, children }: Api.Context, order: Order): Promise<unknown> {
    const undo = doing("void", order);
    const send = (step: Api.Step) => step.run("ship", doing("ship", order), { commit: true, undo });
    if (order.ship === "run") return await send(step);
    if (order.ship === "shield") return await step.shield(send);
    if (order.ship === "workflow") return await step.call("ship", parts.job("ship", order), { commit: true });
    if (order.ship === "job") return await step.call("ship", parts.job("parcel", order), { commit: true, undo });
    await step.run("label", doing("label", order), { undo });
    await children.run({ parcel: parts.job("parcel", order) });
    return await step.run("shipped", () => {}, { commit: true });
  }

  function invoice(context: Api.Context, order: Order): Promise<unknown> {
    const work = doing("invoice", order);
    if (order.invoice === "job") return context.step.call("invoice", parts.job("invoice", order));
    if (order.invoice === "run" || limiter === undefined) return context.step.run("invoice", work);
    return context.step.run("invoice", (attempt) => limiter.run(context, () => work(attempt)));
  }

  async function order(data: Order, context: Api.Context): Promise<void> {
    const { step } = context;
    await step.onFailure("notice", doing("notice", data));
    const reserve = () => step.run("reserve", doing("reserve", data), { undo: doing("release", data) });
    if (data.isParallel) await Promise.all([charge(step, data), reserve()]);
    else await charge(step, data).then(reserve);
    const review = data.review && (await step.wait("review", { for: ["approve", "reject"] }));
    if (review?.name === "reject") return await step.rollback("rejected");
    await ship(context, data);
    await invoice(context, data);
    await step.sleep("returns", "6h");
  }

  const use = [withDatabase];
  return {
    orders: orders.handlers({ order: ({ data }, context) => order(data, context) }, { use }),
    parts: parts.handlers(
      {
        charge: ({ data }, { step }) => step.run("charge", doing("charge", data), { undo: doing("refund", data) }),
        ship: ({ data }, { step }) => step.run("ship", doing("ship", data), { undo: doing("void", data) }),
        parcel: ({ id, data }) => doing("ship", data)({ key: id }),
        invoice: ({ id, data }) => doing("invoice", data)({ key: id }),
      },
      { use },
    ),
    definitions: { orders, parts },
  };
}
