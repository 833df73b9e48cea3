/**
 * Runs the doctor's atomic reads and repairs. A key of the wrong type fails a whole read, so the batch is bisected to
 * isolate it. Anything that cannot be read is reported as unchecked.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import type { Bytes } from "../../protocol/bytes.ts";
import { activeKey, pendingKey } from "../../transition/store/keys.ts";
import { decodeRepairReply } from "../command/reply/operator/repair.generated.ts";
import { decodeShowReply, type ShowReply } from "../command/reply/repeat/show.generated.ts";
import { type Evidence, evidenceOf, type JobEvidence, type LaneEvidence, type Question } from "./evidence.ts";
import type { Fault, FindingOutcome } from "./finding.ts";

/** Jobs per read: about 1 ms of server time. */
const JOBS_PER_CALL = 100;

/** Expired leases recovered per call, and calls per repair. */
const REAP_LIMIT = 100;
const REAPS_MAX = 10_000;

/** Maximum unchecked items to list. */
const UNCHECKED_MAX = 100;

/** `none` writes nothing, `keep` preserves user data, and `destroy` may delete it. */
export type RepairMode = "none" | "keep" | "destroy";

/** Performs the reads and repairs of one pass. */
export class Inspector {
  readonly engine: Engine;
  readonly base: Bytes;
  readonly #mode: RepairMode;
  readonly #signal: SignalLike | undefined;
  /** Descriptions of the items that could not be checked. */
  readonly unchecked: Set<string> = new Set();
  /** Counts of checked jobs and lanes, including repeats. */
  readonly scanned = { jobs: 0, lanes: 0 };
  /** The server time of the latest read in Unix ms, initially 0. */
  nowMs = 0;

  constructor(engine: Engine, base: Bytes, mode: RepairMode, signal?: SignalLike) {
    this.#signal = signal;
    this.engine = engine;
    this.base = base;
    this.#mode = mode;
  }

  get isRepairing(): boolean {
    return this.#mode !== "none";
  }

  /** Records an unchecked item, or an overflow note once the list is full. */
  noteUnchecked(what: string): void {
    this.unchecked.add(this.unchecked.size < UNCHECKED_MAX ? what : "further checks, not listed");
  }

  /** Reads jobs. `lane` is the lane in which they were found, or empty. */
  async examineJobs(ids: readonly Bytes[], lane = ""): Promise<JobEvidence[]> {
    const slices: Promise<JobEvidence[]>[] = [];
    for (let at = 0; at < ids.length; at += JOBS_PER_CALL) {
      slices.push(this.#examineSlice(ids.slice(at, at + JOBS_PER_CALL), lane));
    }
    return (await Promise.all(slices)).flat();
  }

  /** Reads a lane and the jobs that may block it, optionally counting its leased jobs. */
  async examineLane(
    lane: Bytes,
    options: { readonly isCounted?: boolean; readonly holders?: readonly Bytes[] } = {},
  ): Promise<LaneEvidence | undefined> {
    const ids = options.holders ?? [];
    const count = options.isCounted === true ? "1" : "0";
    const evidence = await this.#send({ lane, dedup: "", ids }, count).catch((error: unknown) =>
      this.#skip(error, `lane ${lane}`),
    );
    if (evidence !== undefined) this.scanned.lanes += 1;
    return evidence?.lane;
  }

  /** Reads a deduplication key. Returns `undefined` if it no longer exists. */
  async examineDedup(dedup: Bytes): Promise<Evidence["dedup"]> {
    const skip = (error: unknown) => this.#skip(error, `de:${dedup}`);
    return (await this.#send({ lane: "", dedup, ids: [] }, "0").catch(skip))?.dedup;
  }

  /** Reads repeats from one set, omitting unreadable ones. */
  async showRepeats(set: Bytes, names: readonly Bytes[]): Promise<ShowReply> {
    try {
      return decodeShowReply(await this.engine.act("SHOW", [`${this.base}${set}`, this.base], names));
    } catch (error) {
      this.#skip(error, `${set}: some repeats`);
      return [];
    }
  }

  /** The server's clock, in Unix ms. */
  async serverTime(): Promise<number> {
    return (await this.#send({ lane: "", dedup: "", ids: [] }, "0")).nowMs;
  }

  /** Repairs a fault if repairs are enabled and it still exists. `keepsData` overrules the mode `destroy`. */
  async repair(fault: Fault, keepsData = false): Promise<FindingOutcome> {
    this.#signal?.throwIfAborted();
    const mode = keepsData && this.#mode === "destroy" ? "keep" : this.#mode;
    if (mode === "none" || (fault.destroys === true && mode === "keep")) return "left";
    try {
      if (fault.subject.kind === "lease") return await this.#reap();
      return await this.#repair(fault, mode);
    } catch (error) {
      this.#skip(error, fault.suffix);
      return "left";
    }
  }

  async #repair({ subject }: Fault, mode: RepairMode): Promise<FindingOutcome> {
    const { kind, name = "", lane = "", more = [] } = subject;
    // Scripts can neither declare nor change the base key, so there is no race.
    if (kind === "key" && more[0] === "") {
      return Number(await this.engine.command(["UNLINK", this.base])) === 1 ? "mended" : "gone";
    }
    const keys = [pendingKey(this.base), this.base];
    // The key suffix takes the argument position that other subjects use for IDs.
    if (kind === "key") keys.push(this.base + (more[0] ?? ""));
    const rest = kind === "key" ? [] : more;
    const reply = await this.engine.act("REPAIR", keys, [kind, name, lane, mode, ...rest]);
    return decodeRepairReply(reply);
  }

  async #reap(): Promise<FindingOutcome> {
    const keys = [activeKey(this.base), pendingKey(this.base), this.base];
    for (let act = 0; act < REAPS_MAX; act++) {
      const taken = Number(await this.engine.act("REAP", keys, [String(REAP_LIMIT)]));
      if (taken < REAP_LIMIT) return "mended";
    }
    return "left";
  }

  async #examineSlice(ids: readonly Bytes[], lane: Bytes): Promise<JobEvidence[]> {
    try {
      const { jobs } = await this.#send({ lane, dedup: "", ids }, "0");
      this.scanned.jobs += jobs.length;
      return [...jobs];
    } catch (error) {
      if (!isForeignType(error) || ids.length <= 1) {
        this.#skip(error, `job:${ids[0] ?? ""}`);
        return [];
      }
      const half = ids.length >> 1;
      const first = await this.#examineSlice(ids.slice(0, half), lane);
      return [...first, ...(await this.#examineSlice(ids.slice(half), lane))];
    }
  }

  async #send(question: Question, count: Bytes): Promise<Evidence> {
    this.#signal?.throwIfAborted();
    const { lane, dedup, ids } = question;
    const reply = await this.engine.act("EXAMINE", [pendingKey(this.base), this.base], [lane, dedup, count, ...ids]);
    const evidence = evidenceOf(question, reply);
    this.nowMs = evidence.nowMs;
    return evidence;
  }

  /** Records a wrong-type error as unchecked and rethrows other errors. */
  #skip(error: unknown, what: string): undefined {
    if (!isForeignType(error)) throw error;
    this.noteUnchecked(`${what}: one of its keys has the wrong type`);
  }
}

/** Whether an operation failed because a key has the wrong type. */
export function isForeignType(error: unknown): boolean {
  return isRejectedFor(error, "wrong_type");
}
