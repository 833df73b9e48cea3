/** Scenarios of lasting history: every ending gets one snapshot, and a full backlog refuses only producers. */

import { holds, same } from "../expectation.ts";
import { addGroup } from "../job/put.ts";
import type { ScenarioDraft } from "../scenario.ts";
import { dropAll, endings, entries, newest, noteOf, produce, REFUSED, turnOn } from "../snapshot-world.ts";
import { NEVER, withStep } from "../step-world.ts";
import { LEASE_MS, type Trial } from "../trial.ts";

const LEASE = String(LEASE_MS);

const turn = (t: Trial, ...settlements: string[]) => t.act("TURN", ["w", LEASE, "0", ...settlements]);
const cycle = (t: Trial, ...steps: string[]) => t.act("CYCLE", ["1", "w", LEASE, "0", "0", "0", ...steps]);

/** Adds one job with the options of `ADMIT`, and returns its ID. */
async function admit(t: Trial, shape: string, ...values: string[]): Promise<string> {
  const id = t.id();
  await t.act("ADMIT", [shape, "1", id, "work", ...values]);
  return id;
}

/** Adds a job as the BullMQ backend does. */
async function put(t: Trial): Promise<string> {
  const id = t.id();
  await t.act("PUT", ["1", ...addGroup(id, "")]);
  return id;
}

/** Also claims it, with the lock token `k`. */
async function taken(t: Trial): Promise<string> {
  const id = await put(t);
  await cycle(t, "take", "k");
  return id;
}

async function complete(t: Trial): Promise<void> {
  await t.act("COMPLETE", [(await t.active()).id, "1"]);
}

/** One way to end a job: its ending, how to make the job, how to end it, and fields that its snapshot must have. */
type Way = readonly [
  ending: string,
  make: (t: Trial) => Promise<string>,
  end: (t: Trial, id: string) => Promise<unknown>,
  fields?: Readonly<Record<string, string>>,
];

const active = async (t: Trial) => (await t.active()).id;
const waiting = (t: Trial) => t.enqueued();
const inLane = (t: Trial) => admit(t, "g", "a");
const delayed = (t: Trial) => admit(t, "i", LEASE);
const later =
  (end: Way[2]): Way[2] =>
  (t, id) =>
    t.advance(5).then(() => end(t, id));
const DONE = { result: "r" };
const FAILED = { last_error: "e" };
const CANCELLED = { cancel: "why" };

const WAYS: Readonly<Record<string, Way>> = {
  COMPLETE: ["completed", active, (t, id) => t.act("COMPLETE", [id, "1", "r"]), DONE],
  "COMPLETE, retained": ["completed", active, (t, id) => t.act("COMPLETE", [id, "1", "r", "1", "0", "0"]), DONE],
  TURN: ["completed", active, (t, id) => turn(t, "r", "1", id, "1", "r"), DONE],
  "TURN without a result": ["completed", active, (t, id) => turn(t, "c", "1", id, "1")],
  "TURN, retained": [
    "completed",
    active,
    (t, id) => turn(t, "t", "1", "1", "0", "1", "0", "0", "r", "1", id, "1", "r"),
    DONE,
  ],
  SFINISH: ["completed", withStep, (t, id) => t.act("SFINISH", [id, "1", "", "0", "0", "0", "r"]), DONE],
  "CYCLE done": ["completed", taken, (t, id) => cycle(t, "keep", "0", "0", "0", "done", id, "k", "r"), DONE],
  "EDIT move": ["completed", waiting, (t, id) => t.act("EDIT", ["1", "job", id, "move", "completed", "1"])],
  RETRY: ["dead", active, (t, id) => t.act("RETRY", [id, "1", "1", "1", "e"]), FAILED],
  "RETRY, not retained": ["dead", active, (t, id) => t.act("RETRY", [id, "1", "1", "1", "e", "0", "0", "0"]), FAILED],
  "TURN kill": ["dead", active, (t, id) => turn(t, "k", "1", id, "1", "e"), FAILED],
  "CYCLE fail": ["dead", taken, (t, id) => cycle(t, "fail", id, "k", "e", "", "1"), FAILED],
  "the crash limit": ["dead", async (t) => (await t.active("work", 1)).id, later((t) => t.act("SWEEP", ["1", "9"]))],
  "a TTL, in a sweep": ["dead", (t) => admit(t, "x", "1"), later((t) => t.act("SWEEP", ["9", "9", "9", "0"]))],
  "a TTL, in a claim": ["dead", (t) => admit(t, "x", "1"), later((t) => t.act("TURN", ["w", LEASE, "1"]))],
  "a deadline": ["dead", (t) => admit(t, "e", "1"), later((t, id) => t.act("OVERDUE", ["9", "0", id]))],
  CANCEL: ["removed", waiting, (t, id) => t.act("CANCEL", [id, "why"]), CANCELLED],
  BULK: ["removed", waiting, (t, id) => t.act("BULK", ["cancel", "why", id]), CANCELLED],
  "BULK in a lane": ["removed", inLane, (t, id) => t.act("BULK", ["cancel", "why", id]), CANCELLED],
  REMOVE: ["removed", delayed, (t, id) => t.act("REMOVE", [id, ""])],
  CLEAN: ["removed", waiting, (t, id) => t.act("CLEAN", ["pending", id])],
  "CLEAN in a lane": ["removed", inLane, (t, id) => t.act("CLEAN", ["pending", id])],
  DRAIN: ["removed", waiting, (t) => t.act("DRAIN", ["9", "1"])],
  GDRAIN: ["removed", inLane, (t) => t.act("GDRAIN", ["a", "9"])],
  "EDIT remove": ["removed", put, (t, id) => t.act("EDIT", ["1", "job", id, "remove", "quiet"])],
  SRESET: ["restarted", withStep, (t, id) => t.act("SRESET", [id, "1", "next"]), { payload: "work" }],
};

