/**
 * Deduplication and alias scenarios. A deduplication ID applies its mode only while its job is live. An alias lasts as
 * long as the job hash.
 */

import type { Reply } from "#src/core/engine/engine";
import { bytesFrom } from "#src/protocol/bytes";
import type { Verb } from "#src/protocol/verbs.generated";
import { holds, same } from "../expectation.ts";
import { probeKeyTypes } from "../key-type-probe.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { TenantScene } from "../tenant-scene.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

/** A duration that outlasts every scenario, even on a slow server, in ms. */
const LONG_MS = 600_000;

/** One `ADMIT` row: its shape letters with their values, and its payload. */
interface Row {
  readonly id?: string;
  readonly payload?: string;
  readonly letters: readonly (readonly [letter: string, value: string])[];
}

/** Submits one row. Returns its ID and result, which is `undefined` for a normal add. */
async function admit(t: Trial, { id = t.id(), payload = "p", letters }: Row): Promise<[id: string, verdict?: Reply]> {
  const shape = letters.map(([letter]) => letter).join("");
  const reply = await t.act("ADMIT", [shape, "1", id, payload, ...letters.map(([, value]) => value)]);
  const exceptions = reply as Reply[];
  if (exceptions.length === 0) return [id];
  same(exceptions[0], 0, "the position of the exception");
  return [id, exceptions[1] as Reply];
}

/** Builds a row with deduplication ID `x`. */
function named(mode: string, more: readonly (readonly [string, string])[] = [], payload = "p"): Row {
  return { payload, letters: [["d", "x"], ["m", mode], ...more] };
}

/** Submits a row, asserts that it was added and returns its ID. */
async function admitted(t: Trial, row: Row): Promise<string> {
  const [id, verdict] = await admit(t, row);
  same(verdict, undefined, "the verdict of a job that is not a duplicate");
  return id;
}

async function holder(t: Trial): Promise<string | undefined> {
  return await t.jobs.getDedup(t.queue, "x");
}

/** Claims the first job and ends it in the given way. */
async function end(t: Trial, id: string, how: "complete" | "die"): Promise<void> {
  const job = await t.claimed();
  same(job.id, id, "the claimed job");
  if (how === "complete") same(await t.jobs.complete(t.queue, id, job.attempts), "ok", "COMPLETE");
  else await t.jobs.retry(t.queue, id, job.attempts, { delayMs: 1, maxAttempts: 1, error: "e" });
}

const LANE = "lane-a";

/** An active job, its successor, a dead job and a waiting job. All hold names and share a lane. */
type Cast = readonly [active: string, follower: string, dead: string, waiting: string];

/** Builds the fixture in an empty queue, with basic commands. */
async function arrange(t: Trial, [active, follower, dead, waiting]: Cast): Promise<void> {
  const row = (id: string, state: string, ...more: string[]) =>
    ["HSET", t.row(id), "state", state, "attempts", "1", "payload", "p", "group", LANE, ...more] as const;
  const commands = [
    row(active, "active", "dedup", "x", "alias", "a", "next", follower),
    row(follower, "scheduled", "dedup", "x", "alias", "b", "follows", active),
    row(dead, "dead", "dedup", "", "alias", "d"),
    row(waiting, "pending", "dedup", "w"),
    ["ZADD", t.key("active"), "9007199254740000", active],
    ["ZADD", t.key("schedule"), "9007199254740991", follower],
    ["ZADD", t.key("dead"), "0", dead],
    ["ZADD", t.key(`g:${LANE}:pending`), "0", waiting],
    ["RPUSH", t.key("ring"), LANE],
    ["HSET", t.key("gactive"), LANE, "1"],
    ["HSET", t.key("glimit"), LANE, "9"],
    ["SET", t.key("de:x"), active],
    ["SET", t.key("de:a"), active],
    ["SET", t.key("de:b"), follower],
    ["SET", t.key("de:d"), dead],
    ["SET", t.key("de:w"), waiting],
    ["HSET", t.key("metrics:completed"), "count", "1"],
    ["HSET", t.key("metrics:failed"), "count", "1"],
  ];
  for (const command of commands) await t.command(...command);
}

