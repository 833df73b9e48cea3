/** Sorts a history by job, run and step. The rules judge its last round, and `n` orders its events. */

import { frozenMs } from "../guarantees/freezes.ts";
import { withoutBlockedRuns } from "./blocked-runs.ts";
import type { Event, History, Outcome, Sighting } from "./history.ts";
import {
  blocksOf,
  type Code,
  inVersion,
  type Message,
  type Node,
  type Program,
  unrolled,
  type Version,
} from "./program.ts";

/** The server's clock counts whole milliseconds. */
export const ROUNDING_MS = 2;

export type Seen<Type extends Event["type"]> = Event & { readonly type: Type; readonly n: number };

type InRun<Type extends Event["type"]> = Omit<Seen<Type>, "run"> & { readonly run: Run };

export interface Run extends Omit<Seen<"run">, "job"> {
  readonly job: Job;
  readonly gots: Got[];
  /** The version of its code, and that on which the job started, once the run has shown itself to be a workflow. */
  readonly declared: number;
  /** Its code does not call `step.version`. */
  readonly isImplied: boolean;
  readonly isDefined: boolean;
  startedOn?: number;
  end?: Seen<"end">;
  suspend?: Seen<"suspend">;
}

/** `isNew` means that the step's previous outcome was another, or that it had none. */
export type Got = InRun<"got"> & { readonly isNew: boolean };

export type Execution = InRun<"begin"> & { finish?: Seen<"finish"> };

export type Call = Seen<"call"> & { reply?: Seen<"reply"> };

export type Sent = Call & { readonly message: Message; readonly takers: { step: Step; got: Got }[] };

/** Where a node stands in the code of its job. */
export interface Place {
  readonly isShielded?: boolean;
  /** In a `catch` or `finally` block. */
  readonly isCleanUp?: boolean;
  /** In a branch that the handler may leave behind. */
  readonly isParallel?: boolean;
  readonly isInPromiseRace?: boolean;
  /** The branches of `step.race` around it. */
  readonly races: readonly { readonly name: string; readonly branch: string }[];
}

/** A node in one generation of one job. */
export interface Step {
  readonly node: Node;
  readonly place: Place;
  readonly job: Job;
  readonly generation: number;
  readonly asks: InRun<"ask">[];
  readonly gots: Got[];
  readonly notes: InRun<"note">[];
  readonly executions: Execution[];
  readonly undos: Execution[];
  readonly children: Job[];
}

export class Job {
  readonly id: string;
  readonly code: Code;
  /** The parent's step that added it. */
  readonly origin: Step | undefined;
  readonly runs: Run[] = [];
  /** This round's cancellations that reached it, or may have. */
  cancels: Call[] = [];
  finished: Seen<"finished"> | undefined;
  /** Its state after the latest round. */
  sighting: Omit<Sighting, "id"> = { state: "unfinished" };
  readonly #steps = new Map<string, Step>();

  constructor(id: string, code: Code, origin?: Step) {
    this.id = id;
    this.code = code;
    this.origin = origin;
  }

  get generation(): number {
    return this.runs.reduce((most, run) => Math.max(most, run.generation), 0);
  }

  get allSteps(): Step[] {
    return [...this.#steps.values()];
  }

  /** The steps since the last restart. */
  get steps(): Step[] {
    const { generation } = this;
    return this.allSteps.filter((step) => step.generation === generation);
  }

  find(name: string, generation: number): Step | undefined {
    return this.#steps.get(`${name} ${generation}`);
  }

  add(node: Node, place: Place, generation: number): Step {
    const lists = { asks: [], gots: [], notes: [], executions: [], undos: [], children: [] };
    const step = { node, place, job: this, generation, ...lists };
    this.#steps.set(`${node.name} ${generation}`, step);
    return step;
  }
}

export class Facts {
  readonly program: Program;
  readonly history: History;
  /** The facts at the end of the previous round. */
  readonly before: Facts | undefined;
  readonly round: Seen<"round">;
  readonly root: Job;
  readonly jobs = new Map<string, Job>();
  readonly calls: Call[] = [];
  readonly messages: Sent[] = [];
  /** Times that are closer than this count as equal. */
  readonly slackMs: number;
  /** Whether this round has exact timing and no fault, so that everything happens when it is due. */
  readonly isSteady: boolean;
  readonly #byType = new Map<string, Event[]>();
  readonly #nodes = new Map<string, { node: Node; place: Place }>();
  readonly #runs = new Map<string, Run>();
  readonly #executions = new Map<string, Execution>();

