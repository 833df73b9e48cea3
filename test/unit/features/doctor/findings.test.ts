/** The doctor accepts each value at the edge of its range, and says exactly what is wrong with one beyond it. */

import { describe, expect, it } from "vitest";
import { PRIORITY_MAX } from "../../../../src/core/support/defaults.ts";
import { inspectOptions } from "../../../../src/features/admin/doctor-options.ts";
import { assertClean, inspectQueue } from "../../../../src/features/doctor/doctor.ts";
import type { InspectOptions } from "../../../../src/features/doctor/examination.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { PARKED_AT } from "../../../../src/protocol/shared-values.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";
import { rejectionOf } from "../../protocol/rejection.ts";
import { Patient } from "./damage.ts";

const NOW = 1_900_000_000_000;
const [A, B] = ["JOB0000000000A", "JOB0000000000B"];

/** Commands are separated by `;`, and their keys have no base. */
const row = (state: string, more = "", id = A) => `HSET job:${id} state ${state} attempts 1 payload p ${more}`;
const job = (state: string, place: string, more = "", id = A) => `${row(state, more, id)}; ZADD ${place} ${id}`;
const pending = (more = "", score = 0) => job("pending", `pending ${score}`, more);
const inLane = (more = "", score = 0) => job("pending", `g:l:pending ${score}`, `group l ${more}`);
const RING = "RPUSH ring l";
const RUNNING = `${job("active", `active ${NOW}`, "group l", B)}; HSET gactive l 1`;
const FOLLOWER = job("scheduled", `schedule ${PARKED_AT}`, `follows ${B}`);
const PARENT = job("awaiting_children", "awaiting 1");

async function setup(commands: string) {
  const engine = new EmbeddedEngine({ ports: createTestPorts({ now: NOW }) });
  const patient = new Patient(engine, "q");
  for (const command of commands.split(";")) {
    const [name = "", suffix = "", ...rest] = command.trim().split(" ");
    await patient.run(name, suffix, ...rest.map((word) => (word === '""' ? "" : word)));
  }
  return { engine, patient, inspect: (options?: InspectOptions) => inspectQueue(engine, "q", options) };
}

async function findingsOf(commands: string, options?: InspectOptions): Promise<string[]> {
  const { findings } = await (await setup(commands)).inspect(options);
  return findings.map(
    ({ code, key, member, detail }) => `${code} ${key.slice("emq:{q}:".length)}(${member}) ${detail}`,
  );
}

it.each([
  ["the lowest numbers", pending("attempts 0 priority 1 stalled 1 deferred 1 wait 0 due 0 cost 1", 1)],
  ["the highest priority and cost", pending(`priority ${PRIORITY_MAX} cost 1048576`, PRIORITY_MAX)],
  ["a score that rounds to the priority", pending("priority 5", 4.6)],
  ["the last fields of the history and log rings", pending("history:9 x log:999 x")],
  ["the empty owner of a stalled job", pending('owner ""')],
  ["a job that is due at time 0", job("scheduled", "schedule 0")],
  ["a lease that expired five minutes ago", job("active", `active ${NOW - 300_000}`, "owner w")],
  ["a dead job that is to be deleted", `${job("dead", "dead 5", "finished_at 5")}; ZADD expiry 9 ${A}`],
  ["a completed job that is to be deleted", `${job("completed", "completed 5", "finished_at 5")}; ZADD expiry 9 ${A}`],
  ["a time to live that is indexed on time", `${pending("expires 9")}; ZADD ttl 9 ${A}`],
  ["an active job whose time to live is not indexed", job("active", `active ${NOW}`, "expires 9")],
  ["a started job at the head of its lane", `${inLane("held 1", -1)}; ${RING}`],
  ["a job behind its predecessor", `${FOLLOWER}; ${job("pending", "pending 0", `next ${A}`, B)}`],
  ["a due job whose predecessor is gone", job("scheduled", "schedule 5", `follows ${B}`)],
  ["a parent with a deadline", `${PARENT}; ZADD schedule 5 ${A}; SET job:${A}:dependencies 1`],
  ["a paused lane outside the rotation", `${inLane()}; SADD paused l`],
  ["a full lane outside the rotation", `${inLane()}; ${RUNNING}; HSET glimit l 1`],
  ["a lane with room in the rotation", `${inLane()}; ${RUNNING}; HSET glimit l 2; ${RING}`],
  ["64 wake-up signals", `RPUSH wake${" 1".repeat(64)}`],
  ["a negative credit", "HSET cursor passed 0 credit -3 share 1"],
  ["keys that expire", `SET limiter 3 PX 9; SET de:d ${A} PX 9; ZADD tokens 1 ${A}; PEXPIRE tokens 9`],
  ["a full worker registry", `HSET workers ${Array.from({ length: 1001 }, (_, at) => `w${at} 1`).join(" ")}`],
])("accepts %s", async (_, commands) => {
  expect(await findingsOf(commands)).toEqual([]);
});