/** Operations that add, replace or finish the fixture's jobs. */
function fixtureCalls(t: Trial, [active]: Cast): readonly (readonly [command: Verb, args: string[], id: string])[] {
  const one = (shape: string, ...values: string[]): readonly [Verb, string[], string] => [
    "ADMIT",
    [shape, "1", t.id(), "q", ...values],
    "",
  ];
  return [
    one("dm", "x", "follow"),
    one("idm", "1", "w", "replace"),
    one("gdmj", LANE, "w", "replace", "b2"),
    one("k", "d"),
    one("gdkl", "lane-b", "y", "d", "1"),
    ["COMPLETE", [active, "1"], active],
    ["RETRY", [active, "1", "1", "1", "e"], active],
    ["REMOVE", [active, ""], active],
  ];
}

/** Removes a waiting job like a client without deduplication support. */
async function lose(t: Trial, id: string): Promise<void> {
  await t.command("DEL", t.row(id));
  await t.command("ZREM", t.key("pending"), id);
}

export const dedupScenarios: readonly ScenarioDraft[] = [
  {
    name: "c27_dedup_while_it_lives",
    contract: "A deduplication ID is held only while its job is waiting, active or scheduled, even if its key remains.",
    async run(t) {
      const first = await admitted(t, { letters: [["d", "x"]] });
      same(await t.fields(first), { state: "pending", attempts: "0", payload: "p", dedup: "x" }, "its hash");
      same(await holder(t), first, "the key of its name");
      const before = await t.snapshot();
      same((await admit(t, { letters: [["d", "x"]] }))[1], [2, first, "pending"], "while it is pending");
      same(await t.snapshot(), before, "keys left by a deduplicated job");
      const { attempts } = await t.claimed();
      same((await admit(t, { letters: [["d", "x"]] }))[1], [2, first, "active"], "while it is active");
      await t.jobs.retry(t.queue, first, attempts, { delayMs: LEASE_MS, maxAttempts: 5, error: "e" });
      same((await admit(t, { letters: [["d", "x"]] }))[1], [2, first, "scheduled"], "while it is scheduled");
      same(await t.jobs.removeJob(t.queue, first), "ok", "REMOVE");
      same(await holder(t), undefined, "the key after the removal");
      for (const how of ["complete", "die"] as const) {
        await end(t, await admitted(t, { letters: [["d", "x"]] }), how);
        same(await holder(t), undefined, `the key after ${how}`);
      }
      const lost = await admitted(t, { letters: [["d", "x"]] });
      await lose(t, lost);
      const next = await admitted(t, { letters: [["d", "x"]] });
      same(await holder(t), next, "the holder after the last one was lost");
      await t.command("HSET", t.row(next), "state", "dead");
      await t.command("ZREM", t.key("pending"), next);
      await t.command("ZADD", t.key("dead"), "0", next);
      await admitted(t, { letters: [["d", "x"]] });
    },
  },
  {
    name: "c27_dedup_receipt",
    contract: "A row whose receipt exists changes nothing and is reported as before, even after its job has finished.",
    async run(t) {
      const withReceipt = (name: string): Row => ({
        ...named("replace", [
          ["q", name],
          ["u", String(LONG_MS)],
        ]),
        id: t.id(),
      });
      const [first, second] = [withReceipt("%rq:a"), withReceipt("%rq:b")];
      const id = await admitted(t, first);
      same((await admit(t, second))[1], [3, id, "pending"], "the verdict of the replacement");
      holds(Number(await t.command("PTTL", t.key("de:%rq:b"))) > 0, "the receipt expires");
      await end(t, id, "complete");
      await admitted(t, named("replace", [], "newer"));
      const newer = await holder(t);
      await admitted(t, first);
      same((await admit(t, second))[1], [3, id, "absent"], "the verdict of the resent replacement");
      same(await t.members("pending"), [newer], "the waiting jobs");
      same((await t.fields(newer ?? ""))["payload"], "newer", "the payload of the newer job");
    },
  },
  {
    name: "c27_dedup_own_job",
    contract: "A finishing job releases its deduplication ID and alias only if it still holds them.",
    async run(t) {
      const first = await admitted(t, named("short"));
      const { attempts } = await t.claimed();
      const second = await admitted(t, named("short"));
      same(await holder(t), second, "the holder");
      same(await t.jobs.complete(t.queue, first, attempts), "ok", "COMPLETE of the first");
      same(await holder(t), second, "the holder after the first job finished");
    },
  },
  {
    name: "dedup_replace",
    contract:
      "A replaced waiting job keeps its ID and gets the new data, options, position and time; an active one does not.",
    async run(t) {
      const first = await admitted(t, {
        letters: [
          ["n", "old"],
          ["p", "7"],
          ["o", "{}"],
          ["d", "x"],
        ],
      });
      await t.command("HSET", t.row(first), "last_error", "e", "stalled", "2", "progress", "1");
      same((await admit(t, named("replace", [], "p2")))[1], [3, first, "pending"], "while it is pending");
      same(await t.fields(first), { state: "pending", attempts: "0", payload: "p2", dedup: "x" }, "its hash");
      same(await t.score("pending", first), 0, "its score");
      const later: Row = {
        payload: "p3",
        letters: [
          ["g", "lane-a"],
          ["i", String(LONG_MS)],
          ["d", "x"],
          ["m", "replace"],
        ],
      };
      same((await admit(t, later))[1], [3, first, "scheduled"], "into the schedule");
      same([await t.members("pending"), await t.members("schedule")], [[], [first]], "its new position");
      const inLane: Row = {
        payload: "p4",
        letters: [
          ["g", "lane-b"],
          ["d", "x"],
          ["m", "replace"],
        ],
      };
      same((await admit(t, inLane))[1], [3, first, "pending"], "into a lane");
      same([await t.members("schedule"), await t.members("g:lane-b:pending")], [[], [first]], "its new position");
      same(await t.list("ring"), ["lane-b"], "the ring");
      same((await admit(t, named("replace", [], "p5")))[1], [3, first, "pending"], "out of the lane");
      same([await t.members("g:lane-b:pending"), await t.list("ring")], [[], []], "the lane and the ring");
      same(await t.members("pending"), [first], "the default pending set");
      const { attempts } = await t.claimed();
      same((await admit(t, named("replace", [], "p6")))[1], [2, first, "active"], "while it is active");
      same(await t.field(first, "payload"), "p5", "its payload");
      await t.jobs.giveBack(t.queue, first, attempts);
      await t.command("HSET", t.row(first), "watch", "0");
      same((await admit(t, named("replace", [], "p7")))[1], [3, first, "pending"], "requeued, and watched");
      same(await t.field(first, "deferred"), "1", "the counters of its first claim");
    },
  },
  {
    name: "dedup_replace_lapsed",
    contract:
      "A job that has started is replaced by a new one, which the owner of its expired lease cannot acknowledge.",
    async run(t) {
      const first = await admitted(t, named("replace"));
      const { attempts } = await t.claimed(1);
      await t.advance(2);
      same(await t.jobs.reap(t.queue), 1, "REAP");
      const [second, verdict] = await admit(t, named("replace", [], "p2"));
      same(verdict, [4, first, "pending"], "the replacement");
      same(await t.jobs.complete(t.queue, first, attempts), "gone", "COMPLETE by the previous owner");
      const next = await t.claimed();
      same([next.id, next.attempts], [second, 1], "the next claim");
    },
  },
  {
    name: "dedup_asked_wait",
    contract: "New data does not end a wait that a provider has asked for, but it ends any other delay.",
    async run(t) {
      for (const op of ["d", "A"] as const) {
        await admitted(t, named("latest"));
        const { id, attempts: token } = await t.claimed();
        const settlements = [{ op, id, token, ms: LONG_MS }];
        await t.jobs.turn(t.queue, { worker: "w", leaseMs: LEASE_MS, want: 0, settlements });
        const due = await t.score("schedule", id);
        const [second] = await admit(t, named("latest"));
        if (op === "d") await end(t, second, "complete");
        else {
          same((await admit(t, named("latest")))[1], [3, second, "scheduled"], "a further replacement");
          same(await t.score("schedule", second), due, "the new job's due time");
        }
      }
    },
  },
  {
    name: "dedup_superseded",
    contract: "A bulk retry, or one with the term newest, leaves a job dead once its deduplication ID has newer data.",
    async run(t) {
      const first = await admitted(t, named("latest"));
      await end(t, first, "die");
      same(await t.command("GET", t.key("de:%nw:x")), first, "the pointer");
      const second = await admitted(t, named("latest"));
      same([await t.field(first, "newer"), await t.command("EXISTS", t.key("de:%nw:x"))], [second, 0], "the mark");
      const retry = (...values: string[]) => t.act("FEDIT", ["retry", String(values.length + 1), ...values, first]);
      const latest = String(Number.MAX_SAFE_INTEGER);
      same([await retry("bulk"), await retry("leaf", "newest", latest, "")], [[[0]], [[0]]], "those retries");
      same(await retry("leaf", "if", latest, ""), [[1]], "another retry");
    },
  },
  {
    name: "dedup_window",
    contract: "A throttle window outlasts its job; an ordinary deduplication TTL also ends when the job finishes.",
    async run(t) {
      const first = await admitted(t, named("throttle", [["t", String(LONG_MS)]]));
      same(await t.field(first, "dedup"), null, "the deduplication name in a throttled job's hash");
      await end(t, first, "complete");
      same((await admit(t, named("throttle", [["t", String(LONG_MS)]])))[1], [2, first, "absent"], "after its job");
      await t.command("DEL", t.key("de:x"));
      await end(t, await admitted(t, named("keep", [["t", String(LONG_MS)]])), "complete");
      const short = await admitted(t, named("keep", [["t", "1"]]));
      await t.advance(5);
      const next = await admitted(t, named("throttle", [["t", "5"]]));
      holds(next !== short, "the deduplication ID did not expire while its job was waiting");
      await t.advance(10);
      await admitted(t, named("throttle", [["t", "5"]]));
    },
  },
  {
    name: "dedup_extend",
    contract: "In modes that extend the window, each duplicate restarts it.",
    async run(t) {
      for (const mode of ["extend", "slide", "keep", "replace", "debounce"]) {
        await t.command("DEL", t.key("de:x"));
        const first = await admitted(t, named(mode, [["t", "1000"]]));
        const code = mode === "replace" || mode === "debounce" ? 3 : 2;
        same((await admit(t, named(mode, [["t", String(LONG_MS)]])))[1], [code, first, "pending"], mode);
        const left = (await t.command("PTTL", t.key("de:x"))) as number;
        const isRenewed = mode !== "keep" && mode !== "replace";
        holds(isRenewed ? left > 1000 : left <= 1000, `${mode} did not restart the window: ${left} ms remain`);
      }
    },
  },
  {
    name: "dedup_debounce",
    contract: "Each duplicate postpones the waiting job, up to its maximum wait; once it runs, a new job is added.",
    async run(t) {
      const wait = (ms: number, payload: string): Row => ({
        payload,
        letters: [
          ["i", String(ms)],
          ["d", "x"],
          ["m", "debounce"],
          ["w", "5000"],
        ],
      });
      const first = await admitted(t, wait(1000, "a"));
      const begun = Number(await t.field(first, "latest"));
      const due = async () => (await t.score("schedule", first)) ?? 0;
      const firstDue = await due();
      same((await admit(t, wait(2000, "b")))[1], [3, first, "scheduled"], "the second");
      holds((await due()) > firstDue, "the second add did not postpone the job");
      same((await admit(t, wait(LONG_MS, "c")))[1], [3, first, "scheduled"], "the third");
      same([await due(), Number(await t.field(first, "latest"))], [begun, begun], "the maximum wait");
      same(await t.jobs.release(t.queue, first), "ok", "RELEASE");
      same((await t.claimed()).id, first, "the claimed job");
      const next = await admitted(t, wait(1000, "d"));
      same(await holder(t), next, "the holder");
      same((await admit(t, wait(1000, "e")))[1], [3, next, "scheduled"], "an add to the new burst");
      same(
        [await t.field(first, "next"), await t.score("schedule", next)],
        [next, Number.MAX_SAFE_INTEGER],
        "its wait",
      );
    },
  },
  {
    name: "dedup_blocking_lane",
    contract: "A delayed job that blocks its ordered lane is replaced like a waiting one, and stays first.",
    async run(t) {
      const scene = new TenantScene(t);
      const inLane = (...delay: (readonly [string, string])[]): Row => ({
        letters: [["g", "a"], ...delay, ["d", "x"], ["m", "replace"]],
      });
      await scene.set({ lanes: { ordered: true } });
      const first = await admitted(t, inLane(["i", String(LONG_MS)]));
      await scene.add("a");
      same([await scene.turn(9), await t.members("schedule")], [[], [first]], "the first claim, and the schedule");
      same((await admit(t, inLane()))[1], [3, first, "pending"], "the replacement");
      same(
        (await scene.turn(9)).map(({ id }) => id),
        [first],
        "the second claim",
      );
    },
  },
  {
    name: "dedup_follow",
    contract: "A successor waits until the active job finishes, then takes over its deduplication ID.",
    async run(t) {
      for (const how of ["complete", "die", "remove"] as const) {
        const first = await admitted(t, named("follow"));
        same((await admit(t, named("follow")))[1], [2, first, "pending"], "while it waits");
        const { attempts } = await t.claimed();
        const second = await admitted(t, named("follow", [], "b"));
        same(await t.field(first, "next"), second, "the successor");
        same(await t.field(second, "follows"), first, "its predecessor");
        same(await t.score("schedule", second), Number.MAX_SAFE_INTEGER, "its score");
        same((await admit(t, named("follow", [], "c")))[1], [3, second, "scheduled"], "the third");
        same(await holder(t), first, "the holder");
        await t.takeTokens();
        if (how === "complete") same(await t.jobs.complete(t.queue, first, attempts), "ok", how);
        else if (how === "remove") same(await t.jobs.removeJob(t.queue, first), "ok", how);
        else await t.jobs.retry(t.queue, first, attempts, { delayMs: 1, maxAttempts: 1, error: "e" });
        same([await holder(t), await t.tokens()], [second, 1], `the holder, and tokens, after ${how}`);
        same(await t.jobs.promote(t.queue, 10), 1, "PROMOTE");
        const next = await t.claimed();
        same([next.id, bytesFrom(next.payload)], [second, "c"], "the next job to run");
        same(await t.field(second, "follows"), null, "its predecessor afterwards");
        await t.jobs.complete(t.queue, second, next.attempts);
        same(await holder(t), undefined, "the key at the end");
      }
    },
  },
  {
    name: "dedup_follow_window",
    contract: "A job added under a throttle window releases its successor, however it finishes.",
    async run(t) {
      for (const how of ["complete", "die", "turn"] as const) {
        const first = await admitted(t, named("throttle", [["t", String(LONG_MS)]]));
        const { attempts } = await t.claimed();
        const second = await admitted(t, named("follow"));
        await t.takeTokens();
        if (how === "complete") same(await t.jobs.complete(t.queue, first, attempts), "ok", how);
        else if (how === "die") {
          await t.jobs.retry(t.queue, first, attempts, { delayMs: 1, maxAttempts: 1, error: "e" });
        } else {
          const settlements = [{ op: "c", id: first, token: attempts }] as const;
          await t.jobs.turn(t.queue, { worker: "w", leaseMs: LEASE_MS, want: 0, settlements });
        }
        same(
          [await t.tokens(), await t.field(second, "follows")],
          [1, null],
          `wake-up signals and predecessor after ${how}`,
        );
        await t.jobs.promote(t.queue, 1);
        same((await t.claimed()).id, second, `the job that runs after ${how}`);
        await t.jobs.complete(t.queue, second, 1);
        same(await holder(t), first, "the window, which outlasts both");
        await t.command("DEL", t.key("de:x"));
      }
    },
  },
  {
    name: "dedup_follow_lost_name",
    contract: "A successor runs after its predecessor even if a later job in the same call takes their name.",
    async run(t) {
      const first = await admitted(t, named("latest", [], "a"));
      const { attempts } = await t.claimed();
      const [second, third] = [t.id(), t.id()];
      await t.act("ADMIT", ["dm", "2", second, "b", "x", "latest", third, "c", "x", "short"]);
      same([await holder(t), await t.field(first, "next")], [third, second], "holder and successor");
      await t.jobs.complete(t.queue, first, attempts);
      same(await t.field(second, "follows"), null, "the successor's predecessor");
      await t.jobs.promote(t.queue, 1);
      same([(await t.claimed()).id, (await t.claimed()).id].sort(), [second, third].sort(), "the next job to run");
    },
  },
  {
    name: "dedup_follow_turn",
    contract: "A TURN that finishes a job also claims its successor, if due.",
    async run(t) {
      const first = await admitted(t, named("latest", [], "a"));
      same((await admit(t, named("latest", [], "b")))[1], [3, first, "pending"], "while it waits");
      const { attempts } = await t.claimed();
      const second = await admitted(t, named("latest"));
      const { jobs } = await t.jobs.turn(t.queue, {
        worker: "w",
        leaseMs: LEASE_MS,
        want: 1,
        settlements: [{ op: "c", id: first, token: attempts }],
      });
      same(
        jobs.map(({ id }) => id),
        [second],
        "jobs claimed by TURN",
      );
      const due: Row = {
        letters: [
          ["i", String(LONG_MS)],
          ["d", "x"],
          ["m", "latest"],
        ],
      };
      const third = await admitted(t, due);
      await t.jobs.complete(t.queue, second, 1);
      const score = (await t.score("schedule", third)) ?? 0;
      holds(score > (await t.port.serverNow()) && score < Number.MAX_SAFE_INTEGER, "the successor lost its delay");
    },
  },
  {
    name: "dedup_alias",
    contract: "An alias lasts as long as its job hash; a finished job can be replaced on request.",
    async run(t) {
      const alias = (letter: string): Row => ({ letters: [[letter, "a"]] });
      const first = await admitted(t, alias("j"));
      const birth = { state: "pending", attempts: "0", payload: "p", dedup: "", alias: "a" };
      same(await t.fields(first), birth, "its hash");
      same((await admit(t, alias("j")))[1], [1, first, "pending"], "while it is pending");
      same((await admit(t, alias("k")))[1], [1, first, "pending"], "while it is pending, though it may be replaced");
      await end(t, first, "die");
      same((await admit(t, alias("j")))[1], [1, first, "dead"], "while it is dead");
      const [second, verdict] = await admit(t, alias("k"));
      same(verdict, [4, first, "dead"], "replacing the dead job");
      same([await t.exists(t.row(first)), await t.members("dead")], [false, []], "its remaining keys");
      same(await t.jobs.getDedup(t.queue, "a"), second, "the alias target");
      await end(t, second, "complete");
      same(await t.jobs.getDedup(t.queue, "a"), undefined, "the alias target at the end");
      const lost = await admitted(t, alias("j"));
      await lose(t, lost);
      await admitted(t, alias("j"));
    },
  },
  {
    name: "dedup_alias_and_id",
    contract: "A job's alias and deduplication ID are released independently, and follow its data on replacement.",
    async run(t) {
      const both = (alias: string, mode = "keep"): Row => ({
        letters: [
          ["d", "x"],
          ["m", mode],
          ["j", alias],
        ],
      });
      const first = await admitted(t, both("a"));
      same((await admit(t, both("a")))[1], [1, first, "pending"], "the same alias");
      same((await admit(t, both("b")))[1], [2, first, "pending"], "the same ID");
      same((await admit(t, both("b", "replace")))[1], [3, first, "pending"], "a replacement of another alias");
      same(await t.jobs.getDedup(t.queue, "a"), undefined, "the old alias target");
      same(await t.jobs.getDedup(t.queue, "b"), first, "the new alias target");
      same((await admit(t, both("b", "replace")))[1], [3, first, "pending"], "a replacement of the same alias");
      const { attempts } = await t.claimed();
      const second = await admitted(t, both("b", "follow"));
      same(await t.jobs.getDedup(t.queue, "b"), first, "the alias target while its job runs");
      await t.jobs.retry(t.queue, first, attempts, { delayMs: 1, maxAttempts: 1, error: "e" });
      same([await holder(t), await t.jobs.getDedup(t.queue, "b")], [second, second], "both targets afterwards");
      same(await t.jobs.removeJob(t.queue, first), "ok", "REMOVE of the dead job");
      same(await t.jobs.getDedup(t.queue, "b"), second, "the alias target after the dead job was removed");
    },
  },
  {
    name: "dedup_one_act",
    contract: "Jobs in one call interact as if added by consecutive calls.",
    async run(t) {
      const [a, b, c, d, e, f] = t.ids(6);
      const args = ["d", "2", a, "1", "x", b, "2", "x", "dm", "1", c, "3", "x", "replace"];
      const more = ["dmj", "2", d, "4", "x", "replace", "q", e, "5", "y", "keep", "q", "", "1", f, "6"];
      same(
        await t.act("ADMIT", [...args, ...more]),
        [1, [2, a, "pending"], 2, [3, a, "pending"], 3, [3, a, "pending"], 4, [1, a, "pending"]],
        "verdicts",
      );
      same(await t.members("pending"), [a, f], "pending");
      const row = { state: "pending", attempts: "0", payload: "4", dedup: "x", alias: "q" };
      same(await t.fields(a), row, "the job hash");
      same(await t.jobs.getDedup(t.queue, "y"), undefined, "the name of the duplicate");
      const rest = await t.snapshot();
      same(await t.act("ADMIT", ["dj", "1", t.id(), "7", "y", "q"]), [0, [1, a, "pending"]], "a further duplicate");
      same(await t.snapshot(), rest, "the keys it leaves");
    },
  },
  {
    name: "dedup_lane_limit",
    contract: "An added job sets its lane's limit only if there is none, even from earlier in the same call.",
    async run(t) {
      const row: Row = {
        letters: [
          ["g", "lane-a"],
          ["l", "1"],
        ],
      };
      await admitted(t, row);
      await admitted(t, row);
      const turn = { worker: "w", leaseMs: LEASE_MS, want: 5 } as const;
      same((await t.jobs.turn(t.queue, turn)).jobs.length, 1, "jobs that run at once");
      same(await t.command("HGET", t.key("glimit"), "lane-a"), "1", "the limit");
      await t.command("HSET", t.key("glimit"), "lane-b", "7");
      await admitted(t, {
        letters: [
          ["g", "lane-b"],
          ["l", "1"],
        ],
      });
      same(await t.command("HGET", t.key("glimit"), "lane-b"), "7", "the existing limit");
      await admitted(t, { letters: [["g", "lane-c"]] });
      same((await t.jobs.turn(t.queue, turn)).jobs.length, 2, "jobs of the lanes with room");
      await t.act("ADMIT", ["gl", "2", t.id(), "p", "lane-c", "1", t.id(), "p", "lane-c", "2"]);
      same(await t.command("HGET", t.key("glimit"), "lane-c"), "1", "the limit of the first job that set one");
      same(await t.command("LPOS", t.key("ring"), "lane-c"), null, "the place of the full lane on the ring");
    },
  },
  {
    name: "dedup_lane_limit_full",
    contract: "When 100,000 lanes have a limit, a job that sets another fails the whole call.",
    async run(t) {
      const names = Array.from({ length: 100_000 }, (_, at) => `l${at}`);
      for (let from = 0; from < names.length; from += 1000) {
        await t.command("HSET", t.key("glimit"), ...names.slice(from, from + 1000).flatMap((name) => [name, "1"]));
      }
      const rejection = await t.rejectionOf("ADMIT", ["", "1", t.id(), "p", "gl", "1", t.id(), "p", "lane-a", "1"]);
      same(rejection, "EMQFULL settings of lanes", "the error");
      same(await t.members("pending"), [], "enqueued jobs");
      await t.command("DEL", t.key("glimit"));
    },
  },
  {
    name: "dedup_foreign_types",
    contract: "A wrong key type changes nothing when adding, replacing or finishing a deduplicated or aliased job.",
    expectFindings: ["key-type"],
    async run(t) {
      const jobs = t.ids(4) as unknown as Cast;
      const lane = `g:${LANE}:pending`;
      const sets = ["pending", "active", "schedule", "dead", "completed", "expiry", "ring", "glimit", "gactive", lane];
      const rows = [0, 1, 2, 3].map((at) => `job:${jobs[at]}`);
      const targets = [
        ...sets,
        "meta",
        "metrics:completed",
        ...["x", "w", "a", "b", "d"].map((n) => `de:${n}`),
        ...rows,
      ];
      for (const [command, args, id] of fixtureCalls(t, jobs)) {
        await probeKeyTypes(t, {
          what: `${command} with ${args.join(" ")}`,
          groups: targets.map((target) => [target]),
          arrange: () => arrange(t, jobs),
          call: () => t.act(command, args, { id }),
        });
      }
      await arrange(t, jobs);
      await t.command("DEL", t.key("pending"));
      await t.command("SET", t.key("pending"), "x");
    },
  },
  {
    name: "dedup_bad",
    contract: "An invalid mode, time, name or shape fails the call before any write.",
    async run(t) {
      const before = await t.snapshot();
      const bad: readonly (readonly [what: string, ...args: string[]])[] = [
        ["dedup", "d", "1", t.id(), "p", "a{b"],
        ["dedup", "d", "1", t.id(), "p", ""],
        ["mode", "dm", "1", t.id(), "p", "x", "always"],
        ["mode", "dm", "1", t.id(), "p", "x", ""],
        ["dedup_ms", "dt", "1", t.id(), "p", "x", "0"],
        ["dedup_ms", "dm", "1", t.id(), "p", "x", "throttle"],
        ["dedup_ms", "dm", "1", t.id(), "p", "x", "extend"],
        ["max_wait_ms", "dmw", "1", t.id(), "p", "x", "debounce", "-1"],
        ["alias", "j", "1", t.id(), "p", "x".repeat(257)],
        ["alias", "k", "1", t.id(), "p", ""],
        ["limit", "gl", "1", t.id(), "p", "lane-a", "0"],
        ["shape", "l", "1", t.id(), "p", "1"],
        ["shape", "m", "1", t.id(), "p", "keep"],
        ["shape", "jk", "1", t.id(), "p", "a", "a"],
        ["shape", "jd", "1", t.id(), "p", "a", "a"],
      ];
      for (const [what, ...args] of bad) {
        same(await t.rejectionOf("ADMIT", args), `ERR EMQ.ADMIT bad argument ${what}`, args.join(" "));
      }
      const many = (count: number) => ["j", String(count), ...t.ids(count).flatMap((id) => [id, "p", id])];
      const rejection = await t.rejectionOf("ADMIT", ["", "1", t.id(), "p", ...many(251)]);
      same(rejection, "ERR EMQ.ADMIT bad argument count", "251 jobs with names");
      same(await t.snapshot(), before, "keys after the call");
      same(await t.act("ADMIT", ["", "1", t.id(), "p", ...many(250)]), [], "250 jobs with names");
    },
  },
  {
    name: "dedup_two_names",
    contract: "A job replaced through both of its names in one call keeps the last values and is queued once.",
    async run(t) {
      const [one, first, second] = t.ids(3);
      await t.act("ADMIT", ["dj", "1", one, "p", "d1", "d2"]);
      const rows = [first, "q", "lane-a", "d1", "replace", second, "r", "lane-b", "d2", "replace"];
      same(
        await t.act("ADMIT", ["gdm", "2", ...rows]),
        [0, [3, one, "pending"], 1, [3, one, "pending"]],
        "the verdicts",
      );
      same([await t.field(one, "payload"), await t.field(one, "group")], ["r", "lane-b"], "its values");
      same([await t.members("g:lane-a:pending"), await t.members("g:lane-b:pending")], [[], [one]], "its position");
      same(
        [await t.list("ring"), await t.members("pending")],
        [["lane-b"], []],
        "the ring and the default pending set",
      );
    },
  },
];
