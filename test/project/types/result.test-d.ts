/** Result types that are declared in the job map, and code that must compile as it did without them. */

import { expectTypeOf, test } from "vitest";
import {
  type AddedFlow,
  type AddedJob,
  BatchWorker,
  type FlowJob,
  FlowProducer,
  type Handler,
  type Handlers,
  Queue,
  type StoredJob,
  typedChildren,
  type WithResult,
  Worker,
} from "../../../src/index.ts";

interface Size {
  width: number;
}

interface Images {
  resize: WithResult<{ path: string }, Size>;
  hash: WithResult<string, string>;
  count: WithResult<undefined, number>;
}

interface Mixed extends Images {
  plain: { path: string };
}

interface Queues {
  images: Mixed;
}

declare const images: Queue<Mixed>;

test("producers add plain data and receive the declared result", async () => {
  expectTypeOf(await images.addAndWait("resize", { path: "a" })).toEqualTypeOf<Size>();
  expectTypeOf(await images.addAndWait("hash", "a")).toBeString();
  expectTypeOf(await images.addAndWait("count", undefined)).toBeNumber();
  expectTypeOf(await images.addAndWait("plain", { path: "a" })).toBeUnknown();
  expectTypeOf(await (await images.add("resize", { path: "a" })).result()).toEqualTypeOf<Size>();
  expectTypeOf(await (await images.add("count")).result()).toBeNumber();
  const stored = await images.getJob("id");
  if (stored?.name === "resize") expectTypeOf(stored.returnValue).toEqualTypeOf<Size | undefined>();
  if (stored?.name === "plain") expectTypeOf(stored.returnValue).toBeUnknown();
  // @ts-expect-error the data is still checked
  void images.add("resize", { file: "a" });
  // @ts-expect-error the result is not inferred from its use
  const width: number = await images.addAndWait("resize", { path: "a" });
  // @ts-expect-error nor is a job's
  const height: number = await (await images.add("resize", { path: "a" })).result();
  void [width, height];
});

test("handlers must return the declared result", () => {
  void new Worker<Mixed>("q", { resize: async ({ data }) => ({ width: data.path.length }), plain() {} });
  // @ts-expect-error the result of another job
  void new Worker<Mixed>("q", { resize: () => "hash" });
  // @ts-expect-error no result
  void new Worker<Mixed>("q", { async count() {} });
  const worker = new Worker<Images>("q", (job) => (job.name === "hash" ? job.data.toUpperCase() : 1));
  worker.on("completed", (_job, result) => expectTypeOf(result).toEqualTypeOf<Size | string | number>());
  // @ts-expect-error the result of no job
  void new Worker<Images>("q", () => true);
  // @ts-expect-error the result of no job
  void new BatchWorker<Images>("q", ([job]) => new Map([[job?.id ?? "", { result: true }]]));
});

test("flows return the declared results", async () => {
  const { job } = await new FlowProducer<Queues>().add({ name: "resize", queueName: "images", data: { path: "a" } });
  expectTypeOf(await job.result()).toEqualTypeOf<Size>();
  void new Worker("q", async (_, context) => {
    const children = typedChildren<Queues>(context.children);
    const { size, other } = await children.run({
      size: { name: "resize", queueName: "images", data: { path: "a" } },
      other: { name: "plain", queueName: "images", data: { path: "a" } },
    });
    expectTypeOf(size).toEqualTypeOf<Size | undefined>();
    expectTypeOf(other).toBeUnknown();
    // @ts-expect-error the data of another job
    await children.run({ size: { name: "resize", queueName: "images", data: "a" } });
    // @ts-expect-error there is no such queue
    await children.add({ size: { name: "resize", queueName: "pages", data: { path: "a" } } });
  });
});

test("code without declared results compiles as before", async () => {
  type Loose = Record<string, ReturnType<typeof JSON.parse>>;
  const inferred: number = await new Queue<Loose>("q").addAndWait("a", 1);
  expectTypeOf(await (await new Queue("q").add("a", inferred)).result<string>()).toBeString();
  expectTypeOf(new Worker<Loose>("q", () => 1)).toEqualTypeOf<Worker<Loose, unknown>>();
  void new Worker<{ a: undefined; b: null; c: unknown; d: number[] }>("q", { a: () => 1, b() {}, c: () => 1, d() {} });
  void new Worker<object>("q", () => 1);
  expectTypeOf(await new FlowProducer().add({ name: "a", queueName: "q" })).toEqualTypeOf<AddedFlow>();
  expectTypeOf<StoredJob<Images["resize"]>>().toExtend<StoredJob>();
  expectTypeOf<AddedJob<Images["resize"]>>().toExtend<AddedJob>();
});

test("code that is generic in its job map compiles as before", () => {
  function start<Jobs>(run: (data: unknown) => Promise<string>, named: Handlers<Jobs>): Worker<Jobs>[] {
    const handler: Handler<Jobs> = (job) => run(job.data);
    const loose: Worker<Jobs, unknown> = new Worker<Jobs>("q", handler);
    return [loose, new Worker<Jobs>("q", async () => {}), new Worker<Jobs>("q", named), new Worker("q", handler)];
  }
  function startOne<Data, Result>(run: (data: Data) => Promise<Result>) {
    void new Worker<{ job: Data }>("q", (job) => run(job.data));
    void new Worker<Record<string, Data>>("q", (job) => run(job.data));
    return new Worker<{ job: Data }, Result>("q", { job: (job) => run(job.data) });
  }
  function startBounded<Jobs extends Record<string, object>>() {
    return new Worker<Jobs>("q", () => "done");
  }
  async function call<Jobs extends object, Name extends keyof Jobs & string>(
    queue: Queue<Jobs>,
    name: Name,
    data: Jobs[Name],
  ): Promise<[string, number, AddedJob]> {
    const job = await queue.add(name, data);
    return [await queue.addAndWait(name, data), await job.result<number>(), job];
  }
  class Logged<Map> extends FlowProducer<Map> {
    override add(flow: FlowJob<Map>): Promise<AddedFlow> {
      return super.add(flow);
    }
  }
  class Timed extends Queue {
    override addAndWait<Result = unknown>(name: string, data: unknown): Promise<Result> {
      return super.addAndWait<Result>(name, data);
    }
  }
  void [start, startOne, startBounded, call, Logged, Timed];
});

test("types the result of an ID as that of any job in the queue", async () => {
  const queue = new Queue<{ resize: WithResult<object, Size>; count: WithResult<object, number> }>("q");
  const result = await queue.result("id");
  expectTypeOf(result).toEqualTypeOf<Size | number>();
  expectTypeOf(await queue.result<string>("id")).toBeString();
  for await (const event of queue.watch<string>("id")) {
    if (event.type === "output") expectTypeOf(event.data).toBeString();
    if (event.type === "completed") expectTypeOf(event.result).toEqualTypeOf<Size | number | undefined>();
  }
  const partly = await new Queue<{ resize: WithResult<object, Size>; other: object }>("q").result("id");
  expectTypeOf(partly).toBeUnknown();
});