it.each([
  ["key-known other() is not an EchoMQ key", "SET other 1"],
  ["key-type de:d() is a list, not a string", "RPUSH de:d 1"],
  [`row-fields job:${A}(state) is missing state, attempts`, `HSET job:${A} payload p`],
  [`row-fields job:${A}(state) has the unknown state asleep`, row("asleep", "cost 0")],
  [
    `row-fields job:${A}(history:10) has the unknown field history:10, log:1000, xlog:1`,
    pending("history:10 x log:1000 x xlog:1 x"),
  ],
  [`row-fields job:${A}(group) group "" is not a valid lane name`, pending('group ""')],
  ...["deferred 0", "finished_at -1", "wait -1", "due soon", "cost 0", "cost 1048577"].map((field) => [
    `row-numbers job:${A}(${field.split(" ")[0]}) has an invalid ${field.replace(" ", ": ")}`,
    pending(field),
  ]),
  [`row-numbers job:${A}(priority) has an invalid priority: high`, pending("priority high", 7)],
  [`row-owner job:${A}(owner) is scheduled but still has the owner ""`, job("scheduled", "schedule 5", 'owner ""')],
  [`row-place job:${A}() is in no set, but the state dead requires the set dead`, row("dead")],
  [
    `row-place job:${A}() is in pending and schedule, but the state pending requires the set pending`,
    `${pending()}; ZADD schedule 5 ${A}`,
  ],
  [`row-place expiry(${A}) is scheduled for deletion but is pending`, `${pending()}; ZADD expiry 9 ${A}`],
  [`member-row dead(${A}) has no job hash`, `ZADD dead 0 ${A}`],
  ["member-row dead(x) is not a valid job ID", "ZADD dead 0 x"],
  [`member-score schedule(${A}) has the wrong score: -1`, job("scheduled", "schedule -1")],
  [`member-score completed(${A}) has the wrong score: 0`, job("completed", "completed 0", "finished_at 5")],
  [`member-score pending(${A}) has the wrong score: -1`, pending("held 1", -1)],
  [`member-score g:l:pending(${A}) has the wrong score: -1`, `${inLane("", -1)}; ${RING}`],
  [`member-score g:l:pending(${A}) has the wrong score: -2`, `${inLane("held 1", -2)}; ${RING}`],
  [`row-expires ttl(${A}) is missing from the expiry index`, job("scheduled", "schedule 5", "expires 9")],
  [`row-expires ttl(${A}) would expire 1 ms too late`, `${pending("expires 9")}; ZADD ttl 10 ${A}`],
  [`row-follows job:${A}(follows) is waiting for a job that no longer exists`, FOLLOWER],
  [`row-follows job:${A}(follows) is waiting for a job that is dead`, `${FOLLOWER}; ${job("dead", "dead 0", "", B)}`],
  [
    `row-follows job:${A}(follows) is waiting for a job that does not list it as its successor`,
    `${FOLLOWER}; ${job("pending", "pending 0", "", B)}`,
  ],
  [
    `flow-count job:${A}:dependencies() counts 0 unfinished children, but the job is still waiting`,
    `${PARENT}; SET job:${A}:dependencies 0`,
  ],
  [`lease-overdue active(${A}) expired 300001 ms ago`, job("active", `active ${NOW - 300_001}`)],
  [`side-key job:${A}:logs() has no job hash`, `RPUSH job:${A}:logs line`],
  ["lane-ring ring({l}) is not a valid lane name", "RPUSH ring {l}"],
  ["lane-ring ring(l) is in the rotation, but it has no waiting jobs", RING],
  ["lane-ring ring(l) is in the rotation, but it is paused", `${inLane()}; ${RING}; SADD paused l`],
  ["lane-ring ring(l) is in the rotation, but it is at its limit", `${inLane()}; ${RING}; ${RUNNING}; HSET glimit l 1`],
  ["lane-ring ring(l) has claimable jobs but is missing from the rotation", `${inLane()}; HSET glimit l 1`],
  ["lane-settings glimit(l) is missing, but an ordered lane needs a limit of 1", "SADD gordered l"],
  ["lane-settings glimit(l) is 2, but an ordered lane needs a limit of 1", "SADD gordered l; HSET glimit l 2"],
  ["lane-settings glimit(l) is not a positive integer: 0", `${inLane()}; ${RING}; SADD gordered l; HSET glimit l 0`],
  ["lane-active gactive(l) counts no active jobs instead of 1", job("active", `active ${NOW}`, "group l")],
  [
    "lane-active gactive(l) counts 1 active jobs instead of 2 (1 scheduled)",
    `${RUNNING}; ${job("scheduled", "schedule 5", "group l held 1")}`,
  ],
  ["wake-tokens wake() has 65 signals; the limit is 64", `RPUSH wake${" 1".repeat(65)}`],
  ["cursor-value cursor() passed is absent, credit 1-2, share absent", "HSET cursor credit 1-2"],
  ["cursor-value cursor() passed is -1, credit absent, share 2", "HSET cursor passed -1 share 2"],
  ["counter-value metrics:failed(count) is not a valid count: x", "HSET metrics:failed count x"],
  ["limiter-stuck limiter() never expires", "SET limiter 3"],
  ["limiter-stuck limiter() is not a valid count: x", "SET limiter x PX 9"],
  ["size-bound tokens() never expires", `ZADD tokens 1 ${A}`],
  ["repeat-place cron(s) has no next occurrence", "HSET cron:s template p"],
  ["repeat-place repeat(s) has no next occurrence", "HSET repeat:s template p"],
  ["repeat-place cron(s) has an invalid next occurrence: 1.5", "HSET cron:s template p; ZADD cron 1.5 s"],
  ["repeat-place cron(s) has no record", "ZADD cron 5 s"],
  [
    "repeat-rule cron(s) cannot be read: The scheduler's stored rule has an invalid every",
    'HSET cron:s template p rule {"every":"x"}; ZADD cron 5 s',
  ],
  [`dedup-holder de:d(${A}) belongs to job ${A}, which no longer exists`, `SET de:d ${A}`],
])("reports %s", async (finding, commands) => {
  expect(await findingsOf(commands)).toEqual([finding]);
});

