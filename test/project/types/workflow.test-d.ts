/** Workflows in the job map: the mistakes that the compiler catches, and valid code that it accepts. */

import { expectTypeOf, test } from "vitest";
import {
  type Context,
  type DurationInput,
  type Handler,
  type Handlers,
  type Limiter,
  type Queue,
  type SendArguments,
  type SendOptions,
  type SendOutcome,
  type Step,
  type WithResult,
  Worker,
  type WorkerJob,
  type Workflow,
  type WorkflowContext,
  type WorkflowStep,
} from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";

interface Review {
  approve: { by: string; note?: string };
  reject: undefined;
}

interface Orders {
  order: Workflow<{ id: string }, { result: string; messages: Review; queues: Queues }>;
  audit: Workflow<undefined, { messages: { stop: number } }>;
  plain: { path: string };
}

interface Shipping {
  ship: WithResult<{ id: string }, { tracking: string }>;
  ping: undefined;
}

interface Queues {
  orders: Orders;
  shipping: Shipping;
}

interface Approval {
  readonly name: "approve";
  readonly data: Review["approve"];
}

class Money {
  cents = 0;
  format(): string {
    return String(this.cents);
  }
}

class Secret {
  readonly #text = "";
  get text(): string {
    return this.#text;
  }
}

declare const step: WorkflowStep<Orders["order"]>;
declare const orders: Queue<Orders>;
declare function value<Type>(): Type;

test("a wait accepts only declared messages", async () => {
  // @ts-expect-error the step's name is the message's, and it is misspelled
  await step.wait("aprove");
  // @ts-expect-error also with a timeout
  await step.wait("aprove", { timeout: "1d" });
  // @ts-expect-error a misspelled name in `for`
  await step.wait("review", { for: "aprove" });
  // @ts-expect-error or in its list
  await step.wait("review", { for: ["approve", "rejct"] });
  // @ts-expect-error the message of another job
  await step.wait("stop");
  // @ts-expect-error not a duration
  await step.wait("approve", { timeout: "soon" });
  // @ts-expect-error the workflow declares no messages
  await value<WorkflowStep<Workflow<string>>>().wait("approve");
});

test("the step's name or `for` narrows the reply, and only a timeout makes it optional", async () => {
  expectTypeOf(await step.wait("approve")).toEqualTypeOf<Approval>();
  expectTypeOf(await step.wait(`review-${value<number>()}`, { for: "approve" })).toEqualTypeOf<Approval>();
  expectTypeOf(await step.wait("reject", { for: ["approve"] })).toEqualTypeOf<Approval>();
  expectTypeOf(await step.wait("approve", { timeout: "1d" })).toEqualTypeOf<Approval | undefined>();
  const timeout = value<DurationInput | undefined>();
  expectTypeOf(await step.wait("review", { for: "approve", timeout })).toEqualTypeOf<Approval | undefined>();
  const reply = await step.wait("review", { for: ["approve", "reject"] });
  if (reply.name === "approve") expectTypeOf(reply.data.by).toBeString();
  else expectTypeOf(reply.data).toBeUndefined();
});

test("send accepts the messages of the queue's workflows", async () => {
  await orders.send("id", "approve", { by: "ada" }, { key: "click" });
  await orders.send("id", "reject");
  await orders.send("id", "stop", 1);
  await orders.send("id", "stop", 1, { add: { name: "order", data: { id: "1" }, opts: { lane: "a" } } });
  // @ts-expect-error the added job's data has the wrong type
  await orders.send("id", "stop", 1, { add: { name: "order", data: { id: 1 } } });
  // @ts-expect-error the name is misspelled
  await orders.send("id", "aprove", { by: "ada" });
  // @ts-expect-error the data has the wrong type
  await orders.send("id", "approve", { by: 1 });
  // @ts-expect-error a property is misspelled
  await orders.send("id", "approve", { by: "ada", notes: "" });
  // @ts-expect-error the data is missing
  await orders.send("id", "approve");
  // @ts-expect-error the data of another message
  await orders.send("id", "stop", { by: "ada" });
  // @ts-expect-error a Date is not a string
  await orders.send("id", "approve", { by: "ada", note: new Date() });
});

