/** Wherever a value is stored, a class that loses its contents is reported. */

import { deserialize, serialize } from "node:v8";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type Codec, defineQueue, FlowProducer, type Handler, type Queue } from "../../../../src/index.ts";
import { json, withCompression } from "../../../../src/integrations/codec/index.ts";
import { Outbox } from "../../../../src/integrations/outbox/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

/** postgres.js has kept its count in a hidden property, and in a getter. */
class Result extends Array<unknown> {
  constructor(...rows: object[]) {
    super();
    this.push(...rows);
    Object.defineProperty(this, "count", { value: rows.length });
  }
}
class Rows extends Array<unknown> {
  get count() {
    return this.length;
  }
}
class List extends Array {}
class Filter {
  declare name?: string;
}

const KEPT = { keepResult: "1m" } as const;

const form = () => ({ request: [{}, { body: { parts: { form: new URLSearchParams("to=ada") } } }] });

function setup(handler: Handler = () => {}, options: { codec?: Codec } = {}) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  world.worker("q", { main: handler, other() {} }, options);
  const reported = async () => {
    await world.drain();
    return world.logger.messages("warn").flatMap((text) => /an instance of "(.*?)"/.exec(text)?.[1] ?? []);
  };
  return { world, queue: world.queue("q", options), reported };
}

describe.each<[string, unknown, string[]]>([
  ["FormData", new FormData(), ["FormData"]],
  ["URLSearchParams", new URLSearchParams("a=1"), ["URLSearchParams"]],
  ["a Response and Headers", [new Response("a"), new Headers({ a: "1" })], ["Response", "Headers"]],
  ["an iterator", new Map([[1, 2]]).keys(), ["Map Iterator"]],
  ["a generator", (function* () {})(), ["Generator"]],
  ["a count without rows", new Result(), ["Result"]],
  ["a count beside rows", new Result({ id: 1 }), ["Result"]],
  ["a count in a getter", new Rows(), ["Rows"]],
  ["a count in a getter beside rows", Rows.of({ id: 1 }), ["Rows"]],
  ["a count on a plain array", Object.assign([1], { count: 1 }), ["Array"]],
  ["a Buffer", { file: Buffer.from("%PDF") }, ["Buffer"]],
  ["an invalid Date after a valid one", [new Date(0), new Date("soon")], ["Invalid Date"]],
  ["a Buffer whose toJSON writes text", Object.assign(Buffer.from("a"), { toJSON: () => "YQ==" }), []],
  ["copied rows", [...new Result({ id: 1 })], []],
  ["classes that lose nothing", [new List(), new Filter(), new Date(0), new URL("https://example.com")], []],
])("%s", (_, value, classes) => {
  it("in a job's data is reported once, if it loses anything", async () => {
    const { queue, reported } = setup();
    for (const data of [{ value }, [value]]) await queue.add("main", data);
    expect(await reported()).toEqual(classes);
  });

  it.each<[string, Handler]>([
    ["step", (_job, { step }) => step.run("a", () => value)],
    ["job", () => value],
  ])("in the result of a %s likewise", async (_, handler) => {
    const { queue, reported } = setup(handler);
    await queue.addBulk([
      { name: "main", opts: KEPT },
      { name: "main", opts: KEPT },
    ]);
    expect(await reported()).toEqual(classes);
  });
});

const waits: Handler = (_job, { step }) => step.wait("paid");

it.each<[string, (queue: Queue, id: string) => Promise<unknown>]>([
  ["addBulk", (queue) => queue.addBulk([{ name: "other", data: form() }])],
  ["a scheduler", (queue) => queue.upsertJobScheduler("s", { every: "1h" }, { name: "other", data: form() })],
  ["updateData", (queue, id) => queue.updateData(id, form())],
  ["updateProgress", (queue, id) => queue.updateProgress(id, form())],
  ["send", (queue, id) => queue.send(id, "paid", form())],
  ["sendToJobs", (queue) => queue.sendToJobs({ name: "main" }, "paid", form(), { key: "k" })],
])("%s reports a nested instance", async (_, store) => {
  const { queue, reported } = setup(waits);
  const { id } = await queue.add("main", {});
  expect(await reported()).toEqual([]);
  await store(queue, id);
  expect(await reported()).toEqual(["URLSearchParams"]);
});

