/**
 * One pass over every key, job, set member and lane of a queue. Memory is bounded: it holds one page, some lane names
 * and the findings. Checks and repairs are atomic, so workers may keep running.
 */

import type { Engine } from "../../core/engine/engine.ts";
import type { AbortOptions } from "../../core/support/abort.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { isValidId } from "../../protocol/id.ts";
import { baseKey } from "../../protocol/key.ts";
import {
  activeKey,
  cursorKey,
  haltsKey,
  heldLanesKey,
  metaKey,
  metricsKey,
  pendingKey,
  rateWindowKey,
  restKey,
  ringKey,
  scheduleKey,
  tokensKey,
  wakeKey,
  workersKey,
} from "../../transition/store/keys.ts";
import { listOf, optionalBytes, readHashFields } from "../command/command-reply.ts";
import { memberPages } from "../command/id-page.ts";
import { readEach } from "../command/job-place.ts";
import { keyPages, namePages } from "../command/key-pages.ts";
import { SINGLE_TYPES } from "../command/queue-names.ts";
import { FlowCheck } from "./check-flows.ts";
import { isLaneName, judgeJob } from "./check-job.ts";
import {
  judgeCounter,
  judgeCursor,
  judgeDedup,
  judgeHalts,
  judgeKeyKind,
  judgeLimiter,
  judgeRepeat,
  judgeRule,
  judgeSetting,
  judgeSize,
  judgeWake,
  NUMBER_SETTINGS,
  TOKENS_MAX,
} from "./check-key.ts";
import { judgeLane, judgeLaneName } from "./check-lane.ts";
import { judgeTags } from "./check-tags.ts";
import { holdsLane, type JobEvidence, type LaneEvidence, laneSuffix } from "./evidence.ts";
import { FaultList } from "./fault-list.ts";
import type { Fault } from "./finding.ts";
import { Inspector, isForeignType, type RepairMode } from "./inspector.ts";
import { type KeyKind, type KeyType, keyKind } from "./key-kind.ts";

/** Members per page, matching the limit of one atomic operation. */
const PAGE = 1000;

/** Maximum lanes tracked as checked, leased or blocked. Beyond this, some are checked twice. */
const LANES_KEPT_MAX = 20_000;

/** Rechecks of a lane whose counter is too high, each after a new search for a blocking job. */
const HOLDER_SEARCHES = 3;

/** Lanes or deduplication keys checked concurrently, to hide network latency. */
const AT_ONCE = 20;

/** The repeat sets and the batch size for reading them. */
const REPEAT_SETS = ["repeat", "cron"] as const;
const SHOWN_AT_ONCE = 100;

/** The job sets, excluding lanes. */
const JOB_SETS = ["pending", "active", "schedule", "dead", "completed", "expiry", "awaiting"] as const;

/** Options for {@link inspectQueue}. */
export interface InspectOptions extends AbortOptions {
  /** Applies repairs that delete no user data. Default false: nothing is written. */
  readonly repair?: boolean;
  /** Also deletes orphans, unknown or mistyped keys, and jobs without a payload. Requires `repair`. */
  readonly destroy?: boolean;
  /** Narrows `destroy` to the findings for which it returns true. */
  readonly mayDestroy?: (key: string, member: string) => boolean;
  /** Findings to list, 1 to 10,000; default 1000. The rest is counted in `omitted`. */
  readonly findingsMax?: number;
  /** Reports leases that expired more than this many ms ago; default five minutes. */
  readonly overdueMs?: number;
  /** Assumes that workers are idle and reports claimable jobs without a wake-up signal. Default false. */
  readonly idle?: boolean;
  /** Reports multiple wake-up signals in a queue without lanes, although other clients may push them. Default false. */
  readonly strict?: boolean;
  /** Reads the children of waiting parents, also in other queues. Default true. */
  readonly children?: boolean;
  /** Reports the schedulers whose rule this runtime cannot read. Default true. */
  readonly rules?: boolean;
}

type ExaminationOptions = InspectOptions & { readonly mode: RepairMode; findingsMax: number; overdueMs: number };