  constructor(program: Program, history: History, before?: Facts) {
    this.program = program;
    this.history = history;
    this.before = before;
    this.slackMs = program.unitMs / 2;
    const events = withoutBlockedRuns(history.events).map((event, n) => ({ ...event, n }));
    for (const event of events) {
      if (!this.#byType.has(event.type)) this.#byType.set(event.type, []);
      this.#byType.get(event.type)!.push(event);
    }
    this.round = this.all("round").at(-1)!;
    this.root = new Job(this.round.job, unrolled(program.code));
    this.jobs.set(this.root.id, this.root);
    this.#index(this.root.code, { races: [] });
    for (const event of events) this.#note(event);
    for (const job of this.jobs.values()) job.cancels = this.callsOn(job, "cancel").filter(mayHaveMarked);
    const isFault = ({ action }: Seen<"action">) => ["blip", "lose a reply", "stall"].includes(action.do);
    const isAbrupt = this.inRound("exit").some(({ how }) => how !== "closed") || this.inRound("lease lost").length > 0;
    const hasFrozen = this.inRound("freeze").length > 0;
    this.isSteady = history.hasExactTiming && !hasFrozen && !isAbrupt && !this.inRound("action").some(isFault);
  }

  all<Type extends Event["type"]>(type: Type): Seen<Type>[] {
    return (this.#byType.get(type) ?? []) as Seen<Type>[];
  }

  inRound<Type extends Event["type"]>(type: Type): Seen<Type>[] {
    return this.recent(this.all(type));
  }

  /** Those of this round. */
  recent<Item extends { readonly n: number }>(items: readonly Item[]): Item[] {
    return items.filter(({ n }) => n > this.round.n);
  }

  get hasFailedOver(): boolean {
    return this.all("action").some(({ action }) => action.do === "fail over");
  }

  /** The steps of every job and generation. */
  get steps(): Step[] {
    return [...this.jobs.values()].flatMap((job) => job.allSteps);
  }

  callsOn(job: Job, method: Call["method"]): Call[] {
    return this.recent(this.calls).filter((call) => call.job === job.id && call.method === method);
  }

  /** Whether a user has cancelled the workflow, alive or dead, and no single retry has overridden that since. */
  hasCancelMark(): boolean {
    const { root, round, before } = this;
    if ([...this.callsOn(root, "cancel"), ...this.callsOn(root, "force")].some(({ isDeadline }) => !isDeadline))
      return true;
    if (before === undefined) return false;
    const isPlain = round.retry!.by === "retry" || round.retry!.by === "fromStep";
    const overrides = round.fromStep !== undefined || (isPlain && before.root.sighting.cleanUp !== "failed");
    const { reply, isRepeated } = this.callsOn(root, "retry")[0]!.reply!;
    return !(overrides && (reply === "ok" || isRepeated)) && before.hasCancelMark();
  }

  /** Whether the two versions of a job's own code differ, and the second does not check on which the job started. */
  hasUnguardedEdits({ code }: Pick<Job, "code">): boolean {
    const isEdited = (node: Node): boolean =>
      node.version !== undefined ||
      (node.kind !== "call" && node.kind !== "children" && blocksOf(node).flat().some(isEdited));
    return this.program.versioning?.isGuarded !== true && code.some(isEdited);
  }

  /** The nodes of a block that a version of the code has for a job. The repair has those that its guards last took. */
  nodesIn(code: Code, job: Job, version: Version): Code {
    if (version !== 3) return inVersion(code, version);
    const runs = new Set(job.runs.map(({ run }) => run));
    const guards = this.all("guard").filter(({ run }) => runs.has(run));
    return code.filter((node) => guards.findLast(({ step }) => step === node.name)?.isTaken ?? node.version !== 1);
  }

  /** Whether both versions of such code have run the job. */
  hasChangedUnder(job: Job): boolean {
    return this.hasUnguardedEdits(job) && job.runs.some(({ version }) => version !== job.runs[0]!.version);
  }

  /** Whether a cancelled job has cleaned up with code that does not match it. */
  diedUnmatched(job: Job): boolean {
    const { deathReason, lastError = "" } = job.sighting;
    return deathReason === "cancelled" && lastError.includes("did not reach") && this.hasChangedUnder(job);
  }

  /** Whether the run's process has had time by `at` to hear of a call. While it is frozen, it hears nothing. */
  couldKnow({ worker }: Run, { reply }: Call, at: number): boolean {
    return at - frozenMs(this.all("freeze"), { process: worker, from: reply!.at, to: at }) > reply!.at + this.slackMs;
  }

  isForced(job: Job): boolean {
    return this.callsOn(job, "force").some(({ reply }) => reply?.reply !== "gone" || reply.isRepeated);
  }

  /** Whether what the run did after this event may never have reached the server. */
  isLost(run: Run, after: { readonly n: number } = run): boolean {
    const isLater = (event: { worker: string; n: number }) => event.worker === run.worker && event.n > after.n;
    if (this.all("exit").some((exit) => isLater(exit) && exit.how !== "closed")) return true;
    return this.all("lease lost").some(
      (loss) => loss.worker === run.worker && loss.job === run.job.id && loss.n > run.n,
    );
  }

  /**
   * When this round's retry reopened a caught failure of a job: each is the end of a run that replayed a step's old
   * failure and threw, after which that step ran again.
   */
  reopenings(job: Job): number[] {
    return job.steps.flatMap(({ node, asks, gots, executions, children }) => {
      const [first] = this.recent(gots);
      if (first === undefined || first.isNew || errorIn(first) !== "step_failed" || "branches" in node) return [];
      const work = [...gots.filter(({ isNew }) => isNew), ...executions, ...children.flatMap(({ runs }) => runs)];
      // A parallel failure can end the handler before the reopened step runs.
      const unanswered = asks.filter(({ run }) => run.end !== undefined && !gots.some((got) => got.run === run));
      // A call whose child has completed without a result fails again at once.
      const isInstant = node.kind === "call" && node.returns === "bigint";
      const repeats = isInstant ? asks.filter(({ run }) => run !== first.run && errorIn(first.run.end)) : [];
      const againAt = Math.min(
        ...[...work, ...unanswered, ...repeats].filter(({ n }) => n > first.n).map(({ n }) => n),
      );
      const { end } = gots.findLast(({ n }) => n < againAt)!.run;
      return Number.isFinite(againAt) && end !== undefined && !isValue(end) ? [end.n] : [];
    });
  }

  /** Whether a caught failure of a job was reopened between two events. */
  hasReopened(job: Job, from: number, to: number): boolean {
    return this.reopenings(job).some((n) => n > from && n < to);
  }

  /** Whether an error says that a value has stalled the codec twice, which fails its step, and that can be so. */
  isCodecStall(error: string | undefined): boolean {
    const stalls = this.all("action").filter(({ action }) => action.do === "blip" && action.in.startsWith("stalled"));
    return stalls.length >= 2 && error?.includes("The codec did not reply") === true;
  }

  /**
   * Whether a parent may have retried a child that had died again: a bulk retry has reached both, or the parent crashed
   * before it had recorded its retry.
   */
  mayBeRetriedTwice({ origin }: Job): boolean {
    if (origin === undefined || this.round.retry === undefined) return false;
    if (this.mayBeRetriedTwice(origin.job)) return true;
    const isBulk = this.round.retry.by === "retry all" || this.round.retry.by === "retryJobs";
    return (
      (isBulk && this.program.hasOneQueue === true) || this.recent(origin.job.runs).some((run) => this.isLost(run))
    );
  }

  /** Whether crashes and lost leases can have used up a job's allowance in this round. */
  mayHaveCrashed(times: number): boolean {
    const crashes = this.inRound("exit").filter(({ how }) => how !== "closed").length;
    return !this.history.hasExactTiming || crashes + this.inRound("lease lost").length >= times;
  }

  #index(code: Code, place: Place): void {
    for (const node of code) {
      this.#nodes.set(node.name, { node, place });
      for (const [at, block] of blocksOf(node).entries()) this.#index(block, placeIn(node, at, place));
    }
  }

  #note(event: Event & { n: number }): void {
    switch (event.type) {
      case "run": {
        const job = this.jobs.get(event.job) ?? this.#addChild(event);
        const { declares, isGuarded, isDefined = false } = this.program.versioning ?? {};
        // Guarded code follows the job's version.
        const { version } = (isGuarded && job.runs.at(-1)) || event;
        const stated = declares?.[event.version - 1] ?? 0;
        const isImplied = stated === 0 || (isDefined && stated === 1);
        // Such code is never told a version, and treats every job as version 1.
        const run = {
          ...event,
          job,
          gots: [],
          declared: stated || 1,
          isImplied,
          isDefined,
          version: isImplied ? event.version : version,
        };
        if (isImplied && isDefined) Object.assign(run, { startedOn: 1 });
        job.runs.push(run);
        this.#runs.set(event.run, run);
        return;
      }
      case "version":
        return void Object.assign(this.#runs.get(event.run)!, { startedOn: event.startedOn, version: event.follows });
      case "ask":
      case "note":
      case "got":
      case "begin":
        return this.#noteInStep(event);
      case "end":
      case "suspend":
        return void Object.assign(this.#runs.get(event.run)!, { [event.type]: event });
      case "finish":
        this.#executions.get(event.execution)!.finish = event;
        return;
      case "finished":
        return void Object.assign(this.jobs.get(event.job) ?? {}, { finished: event });
      case "call": {
        const call = { ...event, takers: [] };
        this.calls.push(call);
        if (call.message !== undefined) this.messages.push(call as Sent);
        return;
      }
      case "reply":
        this.calls.find(({ call }) => call === event.call)!.reply = event;
        return;
      case "rest":
        for (const sighting of event.jobs) Object.assign(this.jobs.get(sighting.id) ?? {}, { sighting });
        return;
      default:
    }
  }

  #noteInStep(event: Seen<"ask" | "note" | "got" | "begin">): void {
    const run = this.#runs.get(event.run)!;
    const step = this.#stepOf(run.job, event.step, run.generation);
    // A job by name becomes a workflow with its first step.
    if (event.type === "ask" && run.isImplied && beginsWorkflow(step.node)) run.startedOn = 1;
    if (event.type === "ask") step.asks.push({ ...event, run });
    else if (event.type === "note") step.notes.push({ ...event, run });
    else if (event.type === "begin") {
      const execution = { ...event, run };
      this.#executions.set(event.execution, execution);
      (event.undoes === undefined ? step.executions : step.undos).push(execution);
    } else if (!this.#isLeftBehind(run, event)) {
      const last = step.gots.at(-1);
      const got = { ...event, run, isNew: last === undefined || gist(step, last) !== gist(step, event) };
      step.gots.push(got);
      run.gots.push(got);
      if (got.isNew && step.node.kind === "wait") this.#messageIn(got, step)?.takers.push({ step, got });
    }
  }

  #roundOf(event: { readonly n: number }): Seen<"round"> {
    return this.all("round").findLast(({ n }) => n < event.n)!;
  }

