/** A record that states its cause is decided by that, whatever its text says (docs/protocol/history.md). */

import { describe, expect, it, vi } from "vitest";
import { Flows } from "../../../../src/features/flow/commands/flow-commands.ts";
import { readChildStates } from "../../../../src/features/flow/read/flow-children.ts";
import type { EchoMQError, Handler } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { stepWorld } from "../../../support/worlds/test-world.ts";
import { setToDie } from "../steps/set-to-die.ts";

const stated = (cause: string, text: string) => `\0cause:${cause}${text}`;
const CHILD = { queueName: "idle", name: "ship" };

describe.each<[string, Handler]>([
  ["a call", (_, { step }) => step.call("ship", CHILD)],
  ["the handler's children", (_, { step, children }) => step.run("a", () => {}).then(() => children.run({ CHILD }))],
])("the report of a child of %s", (_, flow) => {
  async function parentAfter(error: string) {
    const { world, queue } = stepWorld(flow);
    const { id } = await queue.add("flow", {});
    await world.clock.advance("1s");
    const [child] = await world.queue("idle").getJobs("pending");
    await new Flows(world.connection).fail("q", { parent: id, child: child!.id, policy: "fp", error });
    await world.clock.advance("1s");
    const job = await queue.getJob(id);
    const [listed] = await readChildStates(world.connection, "q", id);
    return { stopped: job!.blocked?.stopped, error: listed!.error };
  }

  it("blocks a workflow if it states a crash in other words", async () => {
    expect(await parentAfter(stated("cra", "it crashed"))).toEqual({ stopped: "crashed", error: "it crashed" });
  });

  it("is no crash if it has the words and states no cause", async () => {
    const { stopped, error } = await parentAfter(stated("fai", "stalled"));
    expect([stopped === "crashed", error]).toEqual([false, "stalled"]);
  });

  it("is read as text without a prefix", async () => {
    expect(await parentAfter("stalled")).toEqual({ stopped: "crashed", error: "stalled" });
  });
});

describe("the kept outcome of a deleted job", () => {
  it.each([
    [stated("req", "stopped"), "stopped", true],
    [stated("fai", "no reason was given"), "no reason was given", undefined],
    ["no reason was given", "no reason was given", true],
  ])("%j", async (report, error, cancelled) => {
    const { world, queue, started } = stepWorld(() => {});
    const { id } = await started();
    await queue.remove(id);
    await world.connection.command(["SET", `emq:{q}:job:${id}:result`, `k${report}`, "PX", "60000"]);
    const { message, details } = (await queue.result(id).catch((thrown: unknown) => thrown)) as EchoMQError;
    expect(message).toBe(`Job ${id} ${cancelled ? "was cancelled" : "is dead"}: ${error}`);
    expect(details).toEqual({ id, error, cancelled });
    const events = await Array.fromAsync(queue.watch(id));
    expect(events.at(-1)).toEqual({ type: "dead", error, cancelled, cursor: expect.any(String) });
  });
});

describe("the journal's dying", () => {
  /** Starts a workflow with an undo, and lets it find the two fields. */
  async function endOf(dying: string, record: string, options: Parameters<typeof stepWorld>[1] = {}) {
    const undo = vi.fn();
    const onPoison = vi.fn();
    const flow: Handler = async (_, { step }) => {
      await step.run("charge", () => {}, { undo });
      await step.sleep("wait", "1m");
    };
    const { world, queue, started } = stepWorld({ flow }, { ...options, worker: { ...options.worker, onPoison } });
    const { id } = await started();
    const row = `emq:{q}:job:${id}`;
    await world.connection.command(["HSET", row, "clean_up", "running"]);
    await world.connection.command(["HSET", `${row}:steps`, "dying", dying, "w:dying", record]);
    const outcome = await vi.waitUntil(async () => {
      await world.clock.advance("10s");
      const job = await queue.getJob(id);
      return job?.blocked?.stopped === "crashed" ? "blocked" : job?.deathReason;
    });
    await world.clock.advance("1s");
    return [outcome, undo.mock.calls.length, onPoison.mock.calls.length];
  }

  it.each([
    ["it crashed", stated("cra", "it crashed"), true],
    ["stalled", stated("fai", "stalled"), false],
    ["stalled", "error 7", false],
    // An earlier release has replaced the text, and left the field.
    ["stalled", stated("fai", "expired"), true],
    ["expired", stated("cra", "stalled"), false],
  ])("%j with %j is a crash: %s", async (dying, record, isCrash) => {
    expect(await endOf(dying, record)).toEqual(isCrash ? ["blocked", 0, 0] : ["failed", 1, 0]);
    expect(await endOf(dying, record, { worker: setToDie() })).toEqual(isCrash ? ["crashed", 1, 1] : ["failed", 1, 0]);
  });

  it("keeps its cause if it is encrypted", async () => {
    const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] });
    const options = { queue: { codec }, worker: { codec } };
    const { world, queue, started, finished } = stepWorld(() => Promise.reject(new Error("it crashed")), options);
    const { id } = await finished(await started({ attempts: 1 }), "dead");
    const sealed = String(await world.connection.command(["HGET", `emq:{q}:job:${id}`, "last_error"]));
    expect([sealed.includes("crashed"), await queue.getState(id)]).toEqual([false, "dead"]);
    expect(await endOf(sealed, stated("cra", sealed), options)).toEqual(["blocked", 0, 0]);
  });
});
