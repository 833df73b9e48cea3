/** The commands for jobs with steps: steps, send, promote, retry --from-step and --suspended. */

import { expect, it, onTestFinished, vi } from "vitest";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import {
  type Handler,
  RateLimitError,
  type StepInfo,
  UnrecoverableError,
  type WorkerOptions,
} from "../../../../src/index.ts";
import { writeModule } from "../../../servers/integration/sandbox/sandboxed.ts";
import { until } from "../../../support/until.ts";
import { setupStore } from "../store.ts";

/** Runs the job `order` until it is suspended at, or has died at, the step `last`. */
async function workflow(last: string, handler: Handler, options: WorkerOptions = {}) {
  const store = setupStore();
  const { engine, queue } = store;
  const lease = { engine, release: () => Promise.resolve() };
  const worker = new WorkerCore("mail", handler, lease, { removeOnComplete: false, ...options });
  onTestFinished(() => worker.close());
  const { id } = await queue.add("flow", {}, { jobId: "order" });
  const hasLast = async () => ((await queue.getSteps(id)) as StepInfo[]).some(({ name }) => name === last);
  await until(async () => (await hasLast()) && /scheduled|dead/.test(await queue.getState(id)));
  return { ...store, worker, id };
}

const LATER = new Date("2200-01-01");