  /** A job that dies of an error cancels the steps that its handler has left behind. */
  #isLeftBehind({ job }: Run, got: Seen<"got">): boolean {
    const since = this.#roundOf(got).n;
    const hasFailed = job.runs.some(
      ({ end }) => end !== undefined && end.n > since && !isValue(end) && errorIn(end) !== "cancelled",
    );
    const { end } = job.runs.at(-1)!;
    return errorIn(got) === "cancelled" && hasFailed && end !== undefined && errorIn(end) !== "cancelled";
  }

  /** Messages without readable data look alike, so the oldest is assumed. */
  #messageIn({ outcome }: Got, { node }: Step): Sent | undefined {
    const oldest = (names: readonly unknown[], data: Message["data"]) =>
      this.messages.find(
        ({ message, takers }) => takers.length === 0 && message.data === data && names.includes(message.name),
      );
    if ("error" in outcome)
      return outcome.error === "cancelled" ? undefined : oldest("for" in node ? node.for : [], "unreadable");
    const { name, data } = (outcome.value ?? {}) as { name?: string; data?: unknown };
    return data == null ? oldest([name], "nothing") : this.messages.find(({ call }) => call === data);
  }

  #stepOf(job: Job, name: string, generation: number): Step {
    const { node, place } = this.#nodes.get(name)!;
    return job.find(name, generation) ?? job.add(node, place, generation);
  }

  #addChild({ job: id, origin }: Seen<"run">): Job {
    const step = this.#stepOf(this.jobs.get(origin!.job)!, origin!.step, origin!.generation);
    const job = new Job(id, blocksOf(step.node)[0]!, step);
    step.children.push(job);
    this.jobs.set(id, job);
    return job;
  }
}

