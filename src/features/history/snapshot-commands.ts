/**
 * The server's side of one queue's history: its policy, the snapshots that wait for the archiver, and the way back for
 * a past job. None of these calls needs the database.
 */

import type { Engine, Reply } from "../../core/engine/engine.ts";
import { type Bytes, bytesOf, textOf } from "../../protocol/bytes.ts";
import { pastStateKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, pairsOf } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { aliasName } from "../deduplication/dedup-name.ts";
import { decodeSnapshot, keyArguments, type PastJob, type Snapshot } from "./past-job.ts";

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

/** The commands of one queue. It keeps no state, so it can be created for each call. */
export class SnapshotCommands {
  readonly #engine: Engine;
  readonly #keys: QueueKeys;

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#keys = new QueueKeys(queue);
  }

  /** Only reads. */
  async status(): Promise<HistoryStatus> {
    const [now, bound, waiting, oldest, stored] = listOf(await this.#run("PAST", ["status"]));
    const state = pairsOf(stored);
    const number = (name: string) => (state.has(name) ? Number(state.get(name)) : undefined);
    const isRequired = state.get("required") !== "0";
    const policy = { ageMs: number("age") || Infinity, isRequired, maxBacklogBytes: Number(bound) };
    const gapAt = number("gap_at");
    return {
      now: Number(now),
      policy: Number(bound) > 0 ? policy : undefined,
      isTurnedOff: state.get("off") === "1",
      isFull: Number(bound) > 0 && isRequired && (number("bytes") ?? 0) >= Number(bound),
      waitingCount: Number(waiting),
      waitingBytes: number("bytes") ?? 0,
      oldestAt: Number(waiting) > 0 ? Number(String(oldest).split(" ")[1]) : undefined,
      lastSequence: number("sequence") ?? 0,
      missedCount: number("dropped") ?? 0,
      gap: gapAt === undefined ? undefined : { at: gapAt, reason: textOf(state.get("gap") ?? "") },
      link: state.get("database"),
      savedSequence: number("saved"),
    };
  }

  /**
   * Stores the policy, which turns recording on, also after {@link turnOff}. With `ifAbsent`, it does so only for a
   * queue that has no policy and was not turned off. Endings are recorded from when it resolves.
   */
  async declare(policy: HistoryPolicy, { ifAbsent = false }: { readonly ifAbsent?: boolean } = {}): Promise<void> {
    const status = ifAbsent ? await this.status() : undefined;
    if (status?.policy !== undefined || status?.isTurnedOff) return;
    const required = policy.isRequired ? "1" : "0";
    await this.#run("HISTORY", ["bound", String(policy.maxBacklogBytes ?? 256 * 2 ** 20), required]);
    await this.#note("age", String(Number.isFinite(policy.ageMs) ? policy.ageMs : 0));
    await this.#note("required", required);
    await this.#note("off", "0");
  }

  /** Stops recording and lets adds in. Waiting snapshots stay, and no gap is noted. */
  async turnOff(): Promise<void> {
    await this.#note("off", "1");
    await this.#run("HISTORY", ["bound", "0", "0"]);
  }

  /** Takes or renews the lead among archivers for `ms`; 0 gives it up. Returns `false` while another token has it. */
  async lead(token: string, ms: number): Promise<boolean> {
    return (await this.#run("HISTORY", ["lead", token, String(ms)])) === 1;
  }

  /** Stores the link unless there is one, or in any case with `replaces`. Returns the link that is stored then. */
  async link(link: string, { replaces = false }: { readonly replaces?: boolean } = {}): Promise<string> {
    if (replaces) await this.#engine.command(["HDEL", pastStateKey(this.#keys.base), "database"]);
    return bytesReply(await this.#note("database", link));
  }

  /** Stores up to which sequence number the database has rows. It may go back. */
  async noteSaved(sequence: number): Promise<void> {
    await this.#note("saved", String(sequence));
  }

  /** Notes that rows from before now may be missing or out of date. `reason` is a sentence for operators. */
  async noteGap(reason: string): Promise<void> {
    const { now } = await this.status();
    await this.#note("gap", bytesOf(reason));
    await this.#note("gap_at", String(now));
  }

  /**
   * Reads one page of whole snapshots after a sequence number, oldest first: up to 250, and about 2 MiB unless a single
   * one is larger. Only an empty page means that there are no more.
   */
  async readAfter(sequence = 0): Promise<Snapshot[]> {
    return listOf(await this.#run("PAST", ["after", String(sequence)])).map(decodeSnapshot);
  }

  /** Like {@link readAfter}, but before a sequence number and newest first. */
  async readBefore(sequence = Number.MAX_SAFE_INTEGER): Promise<Snapshot[]> {
    return listOf(await this.#run("PAST", ["before", String(sequence)])).map(decodeSnapshot);
  }

  /**
   * Reads the newest `most` snapshots of a job, up to 100, newest first. `isLive` says whether the job with that `id`
   * was in memory at the same moment, and is `false` for a `jobId`. Older endings than those returned are rows.
   */
  async find(name: JobName, most: number): Promise<{ readonly isLive: boolean; readonly snapshots: Snapshot[] }> {
    const stored = "id" in name ? bytesOf(name.id) : aliasName(name.jobId);
    const [isLive, found] = listOf(await this.#run("PAST", ["find", stored, String(most)]));
    return { isLive: isLive === 1, snapshots: listOf(found).map(decodeSnapshot) };
  }

  /**
   * Deletes the oldest snapshots: a page that `readAfter(0)` has returned, or its start. Returns `false`, and deletes
   * nothing, if they are no longer the oldest.
   */
  async drop(snapshots: readonly Snapshot[]): Promise<boolean> {
    const last = snapshots.at(-1);
    if (last === undefined) return true;
    const bytes = snapshots.reduce((sum, snapshot) => sum + snapshot.bytes, 0);
    const keys = snapshots.flatMap(({ sequence, sideKeys }) => [
      `${sequence}`,
      ...sideKeys.map(({ suffix }) => `${sequence}:${suffix}`),
    ]);
    const args = ["saved", String(snapshots.length), last.id, last.label, String(bytes), ...keys];
    return (await this.#run("HISTORY", args)) === 1;
  }

  /** Writes a past job into a scratch store, as a retained one without names or tags. Does nothing if it is there. */
  async copy(job: PastJob): Promise<void> {
    await this.#run("HISTORY", ["copy", job.id, "0", "0"].concat(keyArguments(job)));
  }

  /**
   * Puts a past job back as a retained one, so that it can be retried. `readAt` is the server's time from before the
   * caller found the job gone. Returns `false` if the job is in memory, if this ending or a later one has just been
   * restored, or if `readAt` is over 30 s ago.
   */
  async restore(job: PastJob, readAt: number): Promise<boolean> {
    const args = ["restore", job.id, String(job.sequence), String(readAt)].concat(keyArguments(job));
    return (await this.#run("HISTORY", args)) === 1;
  }

  /** Undoes {@link restore} after a refused retry, unless another client has retried the job. */
  async release(job: PastJob): Promise<void> {
    await this.#run("HISTORY", ["release", job.id, job.fields.get("finished_at") ?? ""]);
  }

  #note(name: string, value: Bytes): Promise<Reply> {
    return this.#run("HISTORY", ["note", name, value]);
  }

  #run(command: "PAST" | "HISTORY", args: readonly Bytes[]): Promise<Reply> {
    return this.#engine.act(command, [this.#keys.base, this.#keys.pending], args);
  }
}