it("steps shows results, failures and waits, with control characters escaped", async () => {
  const { run, runJson, id } = await workflow("review", async (_, { step }) => {
    const charge = vi.fn(() => ({ paid: 30 })).mockRejectedValueOnce(new Error("busy\u001b[2J"));
    await step.run("charge", charge, { backoff: 0 });
    await step.run("mail\u001b", () => Promise.reject(new TypeError("no\naddress")), { attempts: 1 }).catch(String);
    await step.wait("review", { for: ["yes", "no"], timeout: LATER });
  });
  const { out } = await run(["steps", "mail", "order", "--full"]);
  expect(
    out
      .replace(/failed at \S+/g, "failed at T")
      .replace(/ +\d+m?s(?= )/g, "")
      .split("\n"),
  ).toEqual([
    `${id}  scheduled`,
    expect.stringMatching(/^ {2}charge +run {4}completed {2}attempts 2 {2}{"paid":30}$/),
    expect.stringMatching(/^ {4}failed at T {2}Error: busy\\\w+\[2J$/),
    expect.stringMatching(/^ {2}mail\\\w+ {2}run {4}failed +attempts 1 {2}TypeError: no$/),
    expect.stringMatching(/failed at T {2}TypeError: no\\\w+address$/),
    expect.stringMatching(/^ {2}review +wait {3}waiting +for "yes" or "no" {2}until 2200-01-01T00:00:00.000Z$/),
    "",
  ]);
  expect((await runJson(["steps", "mail", id])).json).toMatchObject({
    id,
    state: "scheduled",
    steps: [{ result: { paid: 30 } }, { state: "failed" }, { for: ["yes", "no"], dueAt: LATER.getTime() }],
  });
  expect(await runJson(["steps", "mail", "other"])).toMatchObject({ code: 1, json: { state: "absent" } });
});

it("steps shows a wait for a rate limit, while it lasts and afterwards", async () => {
  const model = vi.fn(() => "answer").mockRejectedValueOnce(new RateLimitError("1h"));
  const { run, queue, id } = await workflow("go", (_, { step }) =>
    step.wait("go").then(() => step.run("model", model)),
  );
  await queue.send(id, "go");
  await until(async () => model.mock.calls.length === 1 && (await queue.getState(id)) === "pending");
  expect((await run(["steps", "mail", id])).out).toMatch(
    /model +run +waiting +\w+ {2}for a rate limit {2}retries at 2/,
  );
  await run(["resume", "mail", "--lift-rate-limit"]);
  await queue.result(id);
  expect((await run(["steps", "mail", id])).out).toMatch(/completed +\w+ {2}waited for a rate limit {2}"answer"\n/);
});

it("steps shows the size of a result that needs a codec", async () => {
  const codec = { name: "secret", encode: () => "hidden", decode: () => 1 };
  const handler: Handler = (_, { step }) => step.run("a", () => 1).then(() => step.wait("b"));
  const { run, runJson } = await workflow("b", handler, { codec });
  expect((await run(["steps", "mail", "order"])).out).toMatch(/completed +\d+m?s {2}17 bytes of binary data\n/);
  expect((await runJson(["steps", "mail", "order"])).json).toMatchObject({
    steps: [{ resultBase64: expect.any(String) }, {}],
  });
});

it("promote ends a sleep, and send delivers each message once", async () => {
  const { run, runJson, queue, id } = await workflow("rest", async (_, { step }) => {
    await step.sleep("rest", LATER);
    return [await step.wait("a", { for: "go" }), await step.wait("b", { for: "go" })];
  });
  const send = ["send", "mail", "order", "go", '{"by":"ada"}', "--key", "k"];
  expect(await run(send)).toEqual({ code: 0, out: "sent  order has the message\n", err: "" });
  expect(await runJson(send)).toMatchObject({ code: 0, json: { outcome: "duplicate" } });
  expect(await run(["send", "mail", "order", "go", "{by}"])).toMatchObject({ code: 2 });
  await run(["send", "mail", id, "go"]);
  // A message resumes the job within a second, and it cannot be promoted until it has gone back to sleep.
  await until(async () => (await run(["promote", "mail", "order"])).code === 0);
  expect(await queue.result(id)).toEqual([{ name: "go", data: { by: "ada" } }, { name: "go" }]);
  expect(await runJson(["send", "mail", id, "go"])).toMatchObject({ code: 1, json: { outcome: "finished" } });
  expect(await runJson(["send", "mail", "other", "go"])).toMatchObject({ code: 1, json: { outcome: "gone" } });
});

it("ask prints the reply, and the same one for the same key", async () => {
  const { run, runJson } = await workflow("go", async (_, { step }) => {
    const message = await step.wait("go");
    await step.reply("reply", message, [message.data, "\u009b"]);
  });
  expect(await runJson(["ask", "mail", "order", "other", "--timeout", "0s"])).toMatchObject({
    code: 1,
    json: { error: { code: "result_timeout" } },
  });
  const ask = ["ask", "mail", "order", "go", "7", "--key", "k"];
  const { code, out } = await run(ask);
  expect([code, out]).toEqual([0, expect.stringMatching(/^\[7,"[ -~]+"]\n$/)]);
  expect(await runJson(ask)).toMatchObject({ code: 0, json: { id: "order", reply: [7, "\u009b"] } });
  expect(await runJson(["ask", "mail", "other", "go"])).toMatchObject({
    code: 1,
    json: { error: { code: "no_reply" } },
  });
});

it("ask --read-only leaves the rest of a mailbox to other messages", async () => {
  const { runJson, queue, id } = await workflow("go", (_, { step }) => step.wait("go"));
  await Promise.all(Array.from({ length: 250 }, () => queue.send(id, "note")));
  const ask = ["ask", "mail", "order", "status", "--timeout", "0s"];
  expect(await runJson([...ask, "--read-only"])).toMatchObject({ json: { error: { code: "full" } } });
  expect(await runJson(ask)).toMatchObject({ json: { error: { code: "result_timeout" } } });
});

it("retry --from-step reruns that step", async () => {
  let runs = 0;
  const { run, queue, id } = await workflow("check", async (_, { step }) => {
    const count = await step.run("count", () => ++runs);
    return await step.run("check", () => (count > 1 ? count : Promise.reject(new Error("low"))), { attempts: 1 });
  });
  const unknown = await run(["retry", "mail", "order", "--from-step", "cuont"]);
  expect([unknown.code, unknown.err]).toEqual([2, expect.stringContaining('"cuont" is not a step')]);
  expect((await run(["retry", "mail", "order", "--flow", "--from-step", "count"])).code).toBe(2);
  const named = "run again, and may repeat their effects:\n  count\n  check\n";
  expect((await run(["retry", "mail", "order", "--from-step", "count", "--dry-run"])).out).toContain(named);
  expect([await queue.getState(id), (await run(["retry", "mail", "order", "--dry-run"])).code]).toEqual(["dead", 2]);
  expect(await run(["retry", "mail", "order", "--from-step", "count"])).toMatchObject({
    code: 0,
    out: expect.stringContaining(`${named}ok`),
  });
  expect(await queue.result(id)).toBe(2);
});

it("retry reruns a completed job only with --completed, from a step or from the start", async () => {
  const [load, answer] = [vi.fn(), vi.fn()];
  const { run, runJson, queue, id } = await workflow("go", async (_, { step }) => {
    await step.wait("go");
    await step.run("load", load);
    await step.run("answer", answer);
  });
  const retry = (...flags: string[]) => run(["retry", "mail", id, ...flags]);
  expect(await retry("--completed")).toMatchObject({ code: 1, out: expect.stringMatching(/^not_completed/) });
  await queue.send(id, "go");
  await queue.result(id);
  const fromAnswer = ["--from-step", "answer"];
  for (const flags of [[], fromAnswer, [...fromAnswer, "--dry-run"]]) {
    expect(await retry(...flags)).toMatchObject({ code: 1, err: expect.stringContaining("use --completed") });
  }
  expect((await runJson(["retry", "mail", id])).json).toEqual({ queue: "mail", id, outcome: "not_dead" });
  expect((await retry("--clean-up")).err).not.toContain("--completed");
  for (const flag of ["--flow", "--clean-up"]) expect((await retry("--completed", flag)).code).toBe(2);
  expect((await run(["retry", "mail", "--all", "--completed"])).code).toBe(2);
  expect(await retry("--completed", "--dry-run")).toMatchObject({
    code: 1,
    err: expect.stringContaining("--messages"),
  });
  expect(await retry("--completed", "--dry-run", "--messages", "redeliver")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/would run again.*\n {2}go\n {2}load\n {2}answer\n$/),
    err: expect.stringMatching(/^The retry discards completed work .*\n$/),
  });
  const chosen = await runJson(["retry", "mail", id, "--completed", "--dry-run", "--messages", "discard"]);
  expect(chosen.json).toEqual({ queue: "mail", id, steps: ["go", "load", "answer"] });
  expect((await retry("--completed", ...fromAnswer, "--dry-run")).out).toMatch(/would run again.*\n {2}answer\n$/);
  expect(await retry("--completed", ...fromAnswer)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/answer\nok/),
  });
  await queue.result(id);
  expect({ load: load.mock.calls.length, answer: answer.mock.calls.length }).toEqual({ load: 1, answer: 2 });
  expect((await retry("--completed", "--messages", "redeliver")).code).toBe(0);
  await queue.result(id);
  expect({ load: load.mock.calls.length, answer: answer.mock.calls.length }).toEqual({ load: 2, answer: 3 });
});