const other = () => ({ queueName: "q", name: "other", data: form() });

it.each<[string, Handler]>([
  ["a job's result", form],
  ["job.updateData", (job) => job.updateData(form())],
  ["progress", (_job, { progress }) => progress(form())],
  ["output", (_job, { output }) => output(form())],
  ["step.add", (_job, { step }) => step.add("a", other())],
  ["step.call", (_job, { step }) => step.call("a", other())],
  ["step.restart", (job, { step }) => ("request" in (job.data as object) ? undefined : step.restart(form()))],
  ["step.send", (job, { step }) => step.send("a", "q", job.id, "paid", form())],
])("%s reports a nested instance", async (_, handler) => {
  const { queue, reported } = setup(handler);
  await queue.add("main", {}, KEPT);
  expect(await reported()).toEqual(["URLSearchParams"]);
});

it("a flow and the outbox report it, also for a definition", async () => {
  const { world, reported } = setup();
  const mail = defineQueue("mail", { jobs: { send: {} } });
  world.worker(mail, mail.handlers({ send() {} }));
  await using flows = new FlowProducer({ connection: world.connection });
  await flows.add(other());
  await flows.add(mail.job("send", form()));
  await new Outbox(mail, { logger: world.logger }).add({ query: async () => ({ rows: [] }) }, "send", form());
  expect(await reported()).toEqual(["URLSearchParams", "URLSearchParams", "URLSearchParams"]);
});

const textCodec = (revive: (key: string, value: unknown) => unknown): Codec => ({
  name: "own",
  encode: async (data) => JSON.stringify(data),
  decode: async (bytes) => JSON.parse(new TextDecoder().decode(bytes), revive) as unknown,
});

it.each([
  ["compresses", withCompression(json), ["URLSearchParams"]],
  ["drops it", textCodec((_, value) => value), ["URLSearchParams"]],
  ["restores it", textCodec((key, value) => (key === "form" ? new URLSearchParams() : value)), []],
])("what is reported follows a codec that %s", async (_, codec, classes) => {
  const { queue, reported } = setup(undefined, { codec });
  await queue.add("main", form());
  expect(await reported()).toEqual(classes);
});

it("a Buffer is reported, and stored as before, when a schema adds a default beside it", async () => {
  const { world, reported } = setup();
  const data = z.object({ file: z.unknown(), copies: z.number().default(1) });
  const queue = world.queue(defineQueue("q", { jobs: { main: { data } } }));
  const { id } = await queue.add("main", { file: Buffer.of(7) });
  expect((await queue.getJob(id))?.data).toEqual({ file: { type: "Buffer", data: [7] }, copies: 1 });
  expect(await reported()).toEqual(["Buffer"]);
  expect(world.logger.messages("warn").join()).toContain('toString("base64")');
});

it("a codec may accept a cycle", async () => {
  const { queue, reported } = setup(undefined, { codec: { name: "own", encode: () => "a", decode: () => ({}) } });
  const cycle: object[] = [];
  cycle.push(cycle, cycle, cycle);
  expect((await queue.add("main", cycle)).outcome).toBe("added");
  expect(await reported()).toEqual([]);
});

it.each<[string, (queue: Queue, id: string, data: unknown) => Promise<unknown>]>([
  ["send", (queue, id, data) => queue.send(id, "paid", data)],
  ["sendToJobs", (queue, _, data) => queue.sendToJobs({ name: "main" }, "paid", data, { key: "k" })],
  ["step.send", (queue, id) => queue.add("main", { to: id })],
])("%s delivers a message that holds a promise, and warns", async (_, send) => {
  const data = { cents: 5, audit: Promise.resolve(1) };
  const received: unknown[] = [];
  const { world, queue, reported } = setup(async (job, { step }) => {
    const { to } = job.data as { to?: string };
    if (to === undefined) received.push((await step.wait("paid")).data);
    else await step.send("a", "q", to, "paid", data);
  });
  const { id } = await queue.add("main", {});
  await world.drain();
  await send(queue, id, data);
  expect(await reported()).toEqual(["Promise"]);
  expect(world.logger.messages("warn").join()).toContain("Await it");
  expect(received).toEqual([{ cents: 5, audit: {} }]);
});

