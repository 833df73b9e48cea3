/** An outcome that is still on its way to another queue is neither lost nor taken for a missing child. */

import { expect, it, onTestFinished } from "vitest";
import { FLOW_PAUSE_MS } from "../../../../src/features/doctor/check-flows.ts";
import type { FlowJob } from "../../../../src/features/flow/add/flow-literal.ts";
import { deliverSignals } from "../../../../src/features/flow/relay/flow-delivery.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { broken } from "../../../support/worlds/remote-engine.ts";
import { FlowFixture } from "./flow-fixture.ts";

const SIGNALS = "emq:{c}:flow:outbox";
const LEAF = { name: "leaf", queueName: "c", opts: { attempts: 1 } };

const parentIn = (queueName: string, child: FlowJob = LEAF) => ({ name: "parent", queueName, children: [child] });

function setup() {
  const world = new FlowFixture();
  onTestFinished(() => world.closeAll());
  /** Adds flows and runs their leaves without a relay. Returns their roots. */
  async function runLeaves(flows: FlowJob[], handler = async () => {}) {
    const roots = (await world.producer().addBulk(flows)).map(({ job }) => job);
    world.worker("c", handler, { flowRelay: false });
    await world.settle();
    return { roots, states: () => Promise.all(roots.map((job) => job.getState())) };
  }
  return { world, runLeaves };
}

it.each([1, 2])("failures climb through a queue that has no worker, %i at a time", async (length) => {
  const { world, runLeaves } = setup();
  const flows = Array.from({ length }, () => parentIn("top", parentIn("p")));
  const { states } = await runLeaves(flows, () => Promise.reject(new Error("broken")));
  world.worker("c", async () => {});
  await world.advance(1000);
  expect(await states()).toEqual(Array(length).fill("dead"));
});

it("cancelling a child ends its ancestors although no queue has a worker", async () => {
  const { world } = setup();
  const { job, children } = await world.producer().add(parentIn("top", parentIn("p")));
  await world.queue("c").cancel(children[0].children[0].job.id);
  expect(await job.getState()).toBe("dead");
});

it("outcomes wait for a cluster primary that is down, and others pass them", async () => {
  const { world, runLeaves } = setup();
  const { states } = await runLeaves([parentIn("far"), parentIn("near")]);
  const primary = world.otherEngine();
  const nodeStatus = (key: string) => (key.includes("{far}") ? primary : world.engine);
  const cluster = Object.assign(world.otherEngine(), { nodeStatus });
  primary.goDown();
  expect(await deliverSignals(cluster, "c", 100)).toMatchObject({ left: 1, error: { code: "disconnected" } });
  expect(await states()).toEqual(["awaiting_children", "pending"]);
  primary.comeBack();
  await deliverSignals(cluster, "c", 100);
  expect(await states()).toEqual(["pending", "pending"]);
});

it("a damaged parent does not cost the other parents of its queue their outcomes", async () => {
  const { world, runLeaves } = setup();
  const { roots, states } = await runLeaves([parentIn("p"), parentIn("p")]);
  await world.engine.command(["SET", `emq:{p}:job:${roots[0].id}:children`, "damage"]);
  expect(await deliverSignals(world.engine, "c", 100)).toMatchObject({ delivered: 1, bad: 1, left: 0 });
  expect(await states()).toEqual(["awaiting_children", "pending"]);
});

it.each([
  [broken(), "awaiting_children"],
  [new EchoMQError("not_durable", "No replica"), "awaiting_children"],
  [new EchoMQError("permission", "NOPERM"), "pending"],
])("only an outage makes a pass skip the rest of a queue: %s", async (error, state) => {
  const { world, runLeaves } = setup();
  const { roots, states } = await runLeaves([parentIn("p"), parentIn("p")]);
  world.engine.faultOf = ({ command, args }) =>
    command === "FDELIVER" && args.includes(roots[0].id) ? { error, when: "before" } : undefined;
  await deliverSignals(world.engine, "c", 1);
  expect(await states()).toEqual(["awaiting_children", state]);
});

it("the doctor does not fail a parent whose outcome is behind a long backlog", async () => {
  const { world, runLeaves } = setup();
  const { states } = await runLeaves([parentIn("p")]);
  await world.engine.command(["LPUSH", SIGNALS, ...Array<string>(1001).fill("another outcome")]);
  await Promise.all([world.queue("p").doctor({ repair: true }), world.advance(FLOW_PAUSE_MS)]);
  expect(await states()).toEqual(["awaiting_children"]);
});

it("a parent's next attempt adds neither a finished child nor a waiting one again", async () => {
  const { world } = setup();
  const runs: string[] = [];
  const later = { name: "later", queueName: "d" };
  world.worker("c", async ({ name }) => void runs.push(name), { flowRelay: false });
  world.worker("p", async (_, { children, token }) => {
    await children.add({ leaf: LEAF, later });
    if (token === 1) throw new Error("interrupted");
    await children.wait();
    runs.push("parent");
  });
  await world.queue("p").add("parent", {}, { attempts: 2, backoff: 100 });
  await world.advance(1000);
  world.worker("d", async ({ name }) => void runs.push(name));
  await world.advance(1000);
  expect(runs).toEqual(["leaf", "later", "parent"]);
});

/** Makes the deliveries of results or of failures fail unsent, until the returned function is called. */
function failDeliveries({ engine }: FlowFixture, verb: "FDELIVER" | "FFAIL", error = broken()) {
  engine.faultOf = ({ command }) => (command === verb ? { error, when: "before" } : undefined);
  return () => {
    engine.faultOf = () => undefined;
  };
}

it.each([true, false])(
  "a cancelled workflow undoes a child whose result an outage holds up (removeOnComplete: %s)",
  async (removeOnComplete) => {
    const { world } = setup();
    const refunds: unknown[] = [];
    world.worker("c", async () => "charged", { flowRelay: false });
    world.worker("p", (_, { step }) =>
      step.call("charge", { ...LEAF, opts: { removeOnComplete } }, { undo: ({ result }) => void refunds.push(result) }),
    );
    const endOutage = failDeliveries(world, "FDELIVER");
    const job = await world.queue("p").add("order", {});
    await world.advance(1000);
    await world.openQueue("p", {}, world.engine).cancel(job.id);
    await world.advance(1000);
    endOutage();
    await world.advance(10_000);
    expect([await job.getState(), refunds]).toEqual(["dead", ["charged"]]);
  },
);

it("a workflow that may not deliver its child's outcome can still be cancelled", async () => {
  const { world } = setup();
  world.worker("c", async () => "charged", { flowRelay: false });
  world.worker("p", (_, { step }) => step.call("charge", LEAF));
  failDeliveries(world, "FDELIVER", new EchoMQError("permission", "NOPERM"));
  const job = await world.queue("p").add("order", {});
  await world.advance(1000);
  await world.openQueue("p", {}, world.engine).cancel(job.id);
  await world.advance(1000);
  expect(await job.getState()).toBe("dead");
});

it("a flow is not retried while an outage holds up a failure that would kill its parent afterwards", async () => {
  const { world, runLeaves } = setup();
  const { job, children } = await world.producer().add(parentIn("p"));
  await runLeaves([], () => Promise.reject(new Error("broken")));
  const leaf = children[0].job;
  failDeliveries(world, "FFAIL");
  await expect(world.producer().retryFlow({ id: leaf.id, queueName: "c" })).rejects.toMatchObject({
    code: "disconnected",
  });
  expect([await leaf.getState(), await job.getState()]).toEqual(["dead", "awaiting_children"]);
});