test("the job that send adds is checked against a map without workflows too", async () => {
  const carts = value<Queue<{ cart: { customer: string }; sweep: { limit?: number } }>>();
  await carts.send("id", "item", 1, { add: { name: "cart", data: { customer: "ada" }, opts: { lane: "a" } } });
  await carts.send("id", "item", 1, { add: { name: "sweep" } });
  await value<Queue>().send("id", "item", 1, { add: { name: value<string>() } });
  // @ts-expect-error the name is misspelled
  await carts.send("id", "item", 1, { add: { name: "crat", data: { customer: "ada" } } });
  // @ts-expect-error the data has the wrong type
  await carts.send<{ item: number }>("id", "item", 1, { add: { name: "cart", data: { customer: 1 } } });
  // @ts-expect-error the data is missing
  await carts.send("id", "item", 1, { add: { name: "cart" } });
});

test("options and arguments that are declared without a job map fit every queue", async () => {
  const carts = value<Queue<{ cart: { customer: string } }>>();
  await carts.send("id", "item", 1, value<SendOptions>());
  await orders.send("id", "stop", 1, value<SendOptions>());
  const forward = <Messages>(...message: SendArguments<Messages>) => carts.send<Messages>("id", ...message);
  await forward<Review>("reject");
});

test("every send can return kept", async () => {
  expectTypeOf(await orders.send("id", "stop", 1, { key: "a" })).toEqualTypeOf<SendOutcome>();
  expectTypeOf<Awaited<ReturnType<Queue["send"]>>>().toEqualTypeOf<SendOutcome>();
  expectTypeOf<"kept">().toExtend<SendOutcome>();
  expectTypeOf(await orders.send("id", "stop", 1, { ifDead: "discard" })).toEqualTypeOf<SendOutcome>();
  const perhaps = value<{ key: string; ifDead?: "keep" }>();
  expectTypeOf(await value<Queue>().send<Review>("id", "reject", undefined, perhaps)).toEqualTypeOf<SendOutcome>();
  // @ts-expect-error the value is misspelled
  await orders.send("id", "stop", 1, { ifDead: "kept" });
  // @ts-expect-error the name is misspelled
  await orders.send("id", "stpo", 1, { ifDead: "keep" });
});

test("a call is checked against the declared queues", async () => {
  const ship = { queueName: "shipping", name: "ship", data: { id: "1" } } as const;
  const shipped = await step.call("a", ship, { undo: ({ result }) => result?.tracking.length, deadline: "1h" });
  expectTypeOf(shipped).toEqualTypeOf<{ tracking: string }>();
  expectTypeOf(await step.call("a", { queueName: "shipping", name: "ping", opts: { attempts: 2 } })).toBeUnknown();
  expectTypeOf(await step.call("a", { ...ship, queueName: "orders", name: "order", children: [ship] })).toBeString();
  // @ts-expect-error there is no such queue
  await step.call("a", { queueName: "shiping", name: "ship", data: { id: "1" } });
  // @ts-expect-error the job of another queue
  await step.call("a", { queueName: "shipping", name: "order", data: { id: "1" } });
  // @ts-expect-error the data has the wrong type
  await step.call("a", { queueName: "shipping", name: "ship", data: { id: 1 } });
  // @ts-expect-error a property is unknown
  await step.call("a", { queueName: "shipping", name: "ship", data: { id: "1", fast: true } });
  // @ts-expect-error the data is missing
  await step.call("a", { queueName: "shipping", name: "ship" });
  // @ts-expect-error so is a child's
  await step.call("a", { ...ship, children: [{ queueName: "shipping", name: "ship" }] });
  // @ts-expect-error the result is not inferred from its use
  const count: number = await step.call("a", ship);
  // @ts-expect-error nor from a type argument
  await step.call<number>("a", ship);
  // @ts-expect-error nor from the undo
  await step.call("a", ship, { undo: ({ result }: { result: number | undefined }) => result ?? count });
  // @ts-expect-error the workflow declares no queues
  await value<WorkflowStep<Orders["audit"]>>().call("a", ship);
});

