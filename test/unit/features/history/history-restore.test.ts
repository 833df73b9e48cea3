/** `retry` brings a job back from history once, and refuses where that could repeat or lose work. */

import { describe, expect, it } from "vitest";
import { rehearseRetry } from "../../../../src/features/history/history-restore.ts";
import type { PastJob } from "../../../../src/features/history/past-job.ts";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { CONTEXT } from "../../../../src/features/queue/queue-context.ts";
import { EchoMQError, type Queue } from "../../../../src/index.ts";
import { baseKey } from "../../../../src/protocol/index.ts";
import { DISMISSED_MAX } from "../../../../src/transition/store/history/dismissals.ts";
import { pastDismissedKey } from "../../../../src/transition/store/keys.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { PLACES, readsFixture } from "./reads-fixture.ts";

const refused = (reason: string) => ({ code: "would_lose_work", details: { reason } });

async function setup(name = "order", opts = {}) {
  const fixture = readsFixture();
  const id = await fixture.run(name, opts);
  await fixture.archive();
  fixture.carrier.isDown = false;
  return { ...fixture, id };
}

/** Calls `action` once, just before the server gets the command that restores a job. */
function beforeRestore({ world: { connection } }: ReturnType<typeof readsFixture>, action: () => Promise<unknown>) {
  const act = connection.act.bind(connection);
  let isDue = true;
  connection.act = async (command, keys, args) => {
    if (isDue && command === "PASTRESTORE") {
      isDue = false;
      await action();
    }
    return await act(command, keys, args);
  };
}

it.each(PLACES)("a %s runs again without repeating its finished steps", async (place) => {
  const { world, queue, run, archive, carrier, ledger } = readsFixture();
  const id = await run("order", { jobId: "o", tags: ["t"], lane: "acme" });
  if (place === "row") await archive();
  carrier.isDown = false;
  await queue.pause();
  expect(await queue.retry(id)).toBe("ok");
  expect((await queue.add("run", {}, { jobId: "o" })).outcome).toBe("duplicate");
  expect((await queue.searchJobs({ tag: "t", state: "pending" })).jobs).toMatchObject([{ id, lane: "acme" }]);
  await queue.resume();
  await world.drain();
  expect([await queue.result(id), await queue.retry(id), ledger]).toEqual(["parcel", "gone", ["charge"]]);
});

it("of several callers at once, one retries it", async () => {
  const { world, shop, id, queue } = await setup("bad");
  const outcomes = await Promise.all([1, 2, 3].map(() => world.queue(shop).retry(id)));
  await world.drain();
  expect(outcomes.filter((outcome) => outcome === "ok")).toHaveLength(1);
  expect(await queue.getEndings(id)).toMatchObject([{ ending: "dead" }, { ending: "completed" }]);
});

it("a slow caller does not repeat a retry that has finished meanwhile", async () => {
  const fixture = await setup("bad");
  const { world, id, queue } = fixture;
  beforeRestore(fixture, () => queue.retry(id).then(() => world.drain()));
  expect(await queue.retry(id)).toBe("not_dead");
  await world.drain();
  expect(await queue.getEndings(id)).toHaveLength(2);
});

it("runs once if any reply is lost, and the caller tries again", async () => {
  for (let at = 1, isLost = true; isLost; at++) {
    const { world, id, queue, memory } = await setup("order", { jobId: "o" });
    const act = world.connection.act.bind(world.connection);
    let calls = 0;
    await queue.pause();
    world.connection.act = async (...args) => {
      const reply = await act(...args);
      if (++calls === at) throw new EchoMQError("disconnected", "The reply was lost");
      return reply;
    };
    await queue.retry(id).catch(() => {});
    isLost = calls >= at;
    world.connection.act = act;
    expect(await memory.getState(id), `call ${at}`).toMatch(/^(?:absent|pending)$/);
    await queue.retry(id);
    await queue.resume();
    await world.drain();
    expect(await queue.getEndings(id), `call ${at}`).toMatchObject([{ ending: "dead" }, { ending: "completed" }]);
  }
});