describe("a job's result", () => {
  it("is not reported until a job keeps it", async () => {
    const { queue, reported } = setup(() => new Response("ok"));
    await queue.add("main", {});
    expect(await reported()).toEqual([]);
    await queue.add("main", {}, KEPT);
    expect(await reported()).toEqual(["Response"]);
  });

  it("is reported for a flow's child, although a job of another name has returned the class", async () => {
    const { world, queue, reported } = setup();
    world.worker("children", form);
    await world.queue("children").add("alone", {});
    expect(await reported()).toEqual([]);
    await using flows = new FlowProducer({ connection: world.connection });
    await flows.add({ queueName: queue.name, name: "main", children: [{ queueName: "children", name: "child" }] });
    expect(await reported()).toEqual(["URLSearchParams"]);
  });

  it("is reported although the first one could not be stored", async () => {
    const { queue, reported } = setup((job) => ({ ...form(), total: job.data === 1 ? Number.NaN : 1 }));
    await queue.add("main", 1, KEPT);
    expect(await reported()).toEqual([]);
    await queue.add("main", 2, KEPT);
    expect(await reported()).toEqual(["URLSearchParams"]);
  });
});

it("an array's class is reported although its first instance lost nothing", async () => {
  const { queue, reported } = setup();
  await queue.add("main", List.of(1));
  expect(await reported()).toEqual([]);
  await queue.add("main", Object.assign(List.of(1), { count: 1 }));
  expect(await reported()).toEqual(["List"]);
});

it("a class is reported although the codec rejected its first instance", async () => {
  const own = textCodec((_, value) => value);
  const { queue, reported } = setup(undefined, { codec: own });
  await expect(queue.add("main", { ...form(), total: 1n })).rejects.toMatchObject({ code: "invalid_payload" });
  await queue.add("main", form());
  expect(await reported()).toEqual(["URLSearchParams"]);
});

it("an instance is found behind 20,000 rows", { tags: "slow" }, async () => {
  const { queue, reported } = setup();
  await queue.add("main", { rows: Array.from({ length: 20_000 }, (_, id) => ({ id })), ...form() });
  expect(await reported()).toEqual(["URLSearchParams"]);
});

class Money {
  readonly #cents = 5;
  toJSON() {
    return { cents: this.#cents };
  }
}

class Invoice {
  readonly due = new Date(0);
  readonly amounts = [new Money()];
  toJSON() {
    return { due: this.due, amounts: this.amounts.map((amount) => amount.toJSON()) };
  }
}

describe("a codec that ignores toJSON and keeps collections", () => {
  const codec: Codec = { name: "v8", encode: serialize, decode: deserialize };
  const cycle: Record<string, unknown> = {
    due: new Date(0),
    rows: Object.assign([], { count: 0 }),
    list: new Filter(),
  };
  cycle.self = cycle;
  const order = { items: [] as object[], total: new Money() };
  for (let id = 0; id < 2000; id++) order.items.push({ id, order });

  it.each<[string, unknown, string[]]>([
    ["an instance that relies on toJSON", { total: new Money() }, ["Money"]],
    ["an instance inside another that has toJSON", new Invoice(), ["Money"]],
    ["an instance in a Map", new Map([["a", new Money()]]), ["Money"]],
    ["an instance in a Set", { totals: new Set([new Money()]) }, ["Money"]],
    ["an instance behind many items that refer to their parent", order, ["Money"]],
    ["nothing that it keeps", cycle, []],
  ])("gets a warning for %s", async (_, data, classes) => {
    const { queue, reported } = setup(undefined, { codec });
    await queue.add("main", data);
    expect(await reported()).toEqual(classes);
  });
});

it("a custom codec that calls toJSON gets no warning", async () => {
  const { queue, reported } = setup(undefined, { codec: textCodec((_, value) => value) });
  await queue.add("main", { total: new Money(), invoice: new Invoice() });
  expect(await reported()).toEqual([]);
});

it("control characters in a class's name and a property's name are escaped", async () => {
  const name = "a\n\u001b[31m";
  const { queue, reported } = setup();
  await queue.add("main", new (Object.defineProperty(class extends Rows {}, "name", { value: name }))());
  expect(await reported()).toEqual(["a\\n\\u001b[31m"]);
  await expect(queue.add("main", { [name]: Promise.resolve() })).rejects.toThrow("data.a\\u000a\\u001b[31m is Promise");
});