it("retry --from-step --dry-run gives the same warnings as the retry", async () => {
  const { run, queue, id } = await workflow("go", async (_, { step }) => {
    await step.wait("go");
    await step.run("charge", () => 1, { undo: () => {} });
    await step.run("mail", () => 1);
  });
  await queue.send(id, "go");
  await queue.result(id);
  const retry = ["retry", "mail", id, "--completed", "--from-step", "mail"];
  const { err } = await run([...retry, "--dry-run"]);
  expect(err).toMatch(/^The retry discards completed work .*\n$/);
  expect(await run(retry)).toMatchObject({ code: 0, err });
});

it("a refused retry --from-step names the step that is in the way, and announces no rerun", async () => {
  const fail = (message: string) => () => Promise.reject(new UnrecoverableError(message));
  const { run, queue, id } = await workflow("ship", async (_, { step }) => {
    await step.run("reserve", () => 1, { undo: () => {} });
    await step.run("charge", () => 1, { undo: fail("declined") });
    await step.run("ship", fail("no address"));
  });
  await until(async () => (await queue.getState(id)) === "dead");
  const refused = await run(["retry", "mail", "order", "--from-step", "ship"]);
  expect(refused).toMatchObject({ code: 1, out: "", err: expect.stringContaining('undo of step "charge"') });
  expect((await run(["retry", "mail", "order", "--from-step", "charge"])).code).toBe(0);
});

it.each([
  [["drain", "mail", "--schedule", "--yes"], { found: 1, removed: 1 }],
  [["clean", "mail", "scheduled", "--yes"], { found: 1, removed: 1 }],
  [["search", "mail", "scheduled", "--remove", "--yes"], { found: 1, removed: 1 }],
  [["search", "mail", "--promote"], { promoted: 1 }],
])("%j skips a suspended job without --suspended", async (args, json) => {
  const { runJson, queue, worker, id } = await workflow("go", (_, { step }) => step.wait("go"));
  await worker.close();
  await queue.add("later", {}, { delay: "1d" });
  expect([(await runJson(args)).json, await queue.getState(id)]).toMatchObject([json, "scheduled"]);
  expect((await runJson([...args, "--suspended"])).json).toMatchObject(json);
  expect(await queue.getState(id)).not.toBe("scheduled");
});

