/**
 * Finishes the bookkeeping that protocol 3 clients skip when they move jobs (docs/operate/shared-mode.md).
 *
 * Each round checks one page of lanes, followers, parents and keys. `REPAIR` rechecks every finding atomically, so any
 * number of workers can run this service. It is narrower than the doctor, which also reports states that are normal in
 * protocol 3.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { escapeGlob } from "../../../protocol/escape-glob.ts";
import { PARKED_AT } from "../../../protocol/shared-values.ts";
import { orderedLanesKey } from "../../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply } from "../../command/command-reply.ts";
import { judgeJob } from "../../doctor/check-job.ts";
import { type JobEvidence, laneSuffix } from "../../doctor/evidence.ts";
import { Inspector } from "../../doctor/inspector.ts";
import { keyKind } from "../../doctor/key-kind.ts";
import type { LoopParts } from "../background-service.ts";
import { BackgroundService } from "../background-service.ts";

/** How often a worker checks one page for each kind of repair. */
const ROUND_EVERY_MS = 2000;

/** Lanes or jobs per call. */
const PAGE = 100;

/** The `COUNT` of one `SCAN`. */
const KEYS_PER_SCAN = 1000;

/** Runs the shared-mode repairs of one queue periodically. */
export class SharedModeRepairer extends BackgroundService {
  /** Each step handles one page, and resumes after the last. */
  readonly #steps = new Map([
    ["unblock ordered lanes", () => this.#unblockLanes()],
    ["release followers", () => this.#releaseFollowers()],
    ["clear released parents", () => this.#clearReleasedParents()],
    ["delete orphaned keys", () => this.#deleteOrphanedKeys()],
  ]);
  readonly #inspector = new Inspector(this.worker.engine, this.worker.keys.base, "none");
  /** Busy lanes that the current pass has yet to check. */
  #lanes: Bytes[] = [];
  readonly #offsets = { schedule: 0, awaiting: 0 };
  #keyCursor = "0";

  constructor(worker: LoopParts) {
    super(worker, "repairing shared queue state");
  }

  protected override firstDelayMs(): number {
    return ROUND_EVERY_MS;
  }

  protected override nextDelayMs(): number {
    return ROUND_EVERY_MS;
  }

  protected override async round(): Promise<void> {
    for (const [task, step] of this.#steps) {
      if (!this.isRunning || this.worker.status.state !== "ready") return;
      await step().catch((error: unknown) => this.#failed(task, error));
    }
  }

  /** A step that the ACL forbids is reported once and turned off. */
  #failed(task: string, error: unknown): void {
    if (!isEchoMQError(error, "permission")) {
      this.onError(error);
      return;
    }
    this.#steps.delete(task);
    const advice = "Grant the permission and restart it, or run echomq doctor --repair regularly.";
    this.worker.logger.warn(`Shared mode: this worker is not permitted to ${task}. ${advice}`, { error });
  }

  /** Protocol 3 promotes the retry that blocks an ordered lane, but leaves it counted as active. */
  async #unblockLanes(): Promise<void> {
    // The worker's ACL rules do not grant HSCAN.
    if (this.#lanes.length === 0) this.#lanes = await this.#read("HKEYS", "gactive");
    await Promise.all(this.#lanes.splice(0, PAGE).map((lane) => this.#unblock(lane)));
  }

  /** Protocol 3 finishes a job without releasing its `keepLastIfActive` follower. */
  async #releaseFollowers(): Promise<void> {
    await this.#repairPage("schedule", PARKED_AT, (job) => judgeJob(job).some(({ code }) => code === "row-follows"));
  }

  /** Protocol 3 releases or fails a parent without removing it from `awaiting`. */
  async #clearReleasedParents(): Promise<void> {
    await this.#repairPage("awaiting", 0, (job) => job.fields.get("state") !== "awaiting_children");
  }

  /** Protocol 3 deletes a job hash without its `jobId`, log and flow keys. */
  async #deleteOrphanedKeys(): Promise<void> {
    const { base } = this.worker.keys;
    const scan = ["SCAN", this.#keyCursor, "MATCH", `${escapeGlob(base)}*`, "COUNT", String(KEYS_PER_SCAN)];
    const [cursor, keys = []] = listOf(await this.worker.engine.command(scan));
    this.#keyCursor = bytesReply(cursor);
    const kinds = listOf(keys).flatMap((key) => keyKind(bytesReply(key).slice(base.length)) ?? []);
    const namesOf = (...types: string[]) => kinds.filter(({ type }) => types.includes(type)).map(({ name }) => name);
    // Protocol 3 applications set plain `de:` keys themselves, and may rely on them after the job has finished.
    const ownNames = namesOf("de:<dedup>").filter((name) => /^%(?:id|de):/.test(name));
    await Promise.all(ownNames.map((name) => this.#repair("dedup", name, "keep")));
    const jobs = await this.#inspector.examineJobs(namesOf("job:<id>:children", "job:<id>:logs"));
    await Promise.all(jobs.filter(hasOrphanedKeys).map(({ id }) => this.#repair("job", id, "destroy")));
  }

  /** Repairs a lane only if its blocking job is back in it: one that is still scheduled must keep blocking. */
  async #unblock(lane: Bytes): Promise<void> {
    const { engine, keys } = this.worker;
    if (numberReply(await engine.command(["SISMEMBER", orderedLanesKey(keys.base), lane])) === 0) return;
    const suffix = laneSuffix(lane);
    const [promoted, head] = await Promise.all([
      this.#read("ZRANGEBYSCORE", suffix, 0, 0, "LIMIT", 0, PAGE),
      this.#read("ZRANGE", suffix, 0, PAGE - 1),
    ]);
    const jobs = await this.#inspector.examineJobs([...head.slice(0, 1), ...promoted]);
    const blocker = jobs.find(({ fields, places }) => fields.has("held") && places.has(suffix));
    if (blocker === undefined) return;
    // Protocol 3 promotes at score 0, but a job that has started runs before all others.
    await engine.command(["ZADD", keys.base + suffix, "XX", "-1", blocker.id]);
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
    const { engine, keys } = this.worker;
    await engine.act("REPAIR", [keys.pending, keys.base], [subject, name, "", mode, ...more]);
  }

  async #read(command: string, suffix: Bytes, ...args: readonly (string | number)[]): Promise<Bytes[]> {
    const { engine, keys } = this.worker;
    return listOf(await engine.command([command, keys.base + suffix, ...args.map(String)])).map(bytesReply);
  }
}

/**
 * Whether a deleted job left keys that are safe to delete. Protocol 3 can still read the child results of its own
 * deleted parents, which have no `children` key.
 */
function hasOrphanedKeys({ side }: JobEvidence): boolean {
  return side.includes("children") || (side.length === 1 && side[0] === "logs");
}