function placeIn({ kind, name }: Node, block: number, place: Place): Place {
  switch (kind) {
    case "call":
    case "children":
      return { races: [] };
    case "shield":
      return { ...place, isShielded: true };
    case "try":
      return block === 0 ? place : { ...place, isCleanUp: true };
    case "step.race":
      return { ...place, races: [...place.races, { name, branch: `b${block}` }] };
    case "Promise.race":
      return { ...place, isParallel: true, isInPromiseRace: true };
    default:
      return { ...place, isParallel: true };
  }
}

/** What a replay must repeat. The values of a group change when a deploy adds a step to it. */
function gist({ node }: Step, { outcome }: { readonly outcome: Outcome }): string {
  if ("error" in outcome || !("branches" in node || node.kind === "shield")) return JSON.stringify(outcome);
  return winnerIn({ outcome }) ?? "done";
}

function mayHaveMarked({ reply }: Call): boolean {
  return reply === undefined || reply.reply === "marked" || reply.isRepeated;
}

function beginsWorkflow(node: Node): boolean {
  return isLeaf(node) || node.kind === "rollback" || node.kind === "restart";
}

/** Whether the job was a workflow before this event. One that only adds children is an ordinary job. */
export function hadSteps(job: Job, event: { readonly n: number } | undefined): boolean {
  const { runs, generation } = job;
  const isDeclared = (run: Run) => run.startedOn !== undefined && (!run.isImplied || run.isDefined);
  if (runs.some((run) => run.generation === generation && isDeclared(run))) return true;
  const isOrdinary = job.steps.some(({ node }) => node.kind === "children");
  const limit = isOrdinary ? (event?.n ?? 0) : Number.POSITIVE_INFINITY;
  return job.allSteps.some(({ node, asks }) => isLeaf(node) && asks[0]!.n < limit);
}