test("a job can pass its data on to a job with another result", () => {
  void new Worker<Orders>("orders", {
    async order(job, { step }) {
      await value<Queue<Shipping>>().add("ship", job.data);
      await step.run("copy", () => job.data);
      return (await step.call("a", { queueName: "shipping", name: "ship", data: { ...job.data } })).tracking;
    },
  });
});

test("a restart takes the job's data", async () => {
  await step.restart();
  await step.restart({ id: "2" });
  // @ts-expect-error the data has the wrong type
  await step.restart({ id: 2 });
  // @ts-expect-error the data of another job
  await step.restart({ path: "a" });
});

test("a step cannot return what JSON changes", async () => {
  // @ts-expect-error a Date
  await step.run("a", () => new Date());
  // @ts-expect-error a class instance
  await step.run("a", async () => new Money());
  // @ts-expect-error one without methods
  await step.run("a", () => new Secret());
  // @ts-expect-error a BigInt
  await step.run("a", () => 1n);
  // @ts-expect-error deep in the result
  await step.run("a", async ({ key }) => ({ key, rows: [{ at: new Date() }] }));
  // @ts-expect-error in an optional property
  await step.run("a", value<() => { at?: Date | null }>());
  // @ts-expect-error in a union
  await step.run("a", value<() => Promise<{ isPaid: false } | { isPaid: true; at: Date }>>());
  // @ts-expect-error a Map
  await step.run("a", () => new Map<string, number>());
  // @ts-expect-error a typed array other than bytes
  await step.run("a", () => new Float32Array());
  // @ts-expect-error a function
  await step.run("a", () => ({ next: () => 1 }));
  // @ts-expect-error a promise that is not awaited
  await step.run("a", () => ({ id: Promise.resolve(1) }));
  // @ts-expect-error `undefined` in an array becomes `null`
  await step.run("a", value<() => (string | undefined)[]>());
});

test("a step returns bytes at any depth", async () => {
  expectTypeOf(await step.run("a", () => new Uint8Array())).toExtend<Uint8Array>();
  expectTypeOf(await step.run("a", value<() => { files: Buffer[] }>())).toEqualTypeOf<{ files: Buffer[] }>();
});

test("a step returns ordinary data with its type", async () => {
  interface Tree {
    readonly name: string;
    size?: number | undefined;
    parent: Tree | null;
    children: readonly Tree[];
  }
  type Json = string | number | boolean | null | Json[] | { [key: string]: Json };
  type Sum = number | ["add", Sum, Sum];
  interface Mixed {
    outcome: { ok: true; id: string & { brand: "id" } } | { ok: false; why: "late" | "lost" };
    pair: readonly [string, number?];
    counts: Record<string, number>;
    extra: unknown;
    loose: ReturnType<typeof JSON.parse>;
    some: object;
  }
  expectTypeOf(await step.run("a", value<() => Promise<Tree>>())).toEqualTypeOf<Tree>();
  expectTypeOf(await step.run("a", value<() => Tree[] | undefined>())).toEqualTypeOf<Tree[] | undefined>();
  expectTypeOf(await step.run("a", value<() => Json>())).toEqualTypeOf<Json>();
  expectTypeOf(await step.run("a", value<() => Sum>())).toEqualTypeOf<Sum>();
  expectTypeOf(await step.run("a", async () => value<Mixed>())).toEqualTypeOf<Mixed>();
  expectTypeOf(await step.run("a", value<() => number | Promise<string>>())).toEqualTypeOf<number | string>();
  expectTypeOf(await step.run("a", async ({ key }) => ({ key, n: 1 }))).toEqualTypeOf<{ key: string; n: number }>();
  expectTypeOf(await step.run("a", () => [1, 2])).toEqualTypeOf<number[]>();
  expectTypeOf(await step.run<Tree>("a", () => value<Tree>())).toEqualTypeOf<Tree>();
  expectTypeOf(await step.run("a", value<() => ReturnType<typeof JSON.parse>>())).toBeAny();
  expectTypeOf(await step.run("a", value<() => Promise<unknown>>())).toBeUnknown();
  expectTypeOf(step.run("a", () => {})).toEqualTypeOf<Promise<void>>();
  expectTypeOf(step.run("a", async () => {})).toEqualTypeOf<Promise<void>>();
  await step.run("a", () => Promise.all([value<Promise<void>>()].map((each) => each)));
  expectTypeOf(await step.run("a", value<() => PromiseLike<Tree>>())).toEqualTypeOf<Tree>();
  await step.run("a", () => Promise.reject(new Error("no")));
  await step.run("a", () => new Promise<void>((resolve) => resolve()));
  await step.run("a", () => {
    throw new Error("no");
  });
  await step.run("a", async ({ key }) => ({ key }), {
    undo: ({ result }) => expectTypeOf(result).toEqualTypeOf<{ key: string } | undefined>(),
  });
});

