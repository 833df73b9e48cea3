/** Reading, dropping and restoring snapshots of any size, also while another archiver drops them. */

import { describe, expect, it } from "vitest";
import type { Engine } from "../../../../src/core/engine/engine.ts";
import { withMember } from "../../../../src/core/engine/engine-view.ts";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { exportQueues, type Handler, importQueues } from "../../../../src/index.ts";
import { openFolderWorld, text } from "../../../support/worlds/folder-world.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const POLICY = { ageMs: Infinity, isRequired: true, maxBacklogBytes: undefined };

/** Stores as many steps and log lines of 10 KB as its data says. */
const large: Handler = async (job, { step }) => {
  for (let at = 0; at < Number(job.data); at++)
    await step.run(`step-${at}`, () => job.log(text(`line-${at}`, 10_000)).then(() => text(`result-${at}`, 10_000)));
};

async function setup() {
  const world = openWorld({ checkedQueue: "q" });
  const commands = new SnapshotCommands(world.connection, "q");
  await commands.declare(POLICY);
  const queue = world.queue("q", { history: false });
  world.worker("q", large, { history: false, removeOnComplete: true });
  const run = async (steps: number, opts = {}) => {
    const { id } = await queue.add("job", steps, opts);
    await world.drain();
    return id;
  };
  return { world, commands, queue, run };
}

/** A view of an engine that shows each plain command and its reply to `watch`, and waits for that. */
function watching(engine: Engine, watch: (parts: readonly string[], reply: unknown) => unknown): Engine {
  const command: Engine["command"] = async (parts) => {
    const reply = await engine.command(parts);
    await watch(parts, reply);
    return reply;
  };
  return withMember(engine, "command", command);
}

const bytesIn = (value: unknown) => [value].flat(Infinity).join("").length;

it("reads a large workflow in slices, counts its size, and writes it back in slices", { tags: "slow" }, async () => {
  const { world, commands, queue, run } = await setup();
  const id = await run(250);
  const sizes: number[] = [];
  const reader = watching(world.connection, (_, reply) => sizes.push(bytesIn(reply)));
  const [snapshot] = await new SnapshotCommands(reader, "q").readAfter();
  expect(snapshot!.bytes / 5_000_000).toSatisfy((share: number) => share > 0.75 && share < 1.5);
  const act: Engine["act"] = (command, keys, args) => {
    sizes.push(bytesIn(args));
    return world.connection.act(command, keys, args);
  };
  const writer = new SnapshotCommands(withMember(world.connection, "act", act), "q");
  expect(await writer.restore(snapshot!, (await commands.status()).now)).toBe(true);
  expect(Math.max(...sizes)).toBeLessThan(1_200_000);
  const [steps, logs] = [await queue.getSteps(id), await queue.getLogs(id)];
  expect([steps.length, logs.length, logs.at(-1)]).toEqual([250, 250, text("line-249", 10_000)]);
});

it("ends a page at about 2 MiB, and finds the rest by its cursor", async () => {
  const { commands, queue } = await setup();
  for (let at = 0; at < 3; at++)
    await queue.cancel((await queue.add("job", text("x", 1_200_000), { jobId: "a", delay: "1h" })).id);
  const page = await commands.readAfter();
  const [last] = await commands.readAfter(page.at(-1)!.sequence);
  expect([page.length, await commands.readAfter(last!.sequence)]).toEqual([2, []]);
  const newest = await commands.find({ jobId: "a" }, 100);
  expect(newest).toEqual({ isLive: false, hasMore: true, snapshots: [last, page[1]] });
  const rest = await commands.find({ jobId: "a" }, 100, { before: page[1]!.sequence });
  expect(rest).toEqual({ isLive: false, hasMore: false, snapshots: [page[0]] });
});

it.each([
  ["ZRANGE", 1],
  ["LRANGE", 1],
  ["HSCAN", 30],
])("returns no part of a snapshot that another archiver drops after a %s", async (command, steps) => {
  const { world, commands, run } = await setup();
  await run(steps);
  const first = await commands.readAfter();
  const second = await run(1);
  const reader = watching(world.connection, ([name]) => name === command && commands.drop(first));
  const page = await new SnapshotCommands(reader, "q").readAfter();
  expect([page.map(({ id }) => id), page]).toEqual([[second], await commands.readAfter()]);
  expect(await commands.drop(first)).toBe(false);
});

it("a snapshot whose hash was deleted by hand does not stop the others", async () => {
  const { world, commands, run } = await setup();
  const ids = [await run(0), await run(0)];
  await world.connection.command(["DEL", `emq:{q}:past:job:${(await commands.readAfter())[0]!.sequence}`]);
  const page = await commands.readAfter();
  expect([page.map(({ id }) => id), await commands.drop(page)]).toEqual([ids, true]);
  expect(await commands.status()).toMatchObject({ waitingCount: 0, waitingBytes: 0, oldestAt: undefined });
});

