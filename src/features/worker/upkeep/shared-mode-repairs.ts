/** Finds and repairs what protocol 3 clients leave behind. Each call handles one page and resumes after the last. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { escapeGlob } from "../../../protocol/escape-glob.ts";
import { PARKED_AT } from "../../../protocol/shared-values.ts";
import { orderedLanesKey, pendingKey } from "../../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { judgeJob } from "../../doctor/check-job.ts";
import { type JobEvidence, laneSuffix } from "../../doctor/evidence.ts";
import { Inspector } from "../../doctor/inspector.ts";
import { keyKind } from "../../doctor/key-kind.ts";

/** Lanes or jobs per call. */
const PAGE = 100;

/** The `COUNT` of one `SCAN`. */
const KEYS_PER_SCAN = 1000;

/** The repairs of one queue, with the position that each has reached. */
export class SharedModeRepairs {
  readonly #engine: Engine;
  readonly #base: Bytes;
  readonly #inspector: Inspector;
  /** Busy lanes that the current pass has yet to check. */
  #lanes: Bytes[] = [];
  readonly #offsets = { schedule: 0, awaiting: 0 };
  #keyCursor = "0";

  constructor(engine: Engine, base: Bytes) {
    this.#engine = engine;
    this.#base = base;
    this.#inspector = new Inspector(engine, base, "none");
  }

  /** Protocol 3 promotes the retry that blocks an ordered lane, but leaves it counted as active. */
  async unblockLanes(): Promise<void> {
    // The worker's ACL rules do not grant HSCAN.
    if (this.#lanes.length === 0) this.#lanes = await this.#read("HKEYS", "gactive");
    await Promise.all(this.#lanes.splice(0, PAGE).map((lane) => this.#unblock(lane)));
  }

  /** Protocol 3 finishes a job without releasing its `keepLastIfActive` follower. */
  async releaseFollowers(): Promise<void> {
    await this.#repairPage("schedule", PARKED_AT, (job) => judgeJob(job).some(({ code }) => code === "row-follows"));
  }

  /** Protocol 3 releases or fails a parent without removing it from `awaiting`. */
  async clearReleasedParents(): Promise<void> {
    await this.#repairPage("awaiting", 0, (job) => job.fields.get("state") !== "awaiting_children");
  }

  /** Protocol 3 deletes a job hash without its `jobId`, log and flow keys. */
  async deleteOrphanedKeys(): Promise<void> {
    const scan = ["SCAN", this.#keyCursor, "MATCH", `${escapeGlob(this.#base)}*`, "COUNT", String(KEYS_PER_SCAN)];
    const [cursor, keys = []] = listOf(await this.#engine.command(scan));
    this.#keyCursor = bytesReply(cursor);
    const kinds = listOf(keys).flatMap((key) => keyKind(bytesReply(key).slice(this.#base.length)) ?? []);
    const namesOf = (...types: string[]) => kinds.filter(({ type }) => types.includes(type)).map(({ name }) => name);
    // Protocol 3 applications set plain `de:` keys themselves, and may rely on them after the job has finished.
    const ownNames = namesOf("de:<dedup>").filter((name) => /^%(?:id|de):/.test(name));
    await Promise.all(ownNames.map((name) => this.#repair("dedup", name, "keep")));
    const jobs = await this.#inspector.examineJobs(namesOf("job:<id>:children", "job:<id>:logs"));
    await Promise.all(jobs.filter(hasOrphanedKeys).map(({ id }) => this.#repair("job", id, "destroy")));
  }

  /** Repairs a lane only if its blocking job is back in it: one that is still scheduled must keep blocking. */
  async #unblock(lane: Bytes): Promise<void> {
    if (numberReply(await this.#engine.command(["SISMEMBER", orderedLanesKey(this.#base), lane])) === 0) return;
    const suffix = laneSuffix(lane);
    const [promoted, head] = await Promise.all([
      this.#read("ZRANGEBYSCORE", suffix, 0, 0, "LIMIT", 0, PAGE),
      this.#read("ZRANGE", suffix, 0, PAGE - 1),
    ]);
    const jobs = await this.#inspector.examineJobs([...head.slice(0, 1), ...promoted]);
    const blocker = jobs.find(({ fields, places }) => fields.has("held") && places.has(suffix));
    if (blocker === undefined) return;
    // Protocol 3 promotes at score 0, but a job that has started runs before all others.
    await this.#engine.command(["ZADD", this.#base + suffix, "XX", "-1", blocker.id]);
    // If another worker was faster, one of the next jobs may be blocking the lane by now.
    await this.#repair("lane", lane, "keep", [...new Set([blocker.id, ...head])]);
  }

  async #repairPage(
    set: "schedule" | "awaiting",
    minScore: number,
    isBroken: (job: JobEvidence) => boolean,
  ): Promise<void> {
    const offset = this.#offsets[set];
    const ids = await this.#read("ZRANGEBYSCORE", set, minScore, "+inf", "LIMIT", offset, PAGE);
    const broken = (await this.#inspector.examineJobs(ids)).filter(isBroken);
    // Repaired jobs leave the range, so this skips some members. The next pass finds them.
    this.#offsets[set] = ids.length < PAGE ? 0 : offset + PAGE;
    await Promise.all(broken.map((job) => this.#repair("job", job.id, hasOrphanedKeys(job) ? "destroy" : "keep")));
  }

  async #repair(subject: string, name: Bytes, mode: "keep" | "destroy", more: readonly Bytes[] = []): Promise<void> {
    await this.#engine.act("REPAIR", [pendingKey(this.#base), this.#base], [subject, name, "", mode, ...more]);
  }

  async #read(command: string, suffix: Bytes, ...args: readonly (string | number)[]): Promise<Bytes[]> {
    return listOf(await this.#engine.command([command, this.#base + suffix, ...args.map(String)])).map(bytesReply);
  }
}

/**
 * Whether a deleted job left keys that are safe to delete. Protocol 3 can still read the child results of its own
 * deleted parents, which have no `children` key.
 */
function hasOrphanedKeys({ side }: JobEvidence): boolean {
  return side.includes("children") || (side.length === 1 && side[0] === "logs");
}