/** One pass over a queue. Single use. */
export class Examination {
  readonly faults: FaultList;
  readonly inspector: Inspector;
  keys = 0;
  readonly #flows: FlowCheck;
  readonly #engine: Engine;
  readonly #base: Bytes;
  readonly #options: ExaminationOptions;
  /** Lanes that have leased jobs; their counters are compared. */
  readonly #leasedLanes: Set<Bytes> = new Set();
  /** Lanes already checked. */
  readonly #lanesSeen: Set<Bytes> = new Set();
  /** Scheduled jobs that block a lane, by lane. */
  readonly #holders: Map<Bytes, Set<Bytes>> = new Map();
  /** Lanes whose counter seems too high, possibly because a blocking job was missed. */
  readonly #suspects: Set<Bytes> = new Set();

  constructor(engine: Engine, queue: string, options: ExaminationOptions) {
    const base = baseKey(bytesOf(queue));
    this.#engine = engine;
    this.#base = base;
    this.#options = options;
    this.faults = new FaultList(base, options.findingsMax);
    this.inspector = new Inspector(engine, base, options.mode, options.signal);
    this.#flows = new FlowCheck(this.inspector, this.faults, queue);
  }

  async run(): Promise<void> {
    if (!(await this.#examineSingleKeys())) {
      this.inspector.noteUnchecked("jobs and lanes: a key that every operation reads has the wrong type");
      return;
    }
    for await (const page of keyPages(this.#engine, this.#base)) await this.#examineKeys(page);
    for (const set of JOB_SETS) {
      for await (const page of memberPages(this.#engine, this.#base + set)) await this.#examineMembers(page, "");
    }
    await this.#flows.examineHolds();
    await this.#examineLanes();
    if (this.#options.children !== false) await this.#flows.examineParents();
    for (const set of REPEAT_SETS) {
      for await (const page of memberPages(this.#engine, this.#base + set)) await this.#examineRepeats(set, page);
    }
    await this.#examineSettings();
  }

  // Keys.

  /** Checks singleton keys and returns whether scripts can use them. */
  async #examineSingleKeys(): Promise<boolean> {
    const types = await this.#typesOf(SINGLE_TYPES);
    for (const [at, suffix] of SINGLE_TYPES.entries())
      await this.#take(judgeKeyKind(suffix, types[at] ?? "none", keyKind(suffix)?.valkey));
    // It is the first check of the pass.
    return this.faults.left.size === 0;
  }

  async #examineKeys(keys: readonly Bytes[]): Promise<void> {
    this.keys += keys.length;
    const suffixes = keys.map((key) => key.slice(this.#base.length));
    const types = await this.#typesOf(suffixes);
    const kinds: KeyKind[] = [];
    for (const [at, suffix] of suffixes.entries()) {
      const kind = keyKind(suffix);
      const faults = judgeKeyKind(suffix, types[at] ?? "none", kind?.valkey);
      await this.#take(faults);
      if (faults.length === 0 && kind !== undefined) kinds.push(kind);
    }
    const namesOf = (wanted: KeyType) => kinds.filter(({ type }) => type === wanted).map(({ name }) => name);
    await readEach(namesOf("de:<dedup>"), (dedup) => this.#examineDedup(dedup), AT_ONCE);
    for (const set of REPEAT_SETS) await this.#examineRepeats(set, namesOf(`${set}:<name>`));
    await this.#examineMembers([...new Set(kinds.flatMap((kind) => rowOf(kind) ?? []))], "");
  }

  /** Checks the repeats of one set, found by member or by record. */
  async #examineRepeats(set: "repeat" | "cron", names: readonly Bytes[]): Promise<void> {
    for (let at = 0; at < names.length; at += SHOWN_AT_ONCE) {
      const some = names.slice(at, at + SHOWN_AT_ONCE);
      const shown = await this.inspector.showRepeats(set, some);
      for (const [index, scheduler] of shown.entries()) {
        const name = some[index] ?? "";
        await this.#take(judgeRepeat(set, name, scheduler));
        if (this.#options.rules !== false)
          for (const fault of judgeRule(set, name, scheduler)) this.faults.add(fault, "left");
      }
    }
  }

  async #typesOf(suffixes: readonly Bytes[]): Promise<Bytes[]> {
    const replies = suffixes.map((suffix) => this.#engine.command(["TYPE", this.#base + suffix]));
    return (await Promise.all(replies)).map(String);
  }

  async #examineDedup(dedup: Bytes): Promise<void> {
    if (!isLaneName(dedup)) return;
    const seen = await this.inspector.examineDedup(dedup);
    if (seen !== undefined) await this.#take(judgeDedup(dedup, seen));
  }

  // Jobs.

  /** Checks jobs by ID. `lane` is the lane in which they were found. */
  async #examineMembers(ids: readonly Bytes[], lane: Bytes): Promise<void> {
    const jobs = await this.inspector.examineJobs(ids, lane);
    for (const job of jobs) {
      this.#noteLane(job);
      this.#flows.noteCaller(job);
      const faults = judgeJob(job);
      if (faults.length > 0) await this.#take(faults);
      else if (job.places.has("active")) await this.#checkLease(job);
    }
    await this.#take((await Promise.all(jobs.map((job) => judgeTags(this.inspector, job)))).flat());
  }

  #noteLane(job: JobEvidence): void {
    const lane = job.fields.get("group");
    if (lane === undefined || !isLaneName(lane)) return;
    if (job.fields.get("state") === "active") keepBounded(this.#leasedLanes, lane);
    if (!holdsLane(job)) return;
    const holders = this.#holders.get(lane) ?? new Set();
    if (holders.size < PAGE) holders.add(job.id);
    if (this.#holders.size < LANES_KEPT_MAX || this.#suspects.has(lane)) this.#holders.set(lane, holders);
  }

  async #checkLease(job: JobEvidence): Promise<void> {
    const lateMs = this.inspector.nowMs - (job.places.get("active") ?? this.inspector.nowMs);
    if (lateMs <= this.#options.overdueMs) return;
    const fault = { code: "lease-overdue", suffix: "active", member: job.id } as const;
    await this.#take([{ ...fault, detail: `expired ${lateMs} ms ago`, subject: { kind: "lease", name: job.id } }]);
  }

  // Lanes.

  async #examineLanes(): Promise<void> {
    const base = this.#base;
    for await (const page of keyPages(this.#engine, base, "g:*:pending")) {
      const lanes = page.flatMap((key) => {
        const kind = keyKind(key.slice(base.length));
        return kind?.type === "g:<group>:pending" ? [kind.name] : [];
      });
      await readEach(lanes, (lane) => this.#examineLaneMembers(lane), AT_ONCE);
    }
    const ringLength = Number(await this.#engine.command(["LLEN", ringKey(base)]));
    for (let at = 0; at < ringLength; at += PAGE) {
      const page = await this.#engine.command(["LRANGE", ringKey(base), String(at), String(at + PAGE - 1)]);
      await this.#examineNames(listOf(page).map(String), "ring");
    }
    for (const hash of ["glimit", "gweight", "gactive"]) {
      for await (const page of namePages(this.#engine, base + hash, "hash")) await this.#examineNames(page, hash);
    }
    for (const set of ["paused", "gordered"]) {
      for await (const page of namePages(this.#engine, base + set, "set")) await this.#examineNames(page, set);
    }
    await readEach([...this.#leasedLanes], (lane) => this.#examineLane(lane, { isCounted: true }), AT_ONCE);
    await this.#examineSuspects();
  }

  async #examineLaneMembers(lane: Bytes): Promise<void> {
    await this.#examineLane(lane);
    try {
      const key = this.#base + laneSuffix(lane);
      for await (const page of memberPages(this.#engine, key)) await this.#examineMembers(page, lane);
    } catch (error) {
      // The key check already reported the wrong type.
      if (!isForeignType(error)) throw error;
    }
  }

  /** Checks the named lanes. */
  async #examineNames(names: readonly Bytes[], suffix: Bytes): Promise<void> {
    const isCounted = suffix === "gactive";
    const examine = async (name: Bytes) => {
      if (!isLaneName(name)) await this.#take([judgeLaneName(name, suffix)]);
      else if (isCounted && keepBounded(this.#leasedLanes, name)) return;
      else if (isCounted || !this.#lanesSeen.has(name)) await this.#examineLane(name, { isCounted });
    };
    await readEach(names, examine, AT_ONCE);
  }

  async #examineLane(lane: Bytes, { isCounted = false }: { readonly isCounted?: boolean } = {}): Promise<void> {
    keepBounded(this.#lanesSeen, lane);
    const evidence = await this.inspector.examineLane(lane, { isCounted, holders: this.#holdersOf(lane) });
    if (evidence === undefined) return;
    // Every repair of a lane recounts its jobs, so all those that block it must be known first.
    if (!isCounted && evidence.active !== undefined && judgeLane(evidence).length > 0) {
      return await this.#examineLane(lane, { isCounted: true });
    }
    if (isCounted && evidence.leased === undefined) {
      this.inspector.noteUnchecked(`gactive: more than ${PAGE} jobs are active, too many to count atomically`);
    }
    if (!mayHideHolder(evidence)) return await this.#judgeLane(evidence);
    if (keepBounded(this.#suspects, lane)) return;
    this.inspector.noteUnchecked(
      `gactive: more than ${LANES_KEPT_MAX} lanes may be blocked by a job that was not found`,
    );
  }

  /** A held lane is out of the rotation. Its hold is read separately, so the lane is read again in case it ended. */
  async #judgeLane(evidence: LaneEvidence): Promise<void> {
    const { lane, places, limit, isOrdered } = evidence;
    const faults = judgeLane(evidence);
    const mayBeHeld = places === 0 && (isOrdered || limit === "1") && faults.some(({ code }) => code === "lane-ring");
    const isExcused = mayBeHeld && ((await this.#isHeld(lane)) || !(await this.#isLeftOut(lane)));
    await this.#take(isExcused ? faults.filter(({ code }) => code !== "lane-ring") : faults);
  }

  async #isHeld(lane: Bytes): Promise<boolean> {
    return (await this.#engine.command(["ZSCORE", heldLanesKey(this.#base), lane])) !== null;
  }

  async #isLeftOut(lane: Bytes): Promise<boolean> {
    const again = await this.inspector.examineLane(lane);
    return (
      again !== undefined && judgeLane(again).some(({ code }) => code === "lane-ring") && !(await this.#isHeld(lane))
    );
  }

  #holdersOf(lane: Bytes): Bytes[] {
    return [...(this.#holders.get(lane) ?? [])].slice(0, PAGE);
  }

  /**
   * Rechecks lanes whose counter seems too high. A job in an ordered lane may have been scheduled during the pass, so a
   * mismatch is reported only after three searches of the schedule.
   */
  async #examineSuspects(): Promise<void> {
    for (let search = 1; search <= HOLDER_SEARCHES && this.#suspects.size > 0; search++) {
      for await (const page of memberPages(this.#engine, scheduleKey(this.#base))) {
        for (const job of await this.inspector.examineJobs(page)) this.#noteLane(job);
      }
      const recheck = async (lane: Bytes) => {
        const evidence = await this.inspector.examineLane(lane, { isCounted: true, holders: this.#holdersOf(lane) });
        const isOpen = evidence !== undefined && mayHideHolder(evidence);
        if (isOpen && search < HOLDER_SEARCHES) return;
        this.#suspects.delete(lane);
        if (evidence !== undefined) await this.#judgeLane(evidence);
      };
      await readEach([...this.#suspects], recheck, AT_ONCE);
    }
  }

  // Singleton keys.

  async #examineSettings(): Promise<void> {
    await this.#examineWake();
    const cursor = await readHashFields(this.#engine, cursorKey(this.#base), ["passed", "credit", "share"]);
    await this.#take(judgeCursor(cursor));
    for (const which of ["completed", "failed"]) {
      const [count] = await readHashFields(this.#engine, metricsKey(this.#base, which), ["count"]);
      await this.#take(judgeCounter(which, count));
    }
    const settings = await readHashFields(this.#engine, metaKey(this.#base), NUMBER_SETTINGS);
    for (const [at, field] of NUMBER_SETTINGS.entries()) await this.#take(judgeSetting(field, settings[at]));
    const count = optionalBytes(await this.#engine.command(["GET", rateWindowKey(this.#base)]));
    const lifeMs = Number(await this.#engine.command(["PTTL", rateWindowKey(this.#base)]));
    await this.#take(judgeLimiter(count, lifeMs));
    await this.#take(judgeHalts(Number(await this.#engine.command(["PTTL", haltsKey(this.#base)]))));
    const tokens = Number(await this.#engine.command(["ZCARD", tokensKey(this.#base)]));
    const tokensMs = Number(await this.#engine.command(["PTTL", tokensKey(this.#base)]));
    await this.#take(judgeSize("tokens", tokens, tokensMs));
    const workers = Number(await this.#engine.command(["HLEN", workersKey(this.#base)]));
    await this.#take(judgeSize("workers", workers, -1));
  }

  async #examineWake(): Promise<void> {
    const key = wakeKey(this.#base);
    const length = Number(await this.#engine.command(["LLEN", key]));
    const tokens = listOf(await this.#engine.command(["LRANGE", key, "0", String(TOKENS_MAX)])).map(String);
    const { strict, idle } = this.#options;
    const most = strict === true && !(await this.#hasLanes()) ? 1 : TOKENS_MAX;
    await this.#take(judgeWake(length, tokens, most));
    if (idle !== true || length > 0 || !(await this.#isClaimable())) return;
    const detail = "jobs are waiting but there is no wake-up signal";
    await this.#take([{ code: "wake-idle", suffix: "wake", detail, subject: { kind: "wake" } }]);
  }

  async #hasLanes(): Promise<boolean> {
    if (this.#lanesSeen.size > 0) return true;
    const keys = ["ring", "paused", "gactive"].map((suffix) => this.#base + suffix);
    return Number(await this.#engine.command(["EXISTS", ...keys])) > 0;
  }

  /** Whether work is waiting and no pause, halt, concurrency limit or rate limit blocks it. */
  async #isClaimable(): Promise<boolean> {
    const base = this.#base;
    const [paused, concurrency, max] = await readHashFields(this.#engine, metaKey(base), [
      "paused",
      "concurrency",
      "max",
    ]);
    const active = Number(await this.#engine.command(["ZCARD", activeKey(base)]));
    const claims = optionalBytes(await this.#engine.command(["GET", rateWindowKey(base)]));
    if (paused !== undefined || (await this.#engine.command(["EXISTS", haltsKey(base)])) === 1) return false;
    if (concurrency !== undefined && active >= Number(concurrency)) return false;
    if (claims !== undefined && max !== undefined && Number(claims) >= Number(max)) return false;
    const rateLimitedUntil = optionalBytes(await this.#engine.command(["ZSCORE", restKey(base), ""]));
    if (rateLimitedUntil !== undefined && Number(rateLimitedUntil) > (await this.inspector.serverTime())) return false;
    return Number(await this.#engine.command(["EXISTS", pendingKey(base), ringKey(base)])) > 0;
  }

  // Findings.

  /** Records a subject's faults. One repair fixes the whole subject, so later repairs are no-ops. */
  async #take(faults: readonly Fault[]): Promise<void> {
    let isRepaired = false;
    for (const fault of faults) {
      const keepsData =
        this.#options.mayDestroy?.(textOf(this.#base + fault.suffix), textOf(fault.member ?? "")) === false;
      const outcome = await this.inspector.repair(fault, keepsData);
      this.faults.add(fault, isRepaired && outcome === "gone" ? "mended" : outcome);
      isRepaired ||= outcome === "mended";
    }
  }
}

/** Returns the job ID of a job hash or side key, otherwise `undefined`. */
function rowOf({ type, name }: KeyKind): Bytes | undefined {
  return type.startsWith("job:") && isValidId(name) ? name : undefined;
}

/**
 * Whether an undiscovered scheduled job could explain a lane counter that is too high. Any lane can have one: it may be
 * ordered by default, or have been ordered when the job failed.
 */
function mayHideHolder({ active, leased, holders }: LaneEvidence): boolean {
  return leased !== undefined && active !== undefined && Number(active) > leased + holders.length;
}

/** Adds a name if there is room, and returns whether it is tracked. */
function keepBounded(names: Set<Bytes>, name: Bytes): boolean {
  if (names.size < LANES_KEPT_MAX) names.add(name);
  return names.has(name);
}