it("lets a queue be exported or imported although this runtime cannot read a scheduler's rule", async () => {
  const { engine } = await setup('HSET cron:s template p rule {"every":1000,"tz":"Mars/Base"}; ZADD cron 5 s');
  expect((await inspectQueue(engine, "q")).counts).toEqual({ "repeat-rule": 1 });
  expect(await assertClean(engine, "q", { repair: false, message: (found) => found })).toBe(0);
});

describe("wake-up signals", () => {
  const ACTIVE = job("active", `active ${NOW}`, "", B);

  it.each([
    ["a signal", "RPUSH wake 1", false],
    ["a pause", "HSET meta paused 1", false],
    ["a full concurrency limit", `${ACTIVE}; HSET meta concurrency 1`, false],
    ["a concurrency limit with room", `${ACTIVE}; HSET meta concurrency 2`, true],
    ["a full rate window", "HSET meta max 2; SET limiter 2 PX 9", false],
    ["a rate window with room", "HSET meta max 3; SET limiter 2 PX 9", true],
    ["a cooldown", `ZADD rest ${NOW + 1} ""`, false],
    ["a cooldown that has ended", `ZADD rest ${NOW} ""`, true],
  ])("of idle workers beside a pending job and %s", async (_, commands, isMissing) => {
    expect(await findingsOf(`${pending()}; ${commands}`, { idle: true })).toEqual(
      isMissing ? ["wake-idle wake() jobs are waiting but there is no wake-up signal"] : [],
    );
  });

  it("are limited to one by a strict inspection, unless the queue has lanes", async () => {
    const strict = { strict: true };
    expect(await findingsOf("RPUSH wake 1 1", strict)).toEqual(["wake-tokens wake() has 2 signals; the limit is 1"]);
    expect(await findingsOf("RPUSH wake 1 1; HSET gweight l 2", strict)).toEqual([]);
  });
});