/** Whether the job reports a step that it did call outside a shield, and that threw the cancellation. */
export function hasRefusedStep({ steps, sighting: { lastError = "" } }: Job): boolean {
  const named = /Steps? (.*?) did not run after the cancellation/.exec(lastError)?.[1] ?? "";
  return steps.some(({ node, place, asks, executions }) => {
    const label = node.kind === "children" ? `${node.name}-0` : node.kind === "restart" ? "restart" : node.name;
    const isLate = ({ run, n }: Step["asks"][number]) =>
      !executions.some((execution) => execution.run === run) &&
      run.gots.some((got) => errorIn(got) === "cancelled" && (got.n < n || got.step === node.name));
    return named.includes(`"${label}"`) && (!place.isShielded || place.isParallel) && asks.some(isLate);
  });
}

/** Whether a cancelled job's own code may have failed to clean up. */
export function hasFailedByHand(facts: Facts, job: Job): boolean {
  const { steps, sighting, runs } = job;
  if (hasRefusedStep(job) || facts.diedUnmatched(job)) return true;
  const last = runs.at(-1);
  const hasHeard = steps.some(
    ({ gots, place }) =>
      place.races.length === 0 && gots.some((got) => got.run === last && errorIn(got) === "cancelled"),
  );
  const isCutShort = errorIn(last?.end) === (hasHeard ? "own" : "blip");
  return (
    sighting.deathReason === "cancelled" &&
    (isCutShort || steps.some(({ gots }) => (errorIn(gots.at(-1)) ?? "cancelled") !== "cancelled"))
  );
}

