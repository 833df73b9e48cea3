/**
 * The server's side of one queue's history: its policy, the snapshots that wait for the archiver, and the way back for
 * a past job. None of these calls needs the database.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { WIRE_VERSION } from "../../protocol/wire-version.ts";
import { PASTDROP_COUNT_MAX } from "../../transition/spec-names.generated.ts";
import { pastDismissedKey, pastNamesKey, pastStateKey, pastWaitingKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { aliasName } from "../deduplication/dedup-name.ts";
import { isHistoryFull } from "../memory/history-backlog.ts";
import { readServerMemory } from "../memory/server-memory.ts";
import { stageSlices } from "./job-slices.ts";
import type { PastJob } from "./past-job.ts";
import { parseEntry, readSnapshots, type Snapshot, type SnapshotPage } from "./snapshot-reader.ts";

/** What a definition declares. */
export interface HistoryPolicy {
  /** How long rows stay; `Infinity` for ever. */
  readonly ageMs: number;
  /** Whether a full backlog refuses new jobs. Otherwise it drops records, and counts them. */
  readonly isRequired: boolean;
  /** How many bytes of snapshots may wait. `undefined` means 256 MiB or a quarter of the store's limit, if less. */
  readonly maxBacklogBytes: number | undefined;
}

/** The state of a queue's history on the server. Times are server ms. */
export interface HistoryStatus {
  readonly now: number;
  /** The stored policy; `undefined` while nothing is recorded. */
  readonly policy: (HistoryPolicy & { readonly maxBacklogBytes: number }) | undefined;
  /** Whether {@link SnapshotCommands.turnOff} is the reason that there is no policy. */
  readonly isTurnedOff: boolean;
  /** Whether producers are being refused. */
  readonly isFull: boolean;
  readonly waitingCount: number;
  readonly waitingBytes: number;
  /** When the oldest waiting snapshot was taken. */
  readonly oldestAt: number | undefined;
  /** The number of the newest snapshot ever taken, or 0. */
  readonly lastSequence: number;
  /** How many endings have found no room, in all. */
  readonly missedCount: number;
  /** The latest time before which rows may be missing or out of date, and why. */
  readonly gap: { readonly at: number; readonly reason: string } | undefined;
  /** The name that this store shares with its database. */
  readonly link: string | undefined;
  /** The last number given to {@link SnapshotCommands.noteSaved}. */
  readonly savedSequence: number | undefined;
}

/** One job by its generated ID, or all runs of a `jobId`. */
export type JobName = { readonly id: string } | { readonly jobId: string };

/** The default bound of the backlog: this many bytes, or this share of the store's limit if that is less. */
const BACKLOG_BYTES_DEFAULT = 256 * 2 ** 20;
const BACKLOG_SHARE_DEFAULT = 0.25;

const SEQUENCE_DIGITS = 16;

/** Listing this many waiting snapshots costs less than looking up those of one job. */
const ENTRIES_PER_LOOKUP = 3;