describe("after a crash between the restore and the retry", () => {
  async function crashed() {
    const fixture = await setup("order", { jobId: "o" });
    const { world, id, queue } = fixture;
    const job = await rehearseRetry(queue[CONTEXT], id, { state: "dead", skipFailedChildren: false });
    expect(await new SnapshotCommands(world.connection, "shop").restore(job as PastJob, world.clock.now())).toBe(true);
    return fixture;
  }

  it("another retry finishes the job", async () => {
    const { world, id, queue, ledger } = await crashed();
    expect(await queue.retry(id)).toBe("ok");
    await world.drain();
    expect([await queue.result(id), ledger]).toEqual(["parcel", ["charge"]]);
  });

  it("the job otherwise leaves memory without running, and frees its jobId", async () => {
    const { world, id, queue, memory } = await crashed();
    await world.advance("10m");
    expect([await memory.getState(id), await memory.getState("o")]).toEqual(["absent", "absent"]);
    expect(await queue.getEndings(id)).toMatchObject([{ ending: "dead" }]);
    expect(await queue.retry(id)).toBe("ok");
  });
});

describe("it needs force", () => {
  async function expectForce({ world, queue, memory, id }: Awaited<ReturnType<typeof setup>>, reason: string) {
    await expect(queue.retry(id)).rejects.toMatchObject(refused(reason));
    expect(await memory.getState(id)).toBe("absent");
    expect(await queue.retry(id, { force: true })).toBe("ok");
    await world.drain();
    expect(await queue.getState(id)).toBe("completed");
  }

  it.each([
    ["has ended", {}],
    ["waits", { delay: "1h" }],
  ])("if a later job of its jobId %s", async (_, opts) => {
    const fixture = await setup("order", { jobId: "o" });
    await fixture.run("run", { jobId: "o", ...opts });
    await expectForce(fixture, "job_id_used");
  });

  it("if its jobId is taken just before it comes back", async () => {
    const fixture = await setup("order", { jobId: "o" });
    beforeRestore(fixture, () => fixture.run("run", { jobId: "o" }));
    await expectForce(fixture, "job_id_used");
  });

  it("but not for an earlier job of its jobId", async () => {
    const { queue, run } = readsFixture();
    await run("run", { jobId: "o" });
    expect(await queue.retry(await run("bad", { jobId: "o" }))).toBe("ok");
  });

  it.each([
    { debounce: { id: "d", wait: 1 } },
    { deduplication: { id: "d", replace: true } },
    { deduplication: { id: "d", keepLastIfActive: true } },
  ])("for the options %j", async (opts) => {
    const fixture = readsFixture();
    const id = await fixture.run("order", opts);
    fixture.carrier.isDown = false;
    await expectForce({ ...fixture, id }, "deduplicated");
  });

  it.each([
    ["removed", (queue: Queue, id: string) => queue.remove(id)],
    ["removed in bulk", (queue: Queue) => queue.removeJobs({ state: "dead" })],
    ["cancelled once it was dead", (queue: Queue, id: string) => queue.cancel(id)],
  ])("if it was %s, but not for a job that only retention has deleted", async (_, dismiss) => {
    const fixture = readsFixture({ removeOnFail: { age: "1h" } });
    const { world, queue, run, carrier } = fixture;
    const expired = await run("bad");
    await world.advance("2h");
    const id = await run("bad");
    await dismiss(queue, id);
    await world.advance("2h");
    carrier.isDown = false;
    await expectForce({ ...fixture, id }, "dismissed");
    expect(await queue.retry(expired)).toBe("ok");
  });

  it("but not if it has failed again since it was removed", async () => {
    const { world, queue, run } = readsFixture({ removeOnFail: { age: "1h" } });
    const id = await run("bad");
    await queue.remove(id);
    await world.advance("1m");
    await queue.retry(id, { force: true });
    await world.advance("2h");
    expect(await queue.retry(id)).toBe("ok");
  });

  it("if it was cancelled before it started", async () => {
    const fixture = await setup("bad", { delay: "1d" });
    await fixture.queue.cancel(fixture.id);
    await expectForce(fixture, "dismissed");
  });

  it("if it ended before a removal that the server has had to forget", async () => {
    const fixture = readsFixture({ removeOnFail: false });
    const { world, queue, run, carrier } = fixture;
    const key = pastDismissedKey(baseKey("shop"));
    const id = await run("bad");
    await queue.remove(id);
    await world.advance("1m");
    const others = Array.from({ length: DISMISSED_MAX - 1 }, (_, at) => [
      String(world.ports.clock.now()),
      `other-${at}`,
    ]);
    await world.connection.command(["ZADD", key, ...others.flat()]);
    await queue.remove(await run("bad"));
    expect(await world.connection.command(["ZCARD", key])).toBe(DISMISSED_MAX);
    expect(await world.connection.command(["ZSCORE", key, id])).toBeFalsy();
    const later = await run("bad", { removeOnFail: true });
    carrier.isDown = false;
    await expectForce({ ...fixture, id }, "dismissed");
    expect(await queue.retry(later)).toBe("ok");
  });

  it("if it left unread messages", async () => {
    const fixture = readsFixture();
    const id = await fixture.run("chat");
    await fixture.queue.send(id, "other", {});
    await fixture.queue.send(id, "go", {});
    await fixture.world.drain();
    fixture.carrier.isDown = false;
    await expectForce({ ...fixture, id }, "unread_messages");
  });

  it("after a gap, but not before one", async () => {
    const fixture = await setup();
    const { world, queue, run, carrier } = fixture;
    await new SnapshotCommands(world.connection, "shop").noteGap("A test.");
    await world.advance(1);
    await expectForce(fixture, "history_gap");
    carrier.isDown = true;
    expect(await queue.retry(await run("bad"))).toBe("ok");
  });

  it("while history is off", async () => {
    const { world, queue, id } = await setup();
    await new SnapshotCommands(world.connection, "shop").turnOff();
    await expect(queue.retry(id)).rejects.toMatchObject(refused("history_gap"));
  });
});