it("drain says that suspended jobs stay, and --suspended is rejected where it has no effect", async () => {
  const { run } = await workflow("go", (_, { step }) => step.wait("go"));
  expect((await run(["drain", "mail", "--schedule", "--yes"])).out).toBe("nothing to remove; 1 suspended stay\n");
  for (const args of [
    ["clean", "mail", "dead"],
    ["search", "mail"],
  ]) {
    expect(await run([...args, "--suspended"])).toMatchObject({ code: 2, err: expect.stringContaining("--suspended") });
  }
});

it("job, jobs, search and steps say what a workflow is doing", async () => {
  const { run, id } = await workflow("review", async (_, { step }) => {
    await step.run("charge", () => 1);
    await step.wait("review", { for: "ok\u001b", timeout: LATER });
  });
  const activity = /step "review" waits for message "ok\\+u001b" until 2200-01-01/;
  const { out } = await run(["job", "mail", id, "--full"]);
  expect(out).toMatch(activity);
  expect(out).toContain(`echomq steps mail ${id}`);
  expect(out).not.toMatch(/^ +(?:suspended|deferred|steps) /m);
  expect((await run(["jobs", "mail", "scheduled", "--full"])).out).toMatch(activity);
  expect((await run(["search", "mail", "--step", "review"])).out).toMatch(activity);
  expect((await run(["search", "mail", "--waits-for", "other"])).out).toBe("0 matching jobs\n");
  expect((await run(["steps", "mail"])).out).toBe("1  flow  review  (wait)\n");
});

it("lists show the jobId, runs apart from attempts, and the kind of wait", async () => {
  const { run, runJson, queue, id } = await workflow("go", (_, { step }) => step.wait("go"));
  await queue.send(id, "og");
  await queue.promote(id);
  await until(async () => (await queue.getJob(id))?.attempts === 2 && (await queue.getState(id)) === "scheduled");
  await queue.add("later", {}, { delay: "1d" });
  const out = async (...args: string[]) => (await run(args)).out;
  expect(await out("jobs", "mail", "scheduled")).toMatch(
    /later {2}delayed until .*\n.*attempts 1 {2}runs 2 {2}flow {2}jobId order/,
  );
  expect(await out("search", "mail", "--wait-kind", "message")).toMatch(
    /jobId order {2}attempts 1 {2}runs 2.*\none matching/,
  );
  expect((await run(["search", "mail", "--wait-kind", "mesage"])).code).toBe(2);
  expect(await out("counts", "mail", "--waits")).toMatch(
    /1 {2}delayed, sleeping or retrying\n +1 {2}waiting for a message\n +0/,
  );
  expect(await out("steps", "mail", id)).toContain('unread messages: "og"');
  expect((await runJson(["job", "mail", id])).json).toMatchObject({ attempts: 2, attempt: 1, waitKind: "message" });
});

it("shows the cause of a dead workflow, which keeps a message through an export and import", async () => {
  const cause = Object.assign(new Error("connect"), { code: "ECONNREFUSED" });
  const { run, queue, id } = await workflow("go", async (_, { step }) => {
    await step.wait("go");
    await step.run("charge", () => Promise.reject(new TypeError("fetch failed", { cause })), { attempts: 1 });
  });
  await queue.send(id, "go");
  await until(async () => (await queue.getState(id)) === "dead");
  expect((await run(["job", "mail", id])).out).toMatch(/fetch failed\n +caused by Error: connect\n/);
  expect((await run(["steps", "mail", id, "--full"])).out).toContain("caused by Error: connect (ECONNREFUSED)");

  expect((await run(["send", "mail", id, "paid", "--if-dead", "discard"])).code).toBe(1);
  expect((await run(["send", "mail", id, "paid", "--if-dead", "drop"])).code).toBe(2);
  expect(await run(["send", "mail", id, "paid"])).toMatchObject({
    code: 0,
    out: `kept  ${id} is dead, and keeps the message for its retry\n`,
  });
  const file = writeModule((await run(["export", "mail"])).out);
  await queue.obliterate({ force: true });
  expect((await run(["import", file])).code).toBe(0);
  expect((await run(["steps", "mail", id])).out).toContain('unread messages: "paid"');
  expect((await run(["doctor", "mail"])).code).toBe(0);
});