it("a restored job that nobody retries goes by itself, with its jobId", async () => {
  const { world, commands, queue } = await setup();
  await queue.cancel((await queue.add("job", 0, { jobId: "a", delay: "1h" })).id);
  const [snapshot] = await commands.readAfter();
  await commands.restore(snapshot!, (await commands.status()).now);
  expect(await queue.getState("a")).toBe("dead");
  await world.advance("5m");
  expect([await queue.getState("a"), (await commands.status()).waitingCount]).toEqual(["absent", 1]);
});

it("the doctor finds no damage in snapshots, and repairs leave them", async () => {
  const { commands, queue, run } = await setup();
  await run(2, { jobId: "a", tags: ["t"] });
  const before = await commands.readAfter();
  expect((await queue.doctor({ repair: true })).findings).toEqual([]);
  expect(await commands.readAfter()).toEqual(before);
});

it("refuses a policy in shared mode", async () => {
  const shared = withMember(openWorld().connection, "wireVersion", "echomq:3.0.0");
  await expect(new SnapshotCommands(shared, "q").declare(POLICY)).rejects.toMatchObject({ code: "unsupported" });
});

describe("an export", () => {
  /** `during` runs between the two readings of the export. */
  async function copy(during?: (commands: SnapshotCommands) => Promise<unknown>, running = false) {
    const { world, commands, run } = await setup();
    await run(running ? 0 : 2);
    await commands.link("production");
    const before = await commands.readAfter();
    let readings = 0;
    const connection = watching(
      world.connection,
      ([name, key]) => name === "ZRANGE" && key === "emq:{q}:past:waiting" && ++readings === 1 && during?.(commands),
    );
    const target = openWorld().connection;
    const copied = new SnapshotCommands(target, "q");
    // A worker of the target has started already.
    await copied.declare(POLICY);
    await importQueues(exportQueues({ connection, running }), { connection: target });
    return { before, copied };
  }

  it("has the policy and the waiting snapshots, but not the link or an archiver's lead", async () => {
    const { before, copied } = await copy((commands) => commands.lead("archiver", 5000));
    expect(await copied.readAfter()).toEqual(before);
    expect(await copied.status()).toMatchObject({ link: undefined, waitingBytes: before[0]!.bytes, policy: {} });
  });

  it("that an archiver has changed brings no snapshots", async () => {
    const { copied } = await copy(async (commands) => commands.drop(await commands.readAfter()), true);
    expect(await copied.status()).toMatchObject({ waitingCount: 0, waitingBytes: 0 });
  });
});

describe("a folder", () => {
  it.each([true, false])("keeps snapshots with values on disk, with removeOnComplete: %s", async (removeOnComplete) => {
    const first = await openFolderWorld();
    await new SnapshotCommands(first.engine, "q").declare(POLICY);
    const [queue, worker] = [first.queue("q"), first.work("q", large, { removeOnComplete })];
    const { id } = await queue.add("job", 2);
    await first.advance(3000);
    await queue.remove(id);
    const before = await new SnapshotCommands(first.engine, "q").readAfter();
    expect(JSON.stringify(before[0]!.sideKeys)).toContain(text("result-1", 10_000));
    await Promise.all([worker.close(), queue.close(), first.advance(1000)]);
    await first.engine.close();
    for (let opened = 0; opened < 2; opened++) {
      const { engine, compact } = await openFolderWorld({ files: first.files });
      expect(await compact()).toBe("");
      expect(await new SnapshotCommands(engine, "q").readAfter()).toEqual(before);
      await engine.close();
    }
  });

  it("has a quarter of its limit as the default bound, and a store in memory 256 MiB", async () => {
    const bounds = [(await openFolderWorld({ heapBytes: 8_000_000 })).engine, openWorld().connection].map(
      async (engine) => {
        await new SnapshotCommands(engine, "q").declare(POLICY);
        return (await new SnapshotCommands(engine, "q").status()).policy?.maxBacklogBytes;
      },
    );
    expect(await Promise.all(bounds)).toEqual([2_000_000, 256 * 2 ** 20]);
  });

  it("refuses new jobs while it is three-quarters full and its backlog is late", async () => {
    const { engine, queue: open, advance } = await openFolderWorld({ heapBytes: 1_000_000 });
    await new SnapshotCommands(engine, "q").declare(POLICY);
    const [queue, other] = [open("q"), open("other")];
    await queue.cancel((await queue.add("job", 0)).id);
    await advance(10_000);
    await queue.cancel((await queue.add("job", 0)).id);
    const share = async () =>
      Number(/used_memory:(\d+)/.exec(String(await engine.command(["INFO", "memory"])))![1]) / 1e6;
    while ((await share()) < 0.76) await other.addBulk(Array.from({ length: 20 }, () => ({ name: "job", data: 0 })));
    await expect(queue.add("job", 0)).rejects.toMatchObject({ code: "backlog_full" });
    await other.drain();
    await queue.add("job", 0);
  });
});
