/** Reading some children of a wide parent costs about as much as they do, whichever are left. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { editFlow } from "../../../../src/features/flow/commands/flow-steps.ts";
import { readBlockersFirst } from "../../../../src/features/flow/read/flow-blockers.ts";
import { type Children, FlowProducer, Queue, Worker } from "../../../../src/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

const WIDTH = 800;

function setup() {
  const connection = new EmbeddedEngine({ ports: nodePorts() });
  const parts: { close(options: { timeout: number }): Promise<unknown> }[] = [];
  const own = <Part extends (typeof parts)[number]>(part: Part): Part => parts[parts.push(part) - 1] as Part;
  onTestFinished(async () => {
    await Promise.all(parts.map((part) => part.close({ timeout: 0 })));
    await connection.close();
  });
  const spies = [vi.spyOn(connection, "command"), vi.spyOn(connection, "act")];
  /** Returns the value of a call, and how many job IDs and results the engine returned meanwhile. */
  const measure = async <Value>(call: () => Promise<Value>) => {
    for (const spy of spies) spy.mockClear();
    const value = await call();
    const replies = spies.flatMap((spy) => spy.mock.results.map((result): unknown => result.value));
    const text = JSON.stringify(await Promise.all(replies));
    return { value, ids: text.match(/JOB/g)?.length ?? 0, results: text.match(/secret/g)?.length ?? 0 };
  };
  return { connection, own, measure, reports: own(new Queue("reports", { connection })) };
}

/** A parent whose children wait in lanes. Child 1 has failed, and only those at `openAt` have not finished. */
async function wideParent(openAt: readonly number[]) {
  const world = setup();
  const { connection, own } = world;
  const flows = own(new FlowProducer({ connection }));
  const opts = { lane: "tenant", onFailure: "ignore" } as const;
  const children = Array.from({ length: WIDTH }, () => ({ name: "part", queueName: "parts", opts }));
  const added = await flows.add({ name: "report", queueName: "reports", children });
  const { id } = added.job;
  const ids = added.children.map(({ job }) => job.id).sort();
  const done = ids.filter((_, at) => at !== 1 && !openAt.includes(at));
  await editFlow(connection, "reports", ["done", id, ...done.flatMap((child) => [child, '"secret"'])]);
  await editFlow(connection, "reports", ["fail", id, ids[1]!, "id", "boom"]);
  return { ...world, flows, ids, parent: { id, queueName: "reports" }, row: `emq:{reports}:job:${id}` };
}

describe.each([
  ["with its index", true],
  ["that an earlier release stored", false],
])("a wide parent %s", (_, isIndexed) => {
  it("shows its blockers, its wait and its oldest children", { tags: "slow" }, async () => {
    const { connection, measure, reports, flows, ids, parent, row } = await wideParent([2, 700]);
    if (!isIndexed) await connection.command(["DEL", `${row}:states`]);
    const blockers = await measure(() => readBlockersFirst(connection, parent, { blockers: 4, completed: 1 }));
    expect(blockers.value).toMatchObject({
      total: WIDTH,
      completed: WIDTH - 3,
      children: [{ id: ids[2] }, { id: ids[700] }, { id: ids[1], error: "boom" }, { id: ids[0], state: "done" }],
    });
    const explained = await measure(() => reports.explain(parent.id));
    expect(explained.value.reasons[0]).toMatchObject({ open: 2, children: [{ id: ids[2] }, { id: ids[700] }] });
    const tree = await measure(() => flows.getFlow({ ...parent, maxChildren: 4 }));
    expect(tree.value).toMatchObject({
      childCount: WIDTH,
      children: [
        { id: ids[0], outcome: "done", result: "secret" },
        { id: ids[1], outcome: "ignored", error: "boom" },
        { id: ids[2], outcome: "open", result: undefined },
        { id: ids[3], outcome: "done", result: "secret" },
      ],
    });
    const reads = [blockers, explained, tree];
    expect(reads.map(({ results }) => results)).toEqual([0, 0, 2]);
    expect(reads.map((read) => read.ids < 30)).toEqual([isIndexed, isIndexed, isIndexed]);
  });
});

it("does not trust an index after an older worker has finished a child", async () => {
  const { connection, reports, ids, parent, row } = await wideParent([2, 700]);
  await connection.command(["HSET", `${row}:processed`, ids[2]!, "1"]);
  await connection.command(["SET", `${row}:dependencies`, "1"]);
  expect((await reports.explain(parent.id)).reasons[0]).toMatchObject({ open: 1, children: [{ id: ids[700] }] });
});

it("lets a handler add children one by one and look for failures without reading its whole list", {
  tags: "slow",
}, async () => {
  const { connection, own, measure, reports } = setup();
  const keys = Array.from({ length: 250 }, (_, at) => `part-${at}`);
  const seen: { ids: number; pending: number }[] = [];
  const handler = async (_: unknown, { children }: { children: Children }) => {
    const { ids } = await measure(async () => {
      for (const key of keys) await children.add({ [key]: { name: "part", queueName: "parts" } });
    });
    const failures = await measure(() => children.failures());
    expect(failures).toMatchObject({ value: [], ids: 0 });
    if (seen.push({ ids, pending: (await children.pending()).length }) === 1) throw new Error("run again");
  };
  own(new Worker("reports", handler, { connection, attempts: 2, backoff: 0 }));
  await reports.addAndWait("report", {});
  expect(seen.map(({ pending }) => pending)).toEqual([250, 250]);
  for (const { ids } of seen) expect(ids).toBeLessThan(5 * keys.length);
});