describe("a report", () => {
  it("lists repairs first, counts what it omits, and ends after a pass without repairs", async () => {
    const { inspect } = await setup(`SET other 1; ZADD dead 0 x 0 y 0 z; ${inLane()}; ${RING}`);
    const counts = { "key-known": 1, "member-row": 3 };
    expect(await inspect({ findingsMax: 2 })).toMatchObject({
      counts,
      findings: [{ code: "key-known", repair: "delete the key", repaired: false }, { member: "x" }],
      omitted: 2,
      passes: 1,
      scanned: { keys: 5, jobs: 5, lanes: 1 },
    });
    expect(await inspect({ repair: true, findingsMax: 3 })).toMatchObject({
      isClean: false,
      counts,
      findings: [{ member: "x", repaired: true }, { member: "y" }, { code: "key-known", outcome: "left" }],
      omitted: 1,
      passes: 2,
    });
  });

  it("counts every fault of a job as repaired, although one repair fixes them all", async () => {
    const { inspect } = await setup(row("pending", "owner w cost 0"));
    const { findings } = await inspect({ repair: true });
    expect(findings.map(({ code, outcome }) => `${code} ${outcome}`)).toEqual([
      "row-numbers mended",
      "row-owner mended",
      "row-place mended",
    ]);
  });

  it("follows the recovery of all expired leases, beyond one batch", async () => {
    const { patient, inspect } = await setup("HSET meta concurrency 200");
    for (let at = 0; at < 101; at++)
      await patient.put("active", 1, await patient.row({ state: "active", attempts: "1" }));
    expect(await inspect({ repair: true })).toMatchObject({ isClean: true });
    expect([await patient.run("ZCARD", "active"), await patient.run("ZCARD", "pending")]).toEqual([0, 101]);
  });

  it("names the scheduler set and the parent whose keys it cannot read", async () => {
    const { inspect } = await setup(
      `ZADD cron 5 s; SET cron:s 1; ${PARENT}; SET job:${A}:dependencies 1; SET job:${A}:children 1`,
    );
    expect((await inspect()).unchecked.toSorted()).toEqual([
      "cron: some repeats: one of its keys has the wrong type",
      `job:${A}: one of its keys has the wrong type`,
    ]);
  });
});

describe("the options of queue.doctor", () => {
  it("are passed on under the inspection's names", () => {
    expect(inspectOptions()).toStrictEqual({ repair: false, destroy: false });
    expect(inspectOptions({ repair: true, destroy: true, limit: 10_000, overdue: "2s" })).toEqual({
      repair: true,
      destroy: true,
      findingsMax: 10_000,
      overdueMs: 2000,
    });
  });

  it.each([{ destroy: true }, { limit: 0 }, { limit: 10_001 }, { repair: "yes" }])("cannot be %j", (options) => {
    const [[option, value] = []] = Object.entries(options);
    expect(rejectionOf(() => inspectOptions(options as never))).toMatchObject({
      code: "invalid_option",
      details: { option, value },
    });
  });
});