export const snapshotScenarios: readonly ScenarioDraft[] = [
  {
    name: "snapshot_of_every_ending",
    contract: "With history on, every way to end a job takes one snapshot, with the job's data and outcome.",
    async run(t) {
      await turnOn(t);
      for (const [way, [ending, make, end, fields = {}]] of Object.entries(WAYS)) {
        const id = await make(t);
        await end(t, id);
        same(await endings(t), [[id, ending]], `the snapshots after ${way}`);
        const stored = await t.command("HMGET", (await newest(t)).key, "payload", ...Object.keys(fields));
        holds(Array.isArray(stored) && stored[0] !== null, `the snapshot after ${way} has no data`);
        same(stored.slice(1), Object.values(fields), `its fields after ${way}`);
        await dropAll(t);
      }
    },
  },
  {
    name: "snapshot_of_nothing_else",
    contract: "History that is off, a retry, and the removal or replacement of a finished job take no snapshot.",
    async run(t) {
      await complete(t);
      const [removed, cleaned] = [await t.dead(), await t.dead()];
      const replaced = await admit(t, "j", "%id:a");
      await t.claimed();
      await t.act("COMPLETE", [replaced, "1", "r", "9", "0", "0"]);
      await turnOn(t);
      await t.act("RETRY", [await active(t), "1", LEASE, "9", "e"]);
      await t.act("REMOVE", [removed, ""]);
      await t.act("CLEAN", ["dead", cleaned]);
      await admit(t, "k", "%id:a");
      same(await t.exists(t.row(replaced)), false, "the replaced job");
      same(await endings(t), [], "the snapshots");
    },
  },
  {
    name: "dismissal_of_dead_jobs",
    contract: "With history on, a dead job that is removed or cancelled is noted in past:dismissed, and no other job.",
    async run(t) {
      await t.act("REMOVE", [await t.dead(), ""]);
      await turnOn(t);
      const dead = [await t.dead(), await t.dead(), await t.dead(), await t.dead()] as const;
      await t.act("REMOVE", [dead[0], ""]);
      await t.act("CLEAN", ["dead", dead[1]]);
      await t.act("CANCEL", [dead[2], "why", "withdraw"]);
      await t.act("EDIT", ["1", "job", dead[3], "remove", "quiet"]);
      await t.act("REMOVE", [await admit(t, ""), ""]);
      await t.act("CLEAN", ["pending", await admit(t, "")]);
      same(await t.members("past:dismissed"), [...dead], "the dismissed jobs");
    },
  },
  {
    name: "snapshot_keeps_related_keys",
    contract: "A snapshot has the job's log and steps, counts their size, and does not change with the job.",
    async run(t) {
      await turnOn(t);
      const id = await withStep(t);
      const long = "x".repeat(20_000);
      await t.act("LOG", [long, "0"], { id });
      await t.act("SSAVE", [id, "1", "2", "s:b", long]);
      await t.act("RETRY", [id, "1", "1", "1", "e"]);
      const { key, hasParts, bytes } = await newest(t);
      holds(hasParts && bytes > 40_000 && bytes < 45_000, `the snapshot counts for ${bytes} bytes`);
      await t.act("REMOVE", [id, ""]);
      same(await t.command("HMGET", `${key}:steps`, "s:a", "s:b"), ["done", long], "the steps");
      same(await t.command("LRANGE", `${key}:logs`, "0", "-1"), [long], "the log");
      same(await noteOf(t, "bytes"), [String(bytes)], "the backlog");
    },
  },
  {
    name: "snapshots_of_a_run",
    contract: "Jobs that complete together get rising sequence numbers, are listed by name, and leave no keys behind.",
    async run(t) {
      await turnOn(t);
      const ids = [await admit(t, "j", "%id:a"), ...(await t.enqueuedMany(11))];
      await t.act("TURN", ["w", LEASE, "12"]);
      await t.act("LOG", ["line", "0"], { id: ids[10] ?? "" });
      await turn(t, "c", "12", ...ids.flatMap((id) => [id, "1"]));
      const found = await entries(t);
      const shapes = found.map(({ id, hasParts }) => [id, hasParts]);
      same(
        shapes,
        ids.map((id, at) => [id, at === 10]),
        "the snapshots",
      );
      const names = [`%id:a\0${found[0]?.text}`, ...found.map(({ id, text }) => `${id}\0${text}`)];
      same(await t.members("past:names"), names, "their names");
      same(
        [...(await t.snapshot()).keys()].filter((key) => /(?<!past:)job:/.test(key)),
        [],
        "the keys of jobs",
      );
    },
  },
  {
    name: "full_history_refuses_producers",
    contract: "At its bound, required history refuses producers until snapshots are dropped. Accepted work goes on.",
    async run(t) {
      const running = await active(t);
      await turnOn(t, 1);
      same(await t.act("COMPLETE", [await active(t), "1"]), 1, "the completion that fills the backlog");
      same(await produce(t), REFUSED, "an add");
      same(await t.act("ADMIT", ["g", "1", t.id(), "p", "a"]), REFUSED, "an add to a lane");
      same(await t.act("SSTART", ["go", "{}", "", "j", "1", t.id(), "p", "%id:a"]), "history_full", "a first message");
      const child = t.id();
      const flow = ["", t.id(), "p", "1", "fp", "", child, "p"];
      same(await t.rejectionOf("FLOW", flow, { more: [`job:${child}`] }), "EMQBACKLOG history is full", "a flow");
      same(await t.act("PUT", ["1", ...addGroup(t.id(), "")]), [0, [["history_full"]]], "an add of the BullMQ backend");
      const run = "%id:repeat:a:1";
      same(await t.act("PUT", ["1", ...addGroup(t.id(), run)]), [0, [run]], "its scheduler's next run");
      same(await t.act("ADMIT", ["until", NEVER, "", "1", t.id(), "p"]), [], "the add of a running job");
      await t.act("COMPLETE", [running, "1"]);
      same((await entries(t)).length, 2, "the snapshots");
      await dropAll(t);
      same(await produce(t), [], "an add afterwards");
    },
  },
  {
    name: "full_history_counts_missed",
    contract: "At its bound, history that is not required lets adds in, and counts the endings that it misses.",
    async run(t) {
      await turnOn(t, 1, "0");
      await complete(t);
      const ids = await t.enqueuedMany(3);
      await t.act("TURN", ["w", LEASE, "3"]);
      await turn(t, "r", "3", ...ids.flatMap((id) => [id, "1", "r"]));
      await t.dead();
      same([(await entries(t)).length, await noteOf(t, "missed")], [1, ["4"]], "snapshots and missed endings");
      same(await t.exists(t.row(ids[0] ?? "")), false, "a completed job");
      same(await produce(t), [], "an add");
    },
  },
  {
    name: "late_history_with_room",
    contract: "A backlog whose oldest snapshot is overdue is marked, but refuses nothing while the server has room.",
    async run(t) {
      await turnOn(t);
      await complete(t);
      same(await t.exists(t.key("past:behind")), false, "the mark of a fresh backlog");
      await t.command("HINCRBY", t.key("past:state"), "since", "-10000");
      await complete(t);
      same(
        [await t.command("HGET", t.key("past:behind"), "lag"), await produce(t)],
        ["late", []],
        "the mark, and an add",
      );
      await t.act("PASTDROP", ["1", (await entries(t))[0]?.text ?? ""]);
      same(await t.exists(t.key("past:behind")), false, "the mark once the oldest is fresh");
    },
  },
];