test("a generic function can run steps", async () => {
  const load = <Row>(read: () => Promise<Row>): Promise<Row> => step.run("a", read);
  const page = <Row extends { id: string }>(rows: Row[]) => step.run("a", async () => ({ rows, first: rows[0] }));
  const stamp = <Data>(own: WorkflowStep<Data>) => own.run("a", () => ({ at: 1 }));
  expectTypeOf(await load(async () => 1)).toBeNumber();
  expectTypeOf((await page([{ id: "1" }])).rows).toEqualTypeOf<{ id: string }[]>();
  expectTypeOf(await stamp(step)).toEqualTypeOf<{ at: number }>();
});

test("a declaration cannot hold what JSON changes, unless the codec keeps it", async () => {
  // @ts-expect-error a Date in a message
  value<Workflow<string, { messages: { paid: { at: Date } } }>>();
  // @ts-expect-error a BigInt as the result
  value<Workflow<string, { result: bigint }>>();
  // @ts-expect-error a member is misspelled
  value<Workflow<string, { result: string; mesages: Review }>>();
  type Dated = Workflow<string, { result: Date; messages: { paid: { at: Date } }; codecKeeps: Date | Money }>;
  const dated = value<WorkflowStep<Dated>>();
  expectTypeOf((await dated.wait("paid")).data.at).toEqualTypeOf<Date>();
  expectTypeOf(await dated.run("a", () => ({ at: [new Date()] }))).toEqualTypeOf<{ at: Date[] }>();
  await dated.run("a", async () => new Money());
  await value<Queue<{ pay: Dated }>>().send("id", "paid", { at: new Date() });
  // @ts-expect-error the codec does not keep this
  await dated.run("a", value<() => Date | bigint>());
  await value<WorkflowStep<Workflow<string, { codecKeeps: unknown }>>>().run("a", () => ({ n: 1n }));
});

test("races and shields pass the types on", async () => {
  const { winner, value } = await step.race("a", {
    approved: (own) => own.wait("approve"),
    // @ts-expect-error the name is misspelled
    rejected: (own) => own.wait("rejct"),
    late: (own: Step) => own.sleep("late", "1d"),
  });
  if (winner === "approved") expectTypeOf(value).toEqualTypeOf<Approval>();
  expectTypeOf(step.has("approve")).toEqualTypeOf<boolean>();
  expectTypeOf(await step.shield((own) => own.wait("approve"))).toEqualTypeOf<Approval>();
  // @ts-expect-error a Date
  await step.shield((own) => own.run("a", () => new Date()));
});

test("handlers get the types of their own job", async () => {
  void new Worker<Orders>("orders", {
    order: async (job, { step }) => (await step.wait("approve")).data.by + job.data.id,
    audit: (_job, context) => expectTypeOf(context).toEqualTypeOf<WorkflowContext<Orders["audit"]>>(),
    plain: (_job, context) => expectTypeOf(context).toEqualTypeOf<Context>(),
  });
  // @ts-expect-error the result has the wrong type
  void new Worker<Orders>("orders", { order: () => 1 });
  expectTypeOf(await orders.addAndWait("order", { id: "1" })).toBeString();
  await orders.add("audit");
  // @ts-expect-error the data is still checked
  await orders.add("order", { id: 1 });
});