it("job shows a deadline as a date, and no bookkeeping of a job that send added or that is watched", async () => {
  const { run, queue } = await workflow("review", async (_, { step }) => await step.wait("review"));
  const add = { name: "cart", data: { customer: "ada" }, opts: { deadline: "2h", delay: "1h" } } as const;
  await queue.send("cart-ada", "item", 1, { add });
  for await (const _ of queue.watch("cart-ada")) break;
  const { out } = await run(["job", "mail", "cart-ada", "--full"]);
  expect(out).toMatch(/^ +deadline +\d{4}-\d\d-\d\dT/m);
  expect(out).not.toMatch(/^ +(?:deadline_\w+|first_payload|watch|wait) /m);
});

it("shows a failed clean-up after cancel --force, skips it in bulk, and repeats it", async () => {
  const undo = vi.fn();
  const { run, runJson, queue, id } = await workflow("review", async (_, { step }) => {
    await step.run("charge", () => 1, { undo });
    await step.wait("review");
  });
  expect((await runJson(["cancel", "mail", id, "--force"])).json).toMatchObject({ outcome: "dead" });
  for (const args of [
    ["job", "mail", id],
    ["dead", "mail", "--full"],
    ["steps", "mail", id],
  ])
    expect((await run(args)).out).toContain("clean-up failed");
  expect((await run(["counts", "mail"])).out).toContain("1 cancelled, 1 with a failed clean-up");
  for (const args of [
    ["retry", "mail", "--all"],
    ["search", "mail", "--retry"],
  ]) {
    expect((await run(args)).out).toMatch(
      /skipped one job, because .*clean-up failed.*\n {2}echomq retry mail \w+ --clean-up/,
    );
    expect((await runJson(args)).json).toMatchObject({ retried: 0, skipped: { clean_up_failed: { count: 1 } } });
  }
  expect(JSON.stringify(await run(["retry", "mail", id]))).toContain("repeat it with --clean-up");
  expect(undo).not.toHaveBeenCalled();
  expect(await run(["retry", "mail", id, "--clean-up"])).toMatchObject({ code: 0 });
  await until(async () => (await queue.getJob(id))?.cleanUp === "done" && (await queue.getState(id)) === "dead");
  expect((await run(["steps", "mail", id])).out).toMatch(/charge +undo +completed/);
});

it("the commands for a failed clean-up refund a failed rerun only with --force", async () => {
  const [undo, mail] = [vi.fn(), vi.fn()];
  const { run, queue, id } = await workflow("review", async (_, { step }) => {
    await step.run("charge", () => 1, { undo });
    await step.wait("review");
    await step.run("mail", mail);
  });
  await queue.send(id, "review");
  await until(async () => (await queue.getState(id)) === "completed");
  mail.mockRejectedValue(new UnrecoverableError("Bounced"));
  await run(["retry", "mail", id, "--completed", "--from-step", "mail"]);
  await until(async () => (await queue.getState(id)) === "dead");
  expect((await run(["search", "mail", "dead", "--clean-up", "failed"])).out).not.toContain(id);
  expect((await run(["search", "mail", "dead"])).out).toContain("rerun failed");
  expect((await run(["steps", "mail", id])).out).toContain("dead  rerun failed");
  const refused = await run(["retry", "mail", id, "--clean-up"]);
  expect([refused.code, refused.err, await queue.getState(id)]).toEqual([
    1,
    expect.stringContaining("--from-step"),
    "dead",
  ]);
  expect(undo).not.toHaveBeenCalled();
  expect(await run(["retry", "mail", id, "--clean-up", "--force"])).toMatchObject({ code: 0 });
  await until(async () => (await queue.getJob(id))?.cleanUp === "done");
  expect(undo).toHaveBeenCalledOnce();
});

it("search --cancel needs a filter and a confirmation, and lets a workflow clean up", async () => {
  const undo = vi.fn();
  const { run, runJson, queue, id } = await workflow("review", async (_, { step }) => {
    await step.run("charge", () => 1, { undo });
    await step.wait("review");
  });
  const search = ["search", "mail", "--step", "review", "--cancel"];
  expect((await run(["search", "mail", "--cancel", "--yes"])).err).toContain("needs a state or a filter");
  expect((await run(search)).err).toContain("confirmation is required");
  expect((await run([...search, "--dry-run"])).out).toBe("one matching job would be cancelled\n");
  expect((await runJson([...search, "--yes", "--reason", "closed"])).json).toMatchObject({ cancelled: 1 });
  await until(async () => (await queue.getState(id)) === "dead");
  expect([(await queue.getJob(id))?.cancelReason, undo.mock.calls.length]).toEqual(["closed", 1]);
});

