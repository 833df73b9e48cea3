/** What a deploy does to a job in progress, with and without a version. */

import { describe, expect, it } from "vitest";
import { placeholder } from "../../../../../src/features/steps/unversioned/placeholders.ts";
import { KnownMismatches } from "../../../../../src/features/steps/versions/known-mismatches.ts";
import { codeOf } from "../../../../support/errors.ts";
import { failing } from "../step-world.ts";
import { child, type Flow, type Tools, tracedFlow } from "../traced-flow.ts";

const paid = ({ step }: Tools) => step.wait("paid");
const inTurn =
  (...flows: Flow[]): Flow =>
  async (tools) => {
    for (const flow of flows) await flow(tools);
  };
const run =
  (name: string, undo?: string): Flow =>
  ({ act }) =>
    act(name, undo);
const wait =
  (name: string): Flow =>
  ({ step }) =>
    step.wait(name);
const race =
  (winner: string): Flow =>
  ({ step }) =>
    step.race("race", { [winner]: () => 1 });
const pack: Flow = ({ children }) => children.run({ box: child("pack") });

describe("with a version", () => {
  const versions = "The job started on version 3, and the handler declares version 5.";

  it.each<[string, string, number, Flow]>([
    ["step", `Expected step.run("charge"), but the handler called step.wait("paid"). ${versions}`, 5, paid],
    ["step", `The handler returned before it called step.wait("paid"). ${versions}`, 5, run("charge")],
    ["step", "but the handler called a wait for the children", 5, pack],
    ["error", `before it reached step.run("charge"): down. ${versions}`, 5, failing("down")],
    ["error", `It is down. ${versions}`, 5, failing("It is down.")],
    ["error", "before it reached step.version: down", 0, failing("down")],
    ["error", "before it reached step.version", 0, ({ step }) => step.version(0)],
    ["version", "It needs version 3 or later, but the handler declares version 2.", 2, paid],
    ["version", "It needs version 3 or later, but the handler declares no version.", 0, paid],
    ["version", "the handler returned without calling step.version", 0, () => {}],
  ])("a job is blocked for the reason %s: %s", async (reason, text, version, flow) => {
    const t = await tracedFlow(inTurn(run("charge"), paid), { version: 3, job: { attempts: 1 } });
    await t.deploy(flow, version);
    await t.send("paid");
    const retryAt = t.origin + (reason === "version" ? 20 : 1000);
    expect((await t.stored()).blocked).toMatchObject({ reason, message: expect.stringContaining(text), retryAt });
  });

  it("an early try starts the intervals again, but keeps the time at which the job was blocked", async () => {
    const t = await tracedFlow(inTurn(run("charge"), paid));
    await t.deploy(paid);
    await t.send("paid");
    await t.pass(3500);
    expect((await t.stored()).blocked).toMatchObject({ since: t.origin, retryAt: t.origin + 7000 });
    await t.queue.promoteJobs({ blocked: true });
    await t.pass(0);
    expect((await t.stored()).blocked).toMatchObject({ since: t.origin, retryAt: t.origin + 4500 });
  });

  it("a replay that times out on the last attempt blocks the job, and undoes nothing", async () => {
    const t = await tracedFlow(inTurn(run("charge", "refund"), paid), { job: { attempts: 1, timeout: 50 } });
    await t.deploy(inTurn(run("charge", "refund"), ({ pause }) => pause(80), paid));
    await t.send("paid");
    expect([await t.traceAfter(200), (await t.stored()).blocked?.reason]).toEqual(["charge@0", "error"]);
  });

  it("a job that an error has blocked uses no attempt in later tries", async () => {
    const t = await tracedFlow(paid, { job: { attempts: 2, backoff: 10 } });
    await t.deploy(inTurn(({ note }) => note("try"), failing("down")));
    await t.send("paid");
    expect(await t.traceAfter(3100)).toBe("try@0 try@10 try@1010 try@3010");
  });

  it("the wait for a missing parallel step ends at the job's timeout, and names the earliest", async () => {
    const all = (...names: string[]) => inTurn(({ act }) => Promise.all(names.map((name) => act(name))), paid);
    const t = await tracedFlow(all("a", "c", "b"), { job: { timeout: 300 } });
    await t.deploy(all("a"));
    await t.send("paid");
    await t.pass(400);
    expect(await t.stored()).toMatchObject({ failures: 0, blocked: { expected: "c", since: t.origin + 300 } });
  });

  it.each<[string, Flow]>([
    ["before its first step", inTurn(pack, run("label"))],
    ["without a name", inTurn(run("label"), ({ children }) => children.wait(), run("seal"))],
  ])("a job of version 0 passes a wait for children %s", async (_, before) => {
    const t = await tracedFlow(inTurn(before, paid, run("ship")), { version: 0 });
    t.serveChildren();
    await t.pass(10);
    await t.deploy(undefined, 1);
    await t.send("paid");
    expect(t.trace.filter((name) => name.endsWith("@10"))).toEqual(["ship@10"]);
  });

  it.each([
    [1, "1@0 2@10 1@30"],
    [0, "1@0 2@10 2@30"],
  ])("a new step resets the failures of version %i to %s", async (version, trace) => {
    let runs = 0;
    const t = await tracedFlow(
      async ({ step, job, note }) => {
        note(String(job.attempt));
        if (++runs === 1) throw new Error("down");
        await step.sleep("rest", 20);
      },
      { version, job: { backoff: 10 } },
    );
    expect(await t.traceAfter(50)).toBe(trace);
  });

  it("another failed attempt of a stored step resets no failure", async () => {
    let runs = 0;
    const t = await tracedFlow(
      async ({ step, job, note }) => {
        note(String(job.attempt));
        if (++runs === 2) throw new Error("down");
        await step.run("pay", failing("down"));
      },
      { job: { attempts: 3, backoff: 10 } },
    );
    expect(await t.traceAfter(50)).toBe("1@0 1@10 2@20 2@30");
  });

  it("a worker remembers the latest 1,000 mismatches", () => {
    const known = new KnownMismatches();
    for (let at = 0; at <= 1000; at++) known.add(String(at));
    expect(["0", "1", "1000"].map((place) => known.has(place))).toEqual([false, true, true]);
  });
});