test("a single handler gets the types of all its workflows", () => {
  void new Worker<Orders>("orders", async (_job, { step }) => {
    expectTypeOf(await step.wait("approve")).toEqualTypeOf<Approval>();
    expectTypeOf((await step.wait("stop")).data).toBeNumber();
    await step.call("a", { queueName: "shipping", name: "ping" });
    // @ts-expect-error the name is misspelled
    await step.wait("aprove");
  });
});

test("sandboxed handlers and test worlds have the same types", async () => {
  void ({
    // @ts-expect-error the name is misspelled
    audit: (_job, { step }) => step.wait("stp"),
    order: async (_job, { step }) => (await step.wait("approve")).data.by,
  } satisfies Handlers<Orders>);
  const world = createTestWorld();
  world.worker<Orders>("orders", { order: async (_job, { step }) => (await step.wait("approve")).data.by });
  // @ts-expect-error the name is misspelled
  await world.queue<Orders>("orders").send("id", "aprove", { by: "ada" });
  await world.assertAdded(orders, { name: "order", data: { id: "1" } });
  // @ts-expect-error the data has the wrong type
  await world.assertAdded(orders, { name: "order", data: { id: 1 } });
});

test("code that knows no workflow types accepts those that do", () => {
  const untyped = (_job: WorkerJob, context: Context) => context.step.run("a", () => "text");
  void new Worker<Orders>("orders", untyped);
  void new Worker<Orders>("orders", { order: untyped });
  void new Worker<Orders>("orders", (job, context) => value<Limiter>().run(context, () => untyped(job, context)));
  expectTypeOf(step).toExtend<Step>();
  expectTypeOf(orders).toExtend<Pick<Queue, "send">>();
});

test("code that declares no workflow compiles as before", async () => {
  interface Plain {
    a: undefined;
    b: null;
    c: unknown;
    d: ReturnType<typeof JSON.parse>;
    e: Shipping["ship"];
  }
  expectTypeOf<Parameters<Handler>[1]>().toEqualTypeOf<Context>();
  expectTypeOf<Parameters<Handler<Plain>>[1]>().toEqualTypeOf<Context>();
  expectTypeOf<Parameters<Handler<Pick<Plain, "a">>>[1]>().toEqualTypeOf<Context>();
  expectTypeOf<Parameters<Handler<object>>[1]>().toEqualTypeOf<Context>();
  await value<Queue<Plain>>().send("id", "anything", new Date());
  await value<Queue<Plain>>().send<Review>("id", "reject");
});

test("code that is generic in its job map compiles as before", () => {
  async function steps<Jobs extends object, Data, Bound extends Record<string, { id: string }>>(queue: Queue<Jobs>) {
    void new Worker<Jobs>("q", (_job, { step }) => step.run("a", () => new Date()));
    void new Worker<Bound>("q", (_job, { step }) => step.wait<Review>("a", { for: "approve" }));
    void new Worker<{ job: Data }>("q", (job, { step }) => step.restart(job.id));
    void new Worker<{ job: Data }>("q", { job: (_job, { step }) => step.call<1>("a", { queueName: "q", name: "n" }) });
    await queue.send("id", "anything", 1);
    await queue.send<Review>("id", "approve", { by: "ada" });
    await value<Queue<{ job: Data }>>().send("id", "anything");
  }
  const wrap =
    <Jobs, Result>(handler: Handler<Jobs, Result>): Handler<Jobs, Result> =>
    (job, context) =>
      handler(job, { ...context, log: value<Context["log"]>() });
  const call = <Jobs>(handler: Handler<Jobs>, context: Context) => handler(value(), context);
  const adapt = <Jobs>(run: (job: unknown, context: Context) => void): Handler<Jobs> => run;
  const widen = <Jobs>(handler: Handler<Jobs>): ((job: never, context: Context) => unknown) => handler;
  void [steps, wrap, call, adapt, widen];
});