it("refuses a parent and its child, also with force", async () => {
  const { queue, id, ids, memory } = await setup("parent");
  const [child] = await ids({ name: "order" });
  for (const each of [id, child!]) {
    await expect(queue.retry(each, { force: true })).rejects.toMatchObject(refused("has_relatives"));
    expect(await memory.getState(each)).toBe("absent");
  }
});

it("the rules of a retry in memory apply, and their refusals write nothing", async () => {
  const { world, queue, id, ledger } = await setup("refunded");
  const stop = failCalls(world.connection, "act", {
    error: new Error("written"),
    only: (name) => name.startsWith("PAST"),
  });
  await expect(queue.retry(id)).rejects.toMatchObject({ code: "invalid_option", details: { reason: "over" } });
  await expect(queue.retry(id, { fromStep: "missing" })).rejects.toMatchObject({ code: "invalid_step" });
  await expect(queue.retry(id, { cleanUp: true })).rejects.toMatchObject({ code: "invalid_option" });
  expect(await queue.retry(id, "completed")).toBe("gone");
  stop();
  expect(await queue.retry(id, { fromStep: "charge" })).toBe("ok");
  await world.drain();
  expect(ledger).toEqual(["charge", "refund", "charge"]);
});

it("a completed job runs again only if that is asked for", async () => {
  const { world, queue, id } = await setup("run");
  expect([await queue.retry(id), await queue.retry(id, "completed")]).toEqual(["gone", "ok"]);
  await world.drain();
  expect(await queue.getEndings(id)).toHaveLength(2);
});

it("a removed job stays removed", async () => {
  const { queue, id } = await setup("run", { delay: "1h" });
  await queue.remove(id);
  expect(await queue.retry(id, { force: true })).toBe("gone");
});

it.each(["before", "during"])("a job that is erased %s the retry stays erased", async (when) => {
  const fixture = await setup();
  const { queue, memory, id } = fixture;
  if (when === "before") await queue.eraseHistory({ id });
  else beforeRestore(fixture, () => queue.eraseHistory({ id }));
  expect([await queue.retry(id, { force: true }), await memory.getState(id)]).toEqual(["gone", "absent"]);
});