describe("without a version", () => {
  it.each<[string, Flow, Flow]>([
    ["a step of another kind", run("charge"), wait("charge")],
    ["a race without its winner", race("old"), race("new")],
  ])("%s throws invalid_step", async (_, before, after) => {
    const t = await tracedFlow(inTurn(before, paid), { version: 0 });
    await t.deploy((tools) => Promise.resolve(after(tools)).catch(codeOf));
    await t.send("paid");
    expect(await t.resultAfter(0)).toBe("invalid_step");
  });

  it("a race cancels the child of a removed loser, and throws for its undo", async () => {
    const t = await tracedFlow(
      (tools) =>
        tools.step.race("race", {
          won: () => paid(tools),
          lost: (own) => tools.act("seat", "release").then(() => own.call("call", child("ship"))),
        }),
      { version: 0 },
    );
    await t.deploy(async (tools) => {
      await tools.step.race("race", { won: () => paid(tools) }).catch(({ message }: Error) => tools.note(message));
      await tools.step.wait("end");
    });
    await t.send("paid");
    await t.pass(5100);
    t.serveChildren();
    await t.pass(0);
    expect(t.trace).toEqual(["seat@0", expect.stringContaining('Step "seat" lost the race "race"')]);
  });

  const nothing = inTurn();
  const reads =
    (use: (message: { data: { tags: string[] } }) => unknown): Flow =>
    async ({ step }) =>
      use((await step.wait("review")) as never);
  const needsYes = reads(({ data }) => data.tags[0] === "yes" || failing("rejected")());
  const audit: Flow = async ({ step }) => (await step.run<{ id: 1 }>("audit", failing("down"), { attempts: 1 })).id;
  const order =
    (style: string, top: Flow, place: Flow): Flow =>
    async (tools) => {
      await top(tools);
      await tools.act("charge", style === "an undo" ? "refund" : undefined);
      try {
        await place(tools);
        await tools.act("ship");
      } catch (error) {
        if (style === "a catch block") await tools.act("refund");
        throw error;
      }
    };
  const effectsOf = async (t: Awaited<ReturnType<typeof tracedFlow>>) => (await t.traceAfter(100)).replace(/@\d+/g, "");

  it.each<[string, Flow, Flow, string]>([
    ["runs a new function on the way", run("audit"), inTurn(run("seat"), paid), "charge audit seat refund"],
    ["skips a new function after a new wait", inTurn(wait("review"), run("audit")), paid, "charge refund"],
    ["skips a new call", ({ step }) => step.call("call", child("pack")), paid, "charge refund"],
    ["skips a new function that fails", audit, paid, "charge refund"],
    ["skips new parallel waits", ({ step }) => Promise.all([step.wait("a"), step.wait("b")]), paid, "charge refund"],
    [
      "gets past code that uses a skipped result",
      reads(({ data }) => [...data.tags, data.tags.at(1)]),
      paid,
      "charge refund",
    ],
    ["does not go on if its wait was removed", nothing, nothing, "charge refund"],
    ["does not go on if its wait was renamed", nothing, wait("settled"), "charge refund"],
    ["does not restart", nothing, inTurn(run("seat"), ({ step }) => step.restart()), "charge refund"],
    [
      "ends a new endless loop",
      nothing,
      async ({ step }) => {
        for (let at = 0; ; at++) await step.sleep(`poll-${at}`, 10);
      },
      "charge refund",
    ],
    [
      "stores no data from a placeholder",
      inTurn(wait("review"), ({ job }) => job.updateData("made up")),
      paid,
      "charge refund",
    ],
  ])("a cancelled job %s", async (_, top, place, effects) => {
    const t = await tracedFlow(order("a catch block", nothing, paid), { version: 0 });
    await t.deploy(order("a catch block", top, place));
    await t.cancel();
    expect(await t.traceAfter(5500).then(() => effectsOf(t))).toBe(effects);
    const { state, cleanUp, data } = await t.stored();
    expect([state, cleanUp, data, await t.world.queue("c").count()]).toEqual(["dead", undefined, {}, 0]);
  });

  it("a cancelled job does not repeat a step under its new name", async () => {
    const codeWith = (name: string) => order("an undo", nothing, inTurn(run(name), paid));
    const t = await tracedFlow(codeWith("mail"), { version: 0 });
    await t.deploy(codeWith("notify"));
    await t.cancel();
    expect(await effectsOf(t)).toBe("charge mail refund");
    expect((await t.stored()).lastError).toContain('Step "notify" was skipped');
  });

  it.each(["an undo", "a catch block"])("%s that no placeholder reaches fails the clean-up", async (style) => {
    const t = await tracedFlow(order(style, nothing, paid), { version: 0, job: { backoff: 0 } });
    await t.deploy(order(style, needsYes, paid));
    await t.cancel();
    expect([await effectsOf(t), (await t.stored()).cleanUp]).toEqual(["charge", "failed"]);
  });

  it.each([
    ["an undo", "charge audit refund"],
    ["a catch block", "charge"],
  ])("a new function whose real result leads to %s gives: %s", async (style, effects) => {
    const t = await tracedFlow(order(style, nothing, paid), { version: 0 });
    const top: Flow = async ({ step, note }) => {
      if ((await step.run<string>("audit", () => Promise.resolve(note("audit")).then(() => "fine"))) !== "fine")
        throw new Error("rejected");
    };
    await t.deploy(order(style, top, paid));
    await t.cancel();
    expect(await effectsOf(t)).toBe(effects);
  });

  it.each<[string, Flow]>([
    ["waits at an added step", reads(({ data }) => data.tags.length)],
    ["waits for an added call", ({ step }) => step.call("call", child("pack"))],
    ["fails at an added step", audit],
  ])("a job that %s still runs the undo behind it", async (_, top) => {
    const t = await tracedFlow(order("an undo", nothing, paid), { version: 0 });
    await t.deploy(order("an undo", top, paid));
    await t.send("paid");
    await t.cancel();
    expect([await effectsOf(t), (await t.stored()).cleanUp]).toEqual(["charge refund", "done"]);
  });

  it("a replay for undos passes the children from before the first step", async () => {
    const t = await tracedFlow(order("an undo", pack, paid), { version: 0 });
    t.serveChildren();
    await t.pass(0);
    await t.queue.cancel(t.id, "stop", { force: true });
    await t.queue.retry(t.id, { cleanUp: true });
    expect(await effectsOf(t)).toBe("pack charge refund");
  });

  it("a skipped step decides no race", async () => {
    const t = await tracedFlow(order("an undo", nothing, paid), { version: 0 });
    await t.deploy(order("an undo", ({ step }) => step.race("review", { go: () => step.sleep("rest", "1h") }), paid));
    await t.cancel();
    expect(await effectsOf(t)).toBe("charge refund");
    expect(await t.states()).not.toContain("review completed");
  });

  it("a clean-up that has begun goes on after its cancelled step is renamed", async () => {
    const codeWith =
      (name: string): Flow =>
      ({ step, act }) =>
        act("charge")
          .then(() => step.wait(name))
          .then(
            () => act("ship"),
            () => step.wait("bank").then(() => act("refund")),
          );
    const t = await tracedFlow(codeWith("paid"), { version: 0 });
    await t.cancel();
    await t.deploy(codeWith("settled"));
    await t.send("bank");
    expect(await effectsOf(t)).toBe("charge refund");
  });

  it("the last placeholder ends a loop over itself, and cannot be used once real work begins", () => {
    interface Link {
      readonly parent?: Link;
    }
    let isUsable = true;
    const [looped, kept] = [placeholder(2, () => true), placeholder(2, () => isUsable)] as [Link, Link];
    expect(() => {
      for (let turn = 0, link = looped; turn <= 10_000; turn++) link = link.parent!;
    }).toThrow("was skipped");
    expect(Number(kept.parent)).toBeNaN();
    isUsable = false;
    expect(() => kept.parent).toThrow("was skipped");
  });
});