it.each([
  ["job", "mail", "order"],
  ["jobs", "mail", "scheduled"],
  ["flow", "mail", "order"],
])("%s does not cut off what a workflow is doing", async (...args) => {
  const { run } = await workflow("review", (_, { step }) =>
    step.wait("review", { for: ["approve", "reject"], timeout: LATER }),
  );
  expect((await run(args)).out).toContain('waits for message "approve" or "reject" until 2200-01-01T00:00:00.000Z');
});

it("remove --force deletes the output that a deleted job has left under its jobId", async () => {
  const handler: Handler = (_, { step, output }) => output("private").then(() => step.wait("go"));
  const { run, queue, id } = await workflow("go", handler, { removeOnComplete: true });
  await queue.send(id, "go");
  await until(async () => (await queue.getState(id)) === "absent");
  await run(["remove", "mail", "order", "--force"]);
  for await (const { type } of queue.watch(id)) expect(type).toBe("gone");
});

it("check-replay fails for code that would block a job, on a server and on an export", async () => {
  const { run, id } = await workflow("review", (_, { step }) => step.version(1).then(() => step.wait("review")));
  const moduleFor = (name: string) =>
    writeModule(`export default (_, { step }) => step.version(2).then(() => step.wait("${name}"));`);
  const file = writeModule((await run(["export", "mail"])).out);
  for (const flags of [[], ["--export", file]]) {
    expect(await run(["check-replay", "mail", moduleFor("review"), ...flags])).toMatchObject({
      code: 0,
      out: "flow  version 1  one job\nchecked one job: 0 would be blocked\n",
    });
    expect(await run(["check-replay", "mail", moduleFor("check"), ...flags])).toMatchObject({
      code: 1,
      out: expect.stringContaining(`${id}  flow  Expected step.wait("review")`),
    });
    expect((await run(["check-replay", "mial", moduleFor("review"), ...flags])).code).not.toBe(0);
  }
});

it("check-replay fails if it skipped every workflow, and with --strict if it skipped any", async () => {
  const { run, queue } = await workflow("go", (_, { step }) => step.wait("go"));
  const { id } = await queue.add("other", {});
  await until(async () => (await queue.getState(id)) === "scheduled");
  const codeFor = async (names: string[], ...flags: string[]) => {
    const handlers = names.map((name) => `${name}: (_, { step }) => step.wait("go")`);
    return (await run(["check-replay", "mail", writeModule(`export default { ${handlers.join()} };`), ...flags])).code;
  };
  expect([await codeFor(["unrelated"]), await codeFor(["flow"])]).toEqual([1, 0]);
  expect([await codeFor(["flow"], "--strict"), await codeFor(["flow", "other"], "--strict")]).toEqual([1, 0]);
});

it("search, job and steps say why a job is blocked", async () => {
  let name = "review";
  const { run, queue, id } = await workflow("review", (_, { step }) => step.version(1).then(() => step.wait(name)));
  name = "check";
  await queue.send(id, "review");
  await until(async () => (await queue.getBlockedCount()) === 1);
  expect(await run(["doctor", "mail"])).toMatchObject({ code: 0, out: expect.stringContaining("one blocked job") });
  for (const command of [
    ["search", "mail", "--blocked"],
    ["job", "mail", id],
    ["steps", "mail", id],
  ])
    expect((await run(command)).out).toMatch(/blocked.*"review".*"check"/);
});

it.each(["dead mail", "search mail", "job mail order", "steps mail order"])(
  "%s shows the cause of an error on a narrow terminal",
  async (line) => {
    const error = new TypeError("fetch failed", { cause: new Error("the certificate has expired") });
    const { run } = await workflow("ping", (_, { step }) => step.run("ping", () => Promise.reject(error)), {
      attempts: 1,
    });
    const { out } = await run(line.split(" "), { columns: 40 });
    expect(out).toMatch(/fetch failed\s+\(?caused by Error: the certificate has expired/);
    expect(out).not.toContain("steps.test");
  },
);

it.each(["dead", "search"])("%s shows the attempts of the step that a workflow has died at", async (command) => {
  const { run, queue, id } = await workflow("ping", (_, { step }) =>
    step.run("ping", () => Promise.reject(new Error("busy")), { attempts: 2, backoff: 0 }),
  );
  await until(async () => (await queue.getState(id)) === "dead");
  expect((await run([command, "mail"])).out).toContain("  attempts 2  ");
});