export function isValue(event: { readonly outcome: Outcome } | undefined): boolean {
  return event !== undefined && "value" in event.outcome;
}

export function errorIn(event: { readonly outcome: Outcome } | undefined): string | undefined {
  return event !== undefined && "error" in event.outcome ? event.outcome.error : undefined;
}

export function isPastDeadline(got: Got | undefined): boolean {
  return got !== undefined && "error" in got.outcome && got.outcome.cause?.split(" ")[1] === "step_deadline";
}

export function winnerIn(event: { readonly outcome: Outcome } | undefined): string | undefined {
  return event !== undefined && "value" in event.outcome
    ? (event.outcome.value as { winner?: string } | null)?.winner
    : undefined;
}

/** The event with which a `step.race` around the step ended without it. */
export function defeatOf({ job, generation, place }: Step): Got | undefined {
  const defeats = place.races.flatMap(({ name, branch }) => {
    const got = job.find(name, generation)?.gots.findLast(({ isNew }) => isNew);
    return got !== undefined && isValue(got) && winnerIn(got) !== branch ? [got] : [];
  });
  return defeats.toSorted((one, other) => one.n - other.n)[0];
}

/**
 * Whether a retry since then may have discarded the step: it was undone, or followed `fromStep`, an undone step or a
 * failure.
 */
export function wasDiscarded(facts: Facts, step: Step, startedAt: number): boolean {
  const { before, round } = facts;
  if (before === undefined || round.n < startedAt) return false;
  const isEarlier = (other: Step) => other.node.name === step.node.name || other.gots.some(({ n }) => n < startedAt);
  const isDiscarded = before.jobs.get(step.job.id)?.steps.some((other) => {
    if (other.node.name === round.fromStep || other.undos.length > 0) return isEarlier(other);
    return other.gots.some((got) => got.n < startedAt && !isValue(got) && other.node.name !== step.node.name);
  });
  return isDiscarded === true || wasDiscarded(before, step, startedAt);
}

/** Whether a node has one entry in the journal, with its outcome. */
export function isLeaf({ kind }: Node): boolean {
  return ["run", "call", "sleep", "wait"].includes(kind);
}

/** Whether the job has a version, which makes it a workflow. */
export function isNumbered({ runs, generation }: Job): boolean {
  return runs.some((run) => run.generation === generation && (run.startedOn ?? 0) > 0);
}