/** The commands of one queue. It keeps no state, so it can be created for each call. */
export class SnapshotCommands {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#keys = new QueueKeys(queue);
  }

  /** `false` for a queue that has never had history. It is one command, which every ACL rule allows. */
  async hasState(): Promise<boolean> {
    return (await this.#engine.command(["EXISTS", pastStateKey(this.#keys.base)])) === 1;
  }

  /** Whether the server records the queue's endings now. */
  async isRecording(): Promise<boolean> {
    return (await this.#engine.command(["HEXISTS", pastStateKey(this.#keys.base), "bound"])) === 1;
  }

  /** Returns the latest time at which somebody may have removed or cancelled this job while it was dead, or 0. */
  async dismissedAt(id: string): Promise<number> {
    const { base } = this.#keys;
    // The server forgets a job and notes that at once, so the note is read second.
    const own = await this.#engine.command(["ZSCORE", pastDismissedKey(base), id]);
    return Math.max(Number(own), Number(await this.#engine.command(["HGET", pastStateKey(base), "dismissed_at"])));
  }

  /** Only reads, with plain commands. */
  async status(): Promise<HistoryStatus> {
    const { base } = this.#keys;
    const [now, count, state] = await Promise.all([
      readServerNow(this.#engine),
      this.#engine.command(["ZCARD", pastWaitingKey(base)]),
      this.#engine.command(["HGETALL", pastStateKey(base)]).then(pairsOf),
    ]);
    const number = (name: string) => (state.has(name) ? Number(state.get(name)) : undefined);
    const [maxBacklogBytes, gapAt] = [number("bound"), number("gap_at")];
    const policy = { ageMs: number("age") || Infinity, isRequired: state.get("required") === "1" };
    return {
      now,
      policy: maxBacklogBytes === undefined ? undefined : { ...policy, maxBacklogBytes },
      isTurnedOff: state.has("off"),
      isFull: count !== 0 && (await isHistoryFull(this.#engine, this.#keys)),
      waitingCount: Number(count),
      waitingBytes: number("bytes") ?? 0,
      oldestAt: count === 0 ? undefined : (number("since") ?? now),
      lastSequence: number("sequence") ?? 0,
      missedCount: number("missed") ?? 0,
      gap: gapAt === undefined ? undefined : { at: gapAt, reason: textOf(state.get("gap") ?? "") },
      link: state.get("link"),
      savedSequence: number("saved"),
    };
  }

  /**
   * Stores the policy, which turns recording on, also after {@link turnOff}. With `ifAbsent`, it does so only for a
   * queue that has no policy and was not turned off, and otherwise only reads. Endings are recorded once it resolves.
   *
   * @throws EchoMQError `unsupported` in shared mode.
   */
  async declare(policy: HistoryPolicy, { ifAbsent = false }: { readonly ifAbsent?: boolean } = {}): Promise<void> {
    const { base, queue } = this.#keys;
    if (this.#engine.wireVersion !== WIRE_VERSION) {
      const why = "clients of protocol 3 would end its jobs without a record";
      throw new EchoMQError("unsupported", `Queue ${quote(queue)} cannot have history in shared mode, because ${why}`);
    }
    const isStored = (field: string) => this.#engine.command(["HEXISTS", pastStateKey(base), field]);
    if (ifAbsent && (await Promise.all(["bound", "off"].map(isStored))).includes(1)) return;
    const bound = policy.maxBacklogBytes ?? (await this.#defaultBound());
    const age = Number.isFinite(policy.ageMs) ? policy.ageMs : 0;
    await this.#run("PASTPOLICY", [ifAbsent ? "if_absent" : "always", bound, policy.isRequired ? 1 : 0, age]);
  }

  /** Stops recording and lets adds in. Waiting snapshots stay, and no gap is noted. */
  async turnOff(): Promise<void> {
    await this.#run("PASTPOLICY", ["always", 0, 0, 0]);
  }

  /** Takes or renews the lead among archivers for `ms`; 0 gives it up. Returns `false` while another token has it. */
  async lead(token: string, ms: number): Promise<boolean> {
    return (await this.#run("PASTNOTE", ["leader", token, ms])) === token;
  }

  /** Stores the link unless there is one, or in any case with `replaces`. Returns the link that is stored then. */
  async link(link: string, { replaces = false }: { readonly replaces?: boolean } = {}): Promise<string> {
    return bytesReply(await this.#run("PASTNOTE", [replaces ? "new_link" : "link", link]));
  }

  /** Stores up to which sequence number the database has rows. It may go back. */
  async noteSaved(sequence: number): Promise<void> {
    await this.#run("PASTNOTE", ["saved", sequence]);
  }

  /**
   * Notes that rows from before now, or up to `aheadMs` later, may be missing or out of date. `reason` is a sentence
   * for operators.
   */
  async noteGap(reason: string, aheadMs = 0): Promise<void> {
    await this.#run("PASTNOTE", ["gap", bytesOf(reason), aheadMs]);
  }

  /**
   * Reads one page of whole snapshots after a sequence number, oldest first: up to 250, and about 2 MiB unless a single
   * one is larger. Only an empty page means that there are no more.
   */
  async readAfter(sequence = 0, most: number = PASTDROP_COUNT_MAX): Promise<Snapshot[]> {
    const list = () => this.listWaiting([`(${sequence}`, "+inf", "BYSCORE"], most);
    return (await readSnapshots(this.#engine, this.#keys.base, list)).snapshots;
  }

  /** Returns the entries in a range of sequence numbers, which is given as to `ZRANGE`. */
  listWaiting(range: readonly Bytes[], most: number): Promise<Bytes[]> {
    return this.#range(pastWaitingKey(this.#keys.base), range, most);
  }

  /**
   * Reads one page of a job's newest `most` snapshots with a sequence number below `before`, newest first. Unless the
   * page says that it has more, or is full, older endings are rows. `isLive` says whether the job with that `id` was in
   * memory just before, and is `false` for a `jobId`.
   */
  async find(
    name: JobName,
    most: number,
    { before = Number.MAX_SAFE_INTEGER }: { readonly before?: number | undefined } = {},
  ): Promise<SnapshotPage & { readonly isLive: boolean }> {
    const { base } = this.#keys;
    const list = () => this.#entriesOf(name, most, before);
    const [exists, page] = await Promise.all([
      "id" in name && this.#engine.command(["EXISTS", this.#keys.row(name.id)]),
      readSnapshots(this.#engine, base, list),
    ]);
    return { ...page, isLive: exists === 1 };
  }

  /** Returns the number of the newest snapshot of each job that has one, and maybe of other jobs. */
  async newestSequences(ids: readonly string[]): Promise<Map<string, number>> {
    const most = ids.length * ENTRIES_PER_LOOKUP;
    const lookUp = (id: string) => this.#entriesOf({ id }, 1, Number.MAX_SAFE_INTEGER);
    const oldest = await this.listWaiting(["-inf", "+inf", "BYSCORE"], most);
    const entries = oldest.length < most ? oldest : (await Promise.all(ids.map(lookUp))).flat();
    return new Map(entries.map(parseEntry).map(({ id, sequence }) => [id, sequence]));
  }

  /**
   * Deletes the oldest snapshots: a page that `readAfter(0)` has returned, or its start. Returns `false`, and deletes
   * nothing, if they are no longer the oldest.
   */
  async drop(snapshots: readonly Pick<Snapshot, "entry">[]): Promise<boolean> {
    const last = snapshots.at(-1);
    return last === undefined || (await this.#run("PASTDROP", [snapshots.length, last.entry])) === 1;
  }

  /** Writes a past job into a scratch store, as a retained one without names or tags. Does nothing if it is there. */
  async copy(job: PastJob): Promise<void> {
    await this.#writeBack(job, "copy", 0);
  }

  /**
   * Puts a past job back as a retained one for two minutes, so that it can be retried. `readAt` is the server's time
   * from before the caller found the job gone. Returns `false` if the job is in memory, if this ending or a later one
   * has just been restored, or if `readAt` is over 30 s ago.
   */
  async restore(job: PastJob, readAt: number): Promise<boolean> {
    return await this.#writeBack(job, "restore", readAt);
  }

  /** Undoes {@link restore} after a refused retry. It does nothing unless the job is in memory as it ended then. */
  async release(job: PastJob): Promise<void> {
    await this.#runOn(job, ["release", job.fields.get("finished_at") ?? 0, 0, 0, 0]);
  }

  async #defaultBound(): Promise<number> {
    const { maxBytes = Infinity } = (await readServerMemory(this.#engine, this.#keys.queue)) ?? {};
    return Math.min(BACKLOG_BYTES_DEFAULT, Math.ceil(maxBytes * BACKLOG_SHARE_DEFAULT));
  }

  async #entriesOf(name: JobName, most: number, before: number): Promise<Bytes[]> {
    const prefix = `${"id" in name ? bytesOf(name.id) : aliasName(name.jobId)}\0`;
    const range = [`(${prefix}${String(before).padStart(SEQUENCE_DIGITS, "0")}`, `[${prefix}`, "BYLEX", "REV"];
    return (await this.#range(pastNamesKey(this.#keys.base), range, most)).map((entry) => entry.slice(prefix.length));
  }

  async #range(key: Bytes, range: readonly Bytes[], most: number): Promise<Bytes[]> {
    return listOf(await this.#engine.command(["ZRANGE", key, ...range, "LIMIT", "0", String(most)])).map(bytesReply);
  }

  async #writeBack(job: PastJob, action: "copy" | "restore", readAt: number): Promise<boolean> {
    const stage = Math.floor(this.#engine.ports.random() * Number.MAX_SAFE_INTEGER);
    let total = 0;
    for (const { part, items, count } of stageSlices(job)) {
      await this.#run("PASTSTAGE", [stage, part, ...items]);
      total += count;
    }
    return (await this.#runOn(job, [action, readAt, job.sequence, stage, total])) === 1;
  }

  #run(command: "PASTPOLICY" | "PASTNOTE" | "PASTDROP" | "PASTSTAGE", args: readonly (Bytes | number)[]) {
    const { base } = this.#keys;
    return this.#engine.act(command, [pastStateKey(base), base], args.map(String));
  }

  #runOn({ id }: PastJob, args: readonly (Bytes | number)[]): Promise<Reply> {
    return this.#engine.act("PASTRESTORE", [this.#keys.row(id), this.#keys.base], [id, ...args.map(String)]);
  }
}
