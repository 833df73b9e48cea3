/** Job operations and their optional arguments take effect, on every engine. */

import { expect, it, onTestFinished } from "vitest";
import type { Lane } from "../../../../src/features/lane/lane.ts";
import { FlowProducer, type Handler, Queue, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { until } from "../../../support/until.ts";
import { liveWorkflows } from "./live-workflows.ts";

let queueCount = 0;

function setup(connection: string) {
  const queueName = `operations-${queueCount++}`;
  const queue = new Queue(queueName, { connection });
  const flows = new FlowProducer({ connection });
  onTestFinished(() => queue.close());
  onTestFinished(() => flows.close());
  const work = (handler: Handler) => {
    // The lease is never renewed during a test, so only a message can abort a handler.
    const worker = new Worker(queueName, handler, {
      connection,
      concurrency: 5,
      lease: "1h",
      logger: new RecordingLogger(),
    });
    onTestFinished(() => worker.close({ timeout: 0 }));
  };
  return { queue, queueName, flows, work };
}

async function countLanes(queue: Queue, options = {}): Promise<number> {
  const { lanes, cursor } = await queue.lanes(options);
  return lanes.length + (cursor === undefined ? 0 : await countLanes(queue, { cursor }));
}

export function operations(connection: () => string): void {
  it("watches, cancels and restarts workflows", () => liveWorkflows(connection()));

  it("keeps earlier checkpoints across updateData calls", async () => {
    const { queue } = setup(connection());
    const added = await queue.add("a", {});
    await added.updateData({ one: 1 });
    await added.updateData({ ...(added.data as object), two: 2 });
    const job = await queue.getJob(added.id);
    await job?.updateData({ ...(job.data as object), three: 3 });
    await job?.updateProgress(50);
    await job?.changePriority(4);
    const fresh = await queue.getJob(added.id);
    expect(fresh?.data).toEqual({ one: 1, two: 2, three: 3 });
    expect([job?.toJSON(), job?.payload]).toEqual([fresh?.toJSON(), fresh?.payload]);
    await added.remove();
    expect([await job?.updateData({}), job?.data]).toEqual(["gone", fresh?.data]);
  });

  it("serializes a completed job with its data and no failures", async () => {
    const { queue, work } = setup(connection());
    const job = await queue.add("a", { order: 7 }, { removeOnComplete: false });
    work(() => "done");
    await job.result();
    const json: unknown = JSON.parse(JSON.stringify(await queue.getJob(job.id)));
    expect(json).toMatchObject({ id: job.id, attempts: 1, data: { order: 7 }, returnValue: "done", failures: 0 });
  });

  it("serializes a job whose payload cannot be decoded", async () => {
    const { queue, queueName } = setup(connection());
    const { id } = await queue.add("a", {});
    await queue.jobs.updateData(queueName, id, "{not json");
    expect(JSON.stringify(await queue.getJob(id))).toContain('"dataError":');
  });

  it("reruns a completed job and discards its first result", async () => {
    const { queue, work } = setup(connection());
    const job = await queue.add("a", {}, { removeOnComplete: false, attempts: 1, lane: "x", jobId: "one" });
    expect(await job.retry("completed")).toBe("not_completed");
    const results = ["first", undefined];
    work(() => results.shift());
    expect(await job.result()).toBe("first");
    expect([await job.retry(), await job.retry("failed")]).toEqual(["not_dead", "not_dead"]);
    await expect(job.retry("done" as never)).rejects.toMatchObject({ code: "invalid_option" });
    expect(await queue.retry("one", "completed")).toBe("ok");
    expect([await job.result(), results]).toEqual([undefined, []]);
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it("counts a rerun child once at its parent", async () => {
    const { queue, queueName, flows, work } = setup(connection());
    const children = [
      { name: "quick", queueName, opts: { removeOnComplete: false } },
      { name: "slow", queueName: `${queueName}-idle` },
    ];
    const flow = await flows.add({ name: "parent", queueName, children });
    const child = flow.children[0]?.job;
    work(() => 1);
    await child?.result();
    expect(await child?.retry("completed")).toBe("ok");
    await child?.result();
    expect(await flow.job.getState()).toBe("awaiting_children");
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it.each([
    [true, "absent"],
    [false, "pending"],
    [undefined, "pending"],
  ])("with removeChildren %s, a grandchild in another queue is %s", async (removeChildren, state) => {
    const { queueName, flows } = setup(connection());
    const [leaf, , root] = await flows.chain([
      { name: "leaf", queueName: `${queueName}-other` },
      { name: "middle", queueName },
      { name: "root", queueName },
    ]);
    await expect(root?.remove({ children: true } as never)).rejects.toMatchObject({ code: "unknown_option" });
    expect([await root?.remove({ removeChildren }), await root?.remove({ removeChildren })]).toEqual(["ok", "gone"]);
    expect(await leaf?.getState()).toBe(state);
  });

  it.each(["remove", "obliterate"])("aborts the handler of a job on %s", async (call) => {
    const { queue, work } = setup(connection());
    const signals: { readonly aborted: boolean; readonly reason: unknown }[] = [];
    work((_job, { signal }) => {
      signals.push(signal);
      return new Promise((resolve) => signal.addEventListener("abort", () => resolve("stopped")));
    });
    // A cancellation that arrives proves that the worker has subscribed.
    const probe = await queue.add("probe", {});
    await until(() => signals.length === 1, "the probe starts");
    await until(async () => (await queue.cancel(probe.id)) === "gone", "the probe ends");
    const job = await queue.add("a", {});
    await until(() => signals.length === 2, "the job starts");
    await (call === "remove" ? job.remove() : queue.obliterate({ force: true }));
    await until(() => signals[1]?.aborted === true, "the signal is aborted");
    expect(signals[1]?.reason).toMatchObject({ code: "lease_lost" });
  });

  it.each<[string, number, (lane: Lane, isOn: boolean) => Promise<void>]>([
    ["limit", 1, (lane, isOn) => lane.limit(isOn ? 1 : null)],
    ["order", 1, (lane, isOn) => lane.ordered(isOn)],
    ["pause", 0, (lane, isOn) => (isOn ? lane.pause() : lane.resume())],
    ["weight", 3, (lane, isOn) => lane.weight(isOn ? 2 : null)],
  ])("applies the %s of a job name that has no rate", async (_setting, active, set) => {
    const { queue, queueName } = setup(connection());
    const lane = queue.lane("@sms");
    const claim = async () => {
      for (let turn = 0; turn < 3; turn++) await queue.jobs.turn(queueName, { worker: "w", leaseMs: 60_000, want: 9 });
    };
    await queue.addBulk(["sms", "sms", "sms", "mail"].map((name) => ({ name, data: {} })));
    await set(lane, true);
    await claim();
    expect([(await lane.counts()).active, await lane.depth()]).toEqual([active, 3 - active]);
    expect([(await queue.limits()).names, (await queue.doctor()).findings]).toEqual([{}, []]);
    expect(await countLanes(queue)).toBe(1);
    await set(lane, false);
    const later = await queue.add("sms", {});
    await claim();
    expect([await queue.getJobCounts("active"), (await queue.getJob(later.id))?.lane]).toEqual([
      { active: 5 },
      undefined,
    ]);
  });

  it("applies keepLogs to lines that a producer writes", async () => {
    const { queue } = setup(connection());
    const job = await queue.add("a", {}, { keepLogs: 1 });
    expect([await job.log("one"), await job.log("two"), await queue.log(job.id, "three")]).toEqual([1, 1, 1]);
  });
}
