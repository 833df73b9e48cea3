/** A write of a run that the network delivers late changes nothing. */

import { describe, expect, it, onTestFinished } from "vitest";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import { withinLease } from "../../../../src/features/flow/commands/within-lease.ts";
import type { Context } from "../../../../src/features/worker/handler/context.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import type { RemoteEngine } from "../../../support/worlds/remote-engine.ts";
import { FlowFixture } from "./flow-fixture.ts";

const WORKER = { lease: "2s", attempts: 1 } as const;

function setup() {
  const world = new FlowFixture();
  onTestFinished(() => world.closeAll());
  return { world, runs: [] as string[] };
}

/**
 * Holds the first call that has `word` as its command or an argument. Its caller gets a timeout after 5 s. With
 * `cutsOff`, the worker cannot renew its lease either. Returns a function that delivers the call.
 */
function holdBack(world: FlowFixture, engine: RemoteEngine, word: string, cutsOff: boolean): () => Promise<void> {
  const act = engine.act.bind(engine);
  let deliver: (() => Promise<unknown>) | undefined;
  engine.act = async (command, keys, args) => {
    const isMatch = command === word || (command !== "SSAVE" && args.includes(word));
    if (deliver !== undefined || !isMatch) return await act(command, keys, args);
    deliver = () => engine.store.act(command, keys, args);
    if (cutsOff) engine.goDown();
    await world.pause(5000);
    throw new EchoMQError("timeout", "no reply");
  };
  return async () => {
    await deliver!().catch(() => {});
    await world.advance(5000);
  };
}

const leaf = { name: "leaf", queueName: "c" };

describe.each<[string, (context: Context) => Promise<unknown>, string[]]>([
  ["step.call", ({ step }) => step.call("ship", leaf), ["leaf"]],
  ["two children", ({ children }) => children.run({ a: leaf, b: leaf }), ["leaf", "leaf"]],
  ["a child in the parent's queue", ({ step }) => step.call("ship", { ...leaf, queueName: "p" }), ["leaf"]],
  [
    "a grandchild",
    ({ children }) => children.run({ a: { name: "middle", queueName: "c", children: [leaf] } }),
    ["leaf", "middle"],
  ],
])("a late add of %s", (_, add, expected) => {
  it.each([
    ["another worker has taken over", true],
    ["the same run has sent it again", false],
  ])("runs nothing again after %s", async (_, cutsOff) => {
    const { world, runs } = setup();
    const note = ({ name }: { name: string }) => void runs.push(name);
    const parent = async (job: { name: string }, context: Context) => add(context).then(() => note(job));
    const engine = world.otherEngine();
    const deliver = holdBack(world, engine, "leaf", cutsOff);
    world.worker("p", { parent, leaf: note }, cutsOff ? WORKER : { lease: "1m" }, engine);
    world.worker("c", note);
    await world.queue("p").add("parent", {});
    await world.advance(100);
    world.worker("p", { parent, leaf: note }, WORKER);
    await world.advance(15_000);
    expect(runs).toEqual([...expected, "parent"]);
    await deliver();
    expect(runs).toEqual([...expected, "parent"]);
    expect(await world.flowKeys("c")).toEqual([]);
  });
});

it("a late cancellation spares the child of a workflow that has been retried since", async () => {
  const { world, runs } = setup();
  const parent = async (_: unknown, { step }: Context) => {
    await step.version(1);
    const charge = () => {
      if (runs.push("charge") === 1) throw new Error("The bank is down");
    };
    await Promise.all([
      step.call("ship", leaf),
      step.sleep("pause", 10).then(() => step.run("charge", charge, { undo() {} })),
    ]);
  };
  world.worker("c", (_, { step }) => step.wait("packed"));
  const engine = world.otherEngine();
  const deliver = holdBack(world, engine, "CANCEL", true);
  world.worker("p", parent, WORKER, engine);
  const queue = world.queue("p");
  const { id } = await queue.add("parent", {});
  await world.advance(100);
  world.worker("p", parent, WORKER);
  await world.advance(15_000);
  expect(await queue.retry(id, { fromStep: "charge" })).toBe("ok");
  await world.advance(5000);
  await deliver();
  const { jobs } = await world.queue("c").searchJobs({ state: "scheduled" });
  expect(jobs.map(({ name }) => name)).toEqual(["leaf"]);
});

it.each(["forget", "retry"])("a late %s leaves alone a child that has failed again", async (word) => {
  const { world, runs } = setup();
  const parent = (_: unknown, { step }: Context) => step.call("ship", { ...leaf, opts: { attempts: 1 } });
  world.worker("c", ({ name }) => Promise.reject(new Error(`failure ${runs.push(name)}`)));
  const engine = world.otherEngine();
  const deliver = holdBack(world, engine, word, true);
  world.worker("p", parent, WORKER, engine);
  const queue = world.queue("p");
  const { id } = await queue.add("parent", {});
  await world.advance(1000);
  await queue.retry(id);
  await world.advance(100);
  world.worker("p", parent, WORKER);
  await world.advance(15_000);
  const failures = () => world.engine.store.command(["HGETALL", `emq:{p}:job:${id}:unsuccessful`]);
  const before = await failures();
  expect([runs.length, await queue.getState(id), before]).toEqual([
    2,
    "dead",
    [expect.any(String), expect.any(String)],
  ]);
  await deliver();
  expect([runs.length, await failures()]).toEqual([2, before]);
});

it("a run still stores the children that its job waits for after a parallel call has suspended the job", async () => {
  const { world, runs } = setup();
  const act = world.engine.act.bind(world.engine);
  world.engine.act = async (command, keys, args) => {
    if (args.includes("middle")) await world.pause(100);
    return await act(command, keys, args);
  };
  world.worker("c", ({ name }) => world.pause(10).then(() => runs.push(name)));
  world.worker("p", async (_, { children }) => {
    const nested = { name: "middle", queueName: "d", children: [leaf] };
    await Promise.all([children.run({ a: leaf }), children.run({ b: nested })]);
    runs.push("parent");
  });
  world.worker("d", ({ name }) => runs.push(name));
  await world.queue("p").add("parent", {});
  await world.advance(5000);
  expect(runs).toEqual(["leaf", "leaf", "middle", "parent"]);
});

it("a write to a cluster node whose clock is far ahead succeeds at the second try", async () => {
  const { world } = setup();
  const { clock } = world.ports;
  // `TIME` reaches another node, which is an hour behind.
  world.engine.command = () => Promise.resolve([String(Math.floor(clock.now() / 1000) - 3600), "0"]);
  const { pending, base } = new QueueKeys("c");
  const write = () =>
    withinLease(world.engine, () => clock.now() + 1000).act("FEDIT", [pending, base], ["unused", "1", "1"]);
  await expect(write()).rejects.toMatchObject({ code: "server_busy" });
  expect(await write()).toEqual([0]);
});
