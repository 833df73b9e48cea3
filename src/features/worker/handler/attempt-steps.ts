/**
 * The worker's side of an attempt's steps: fenced writes, the codec and child jobs.
 */

import { isUncertain } from "../../../core/engine/connection-errors.ts";
import type { Engine } from "../../../core/engine/engine.ts";
import type { Logger } from "../../../core/engine/ports.ts";
import { isSharedMode } from "../../../core/engine/shared-mode.ts";
import { BACKOFF_MS_DEFAULT } from "../../../core/support/defaults.ts";
import { isServerFull } from "../../../core/support/server-trouble.ts";
import { within } from "../../../core/support/with-deadline.ts";
import { type Bytes, bytesOf, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { PARKED_AT } from "../../../protocol/score.ts";
import { jobPartKey, unsuccessfulKey } from "../../../transition/store/keys.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { DEAD_KEEP_DEFAULT, RetentionPolicy } from "../../command/retention-policy.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { markIfHolding } from "../../flow/awaited-jobs.ts";
import { CancelledTree } from "../../flow/cancelled-tree.ts";
import { CHILD_STATES } from "../../flow/child-pages.ts";
import type { ChildAdder } from "../../flow/flow-child-adder.ts";
import { type Child, placeOf } from "../../flow/flow-children.ts";
import { type Flows, type KnownChild, POLICY_WORDS } from "../../flow/flow-commands.ts";
import { flushSignals } from "../../flow/flow-delivery.ts";
import type { FlowJob } from "../../flow/flow-literal.ts";
import { readEach, readFields } from "../../flow/job-place.ts";
import { isOwnChild } from "../../flow/own-child.ts";
import { retryDeadChildren } from "../../flow/retry-children.ts";
import { failMissing } from "../../flow/stranded-children.ts";
import type { Mismatch } from "../../job/blocked-state.ts";
import { cleanUpOf } from "../../job/clean-up-state.ts";
import { assertValidUpdate } from "../../job/job-schema.ts";
import type { JobOverrides } from "../../job/stored-options.ts";
import { warnOfDistantStep } from "../../job/timestamp-warning.ts";
import { withCodecRetries } from "../../payload/codec-retries.ts";
import type { PayloadCodec } from "../../payload/payload-codec.ts";
import type { CheckedSchemas } from "../../payload/schema.ts";
import type { Journal } from "../../steps/journal/journal.ts";
import {
  type Change,
  counterOf,
  entryChange,
  hasUsedSteps,
  parseJournal,
  type StepChild,
  type StepEntry,
  stepChildKey,
} from "../../steps/journal/journal.ts";
import type { JournalCache } from "../../steps/journal/journal-cache.ts";
import { JournalIndex } from "../../steps/journal/journal-index.ts";
import { readJournal } from "../../steps/journal/journal-reader.ts";
import { JournalWriter } from "../../steps/journal/journal-writer.ts";
import { MailboxReader } from "../../steps/journal/mailbox-reader.ts";
import { CALLS_NOTE, OpenCalls } from "../../steps/journal/open-calls.ts";
import { RunningNote } from "../../steps/journal/running-note.ts";
import {
  type PollRequest,
  readOwnChildren,
  type Signals,
  type Status,
  StepCommands,
  type StoredJournal,
  type Suspension,
  storedJournalOf,
} from "../../steps/journal/step-commands.ts";
import { BASE_EPOCH } from "../../steps/journal/step-epochs.ts";
import { cancelChild, continueCancel } from "../../steps/operator/cancel-workflow.ts";
import { applyOperatorChanges } from "../../steps/operator/operator-changes.ts";
import { removeSuperseded, supersededChildren } from "../../steps/operator/superseded-children.ts";
import { cancelledError } from "../../steps/step-errors.ts";
import type { Death, OpenedJournal, StepHost } from "../../steps/step-host.ts";
import { blockedMarks } from "../../steps/versions/blocking.ts";
import { STARTED_ON } from "../../steps/versions/workflow-version.ts";
import type { Attempt } from "../attempt.ts";
import { inSharedTick } from "../claim/shared-tick.ts";
import type { LineKeeper } from "../line-keeper.ts";
import type { WorkerSettings } from "../worker-options.ts";
import { leaseLost } from "./child-reader.ts";
import type { EmptiedResults } from "./emptied-results.ts";
import { expectChildren } from "./expect-children.ts";
import type { HandlerCalls } from "./handler-calls.ts";
import { BACKOFF_RESULT_MS_MAX, type HandlerRunner } from "./handler-runner.ts";
import { retryDelayMs } from "./settlement.ts";
import type { WorkflowWarnings } from "./workflow-warnings.ts";

/** A journal that came with the claim is read again after this long, because it also tells the server's time. */
const JOURNAL_AGE_MS_MAX = 50;

/** The server gives a clean-up as many further attempts as its job had, but at least this many. */
const CLEAN_UP_ATTEMPTS_MIN = 3;

/** The most children that one run adds to a full server. The server also limits a job's unfinished ones. */
const CALLS_AT_MAXMEMORY = 10;

/** Dependencies of {@link AttemptSteps}. */
export interface StepsSource {
  readonly engine: Engine;
  readonly queue: string;
  /** The worker's ID. */
  readonly worker: Bytes;
  readonly settings: WorkerSettings;
  readonly schemas: CheckedSchemas | undefined;
  readonly calls: HandlerCalls;
  readonly flows: Flows;
  readonly adder: ChildAdder;
  /** The codec of a child's queue. */
  readonly codecOf: (queue: string) => PayloadCodec;
  readonly runner: Pick<HandlerRunner, "cancel" | "park" | "extendTimeout" | "declined">;
  readonly emptied: EmptiedResults;
  readonly lines: Pick<LineKeeper, "join" | "declineOffer">;
  readonly journals: JournalCache;
  readonly warnings: WorkflowWarnings;
  /** Called when a handler starts to use steps. */
  readonly onOpen: () => void;
  /** Called when a versioned job starts or resumes. */
  readonly onVersion: () => void;
}

/** Implements {@link StepHost} for one attempt. */
export class AttemptSteps implements StepHost {
  readonly resume: StepHost["resume"];
  readonly #source: StepsSource;
  readonly #attempt: Attempt;
  readonly #overrides: JobOverrides;
  readonly #commands: StepCommands;
  readonly #mailbox: MailboxReader;
  readonly #openCalls: OpenCalls;
  readonly #writer = new JournalWriter(
    (changes) => this.#write(changes),
    (flush) => gatherWrites(this.#source.engine, flush),
  );
  readonly #crashChanges = new Map<Bytes, Bytes>();
  /** The steps whose dead child this run has retried. Their add is repeated after a codec error. */
  readonly #retriedCalls = new Set<string>();
  #journal: Journal = parseJournal(new Map());
  #index = this.#indexOf(this.#journal);
  #writeCount = 0;
  #childCount = 0;
  #refusedCalls = 0;
  /** A journal that was read in pages lacks the times at which children ended. */
  #lacksChildTimes = false;
  #awaitsOwnChildren = false;

  constructor(source: StepsSource, attempt: Attempt, overrides: JobOverrides) {
    this.#source = source;
    this.#attempt = attempt;
    this.#overrides = overrides;
    this.#commands = new StepCommands(source.engine, { id: attempt.id, queueName: source.queue });
    this.#mailbox = new MailboxReader(this.#commands);
    this.#openCalls = new OpenCalls(this.#commands);
    this.resume = resumerOf(this.#commands, attempt.claimed, source.settings.logger);
  }

  async open(): Promise<OpenedJournal> {
    const { engine, settings } = this.#source;
    const attempt = this.#attempt;
    if (attempt.stopReason !== undefined) throw attempt.stopReason;
    // Protocol 3 clients would delete a job without its journal, and retry one that was cancelled.
    if (isSharedMode(engine)) throw new EchoMQError("shared_mode", "Steps are not available in shared mode");
    const { attempts = settings.attempts } = this.#overrides;
    const isFirstRun = attempt.claimed.token === 1;
    const { journal, now, cancel } = isFirstRun
      ? { journal: this.#journal, now: undefined, cancel: undefined }
      : await this.#readJournal();
    this.#journal = journal;
    this.#mailbox.mayHaveInherited = isFirstRun && this.#overrides.hasMailbox === true;
    if (journal.fields.has(STARTED_ON)) this.#source.onVersion();
    attempt.isDying = journal.fields.has("dying");
    return {
      journal,
      now,
      cancel,
      attempts,
      timeoutMs: attempt.timeoutMs,
      stopGraceMs: settings.stopGraceMs,
      isLastAttempt:
        attempt.failureNumber >= attempts + (attempt.isDying ? Math.max(attempts, CLEAN_UP_ATTEMPTS_MIN) : 0),
      hasCrashed: attempt.claimed.stalled > 0,
    };
  }

  noteUse(): void {
    this.#attempt.usesSteps = true;
    this.#source.onOpen();
  }

  async die({ text, cleanUp }: Death): Promise<void> {
    if (cleanUp !== undefined) await this.save([["clean_up", cleanUp]]);
    const { keepCompleted, keepDead } = this.#source.settings;
    // A job whose clean-up has failed is the only record of what is left to undo.
    if (cleanUp === "failed" && (this.#overrides.keepDead ?? keepDead).count === 0) {
      const resultMs = this.#overrides.keepResultMs;
      this.#attempt.retention = new RetentionPolicy({ completed: keepCompleted, dead: DEAD_KEEP_DEFAULT, resultMs });
    }
    this.#attempt.deathText = text;
  }

  async hasFailedCleanUp(child: StepChild): Promise<boolean> {
    const { engine, calls } = this.#source;
    return await calls.retrying(this.#attempt, async () => {
      const family = await this.#cancelledTree().readFamily(placeOf(openChild(child)));
      const [own, ...below] = await readEach(family, async (job) => {
        const [state, field] = await readFields(engine, job, "state", "clean_up");
        return cleanUpOf(state, field);
      });
      return below.includes("failed") || (own === "failed" && (await isOwnChild(engine, child)));
    });
  }

  save(changes: readonly Change[]): Promise<void> {
    if (changes.some(([field]) => field === STARTED_ON)) this.#source.onVersion();
    this.#openCalls.noteChanges(changes);
    // If the note cannot be stored, neither can the changes behind it.
    for (const note of this.#mailbox.changes.splice(0)) this.#writer.save([note]).catch(() => {});
    const saving = this.#writer.save(this.#index.withHeaders(changes));
    const missing = this.#index.takeMissingHeaders();
    return missing.length === 0 ? saving : Promise.all([saving, this.#writer.save(missing)]).then(() => {});
  }

  saveOnCrash(field: Bytes, value: Bytes | undefined): void {
    const changes = this.#crashChanges;
    if (value === undefined) changes.delete(field);
    else changes.set(field, value);
    this.#attempt.saveCrash = changes.size === 0 ? undefined : () => this.save([...changes]);
  }

  async chargeRetry(): Promise<number> {
    const attempt = this.#attempt;
    const ms = await this.#source.calls.retrying(attempt, () => this.#commands.chargeRetry(attempt.claimed.token));
    if (ms < 0) throw leaseLost();
    return ms;
  }

  poll(request: PollRequest): Promise<Signals> {
    this.#awaitsOwnChildren = request.wantsOwnChildren;
    const polling = this.#readSignals(this.#lacksChildTimes ? { ...request, wantsTimes: true } : request);
    if (request.stopping.length === 0) return polling;
    // After the outcomes, because a child can add children until it ends.
    return polling.then(async (signals) => {
      const names = await readEach(request.stopping, async ({ name, child }) =>
        (await this.#source.calls.retrying(this.#attempt, () => this.#continueCancel(child))) ? [name] : [],
      );
      return { ...signals, stillStopping: names.flat() };
    });
  }

  async #readSignals(request: PollRequest): Promise<Signals> {
    if (!this.#openCalls.isWide) return await this.#call(() => this.#mailbox.poll(request));
    const snapshot = await this.#call(() => this.#mailbox.poll({ ...request, childIds: [] }));
    return await this.#call(() => this.#openCalls.addOutcomes(snapshot, request));
  }

  /**
   * Leaves the next run a note of the open calls. There is none if a child has gone without an outcome, as
   * after a failover. That run then checks every child, and adds the missing ones again. `areMarked` says that the
   * children can already pass the holder of an ordered lane.
   */
  async #noteOpenCalls(): Promise<{ isIntact: boolean; areMarked: boolean }> {
    const { engine, calls } = this.#source;
    const states = await readEach(this.#openCalls.sample(this.#attempt.claimed.token), (child) =>
      calls.retrying(this.#attempt, () => readFields(engine, placeOf(openChild(child)), "state", "awaited_by")),
    );
    const isIntact = states.every(([state]) => state !== undefined && state !== "completed" && state !== "dead");
    if (!isIntact) await this.save([[CALLS_NOTE, ""]]);
    else if (this.#openCalls.isWide) await this.save([this.#openCalls.note(this.#writeCount + 1)]);
    const hasNewChildren = this.#awaitsOwnChildren || !this.#openCalls.isAllNoted;
    return { isIntact, areMarked: !hasNewChildren && states.every(([, mark]) => mark !== undefined) };
  }

  async suspend(suspension: Suspension): Promise<boolean> {
    const { engine, queue: queueName } = this.#source;
    const { id, claimed } = this.#attempt;
    if (suspension.dueAt < PARKED_AT)
      warnOfDistantStep(id, suspension.dueAt - engine.ports.clock.now(), this.#source.settings.logger);
    const { isIntact = true, areMarked = true } = suspension.hasChildren ? await this.#noteOpenCalls() : {};
    const waits = isIntact ? suspension : { ...suspension, dueAt: 0, otherDueAt: 0 };
    return await this.#release(async () => {
      const reply = await this.#commands.suspend(claimed.token, waits);
      // The server may have given the job the messages that waited behind it.
      if (reply === false) this.#mailbox.mayHaveInherited = this.#overrides.hasMailbox === true;
      // Before the run ends, because a worker that is closing does not wait for what follows.
      const { permits, otherDueAt } = waits;
      if (reply === true) for (const permit of permits) this.#source.lines.join(this.#attempt, permit, otherDueAt);
      if (reply === true && !areMarked) await markIfHolding(engine, { id, queueName }).catch(() => {});
      return reply;
    });
  }

  async block(mismatch: Mismatch, isCancelled: boolean): Promise<boolean> {
    this.#source.runner.declined.noteBlocked(this.#attempt.id, mismatch);
    const journal = this.#journal;
    const seen = counterOf(journal, "sent");
    const { now, version } = await this.poll({
      seen,
      childIds: [],
      wantsTimes: false,
      wantsOwnChildren: false,
      stopping: [],
    });
    const { changes, retryAt } = blockedMarks(journal, mismatch, now);
    await this.save(isCancelled ? [...changes, ["cancel_seen", "1"]] : changes);
    this.#source.warnings.blocked(this.#attempt.claimed, mismatch);
    await this.#source.lines.declineOffer(this.#attempt);
    const hasChildren = [...journal.entries.values()].some(
      ({ state, kind }) => state === "waiting" && (kind === "call" || kind === "children"),
    );
    return await this.suspend({ version, dueAt: retryAt, otherDueAt: retryAt, hasChildren, messages: [], permits: [] });
  }

  warn(topic: string, problem: string): void {
    this.#source.warnings.once(this.#attempt.claimed, topic, problem);
  }

  async restart(data: unknown): Promise<boolean> {
    const { codec, resultBytesMax } = this.#source.settings;
    const { id, claimed } = this.#attempt;
    const encode = () => codec.encode(data, resultBytesMax);
    const payload = data === undefined ? undefined : await withCodecRetries(this.#source.engine.ports.clock, encode);
    if (data !== undefined) await assertValidUpdate(this.#source, id, data);
    return await this.#release(() => this.#commands.restart(claimed.token, payload));
  }

  noteEmptied(step: string, className: string): void {
    this.#source.emptied.report({ id: this.#attempt.id, step, className });
  }

  async encode(value: unknown): Promise<Bytes> {
    const { codec, resultBytesMax } = this.#source.settings;
    return await codec.encodeResult(value, resultBytesMax);
  }

  async decode(bytes: Bytes, queue: string | undefined): Promise<unknown> {
    const { codec, resultBytesMax } = this.#source.settings;
    return await (queue === undefined ? codec : this.#source.codecOf(queue)).decodeResult(bytes, resultBytesMax);
  }

  async backoffMs(failureNumber: number, error: unknown): Promise<number> {
    const { engine, settings } = this.#source;
    const { id, job } = this.#attempt;
    const delay = retryDelayMs({ failureNumber, job }, error, {
      overrides: this.#overrides,
      settings,
      random: () => engine.ports.random(),
      onBadDelay: (fault) => settings.logger.error(`job ${id}: its backoff function failed`, { error: fault }),
    });
    if (typeof delay === "number") return delay;
    return (await within(engine.ports.clock, delay, BACKOFF_RESULT_MS_MAX)) ? await delay : BACKOFF_MS_DEFAULT;
  }

  /** The entry names the child, so adding one never reads the job's other children. */
  async addChild(name: string, entry: StepEntry, job: FlowJob): Promise<StepChild> {
    const { adder, calls, engine, queue } = this.#source;
    const { id, claimed } = this.#attempt;
    let { child } = entry;
    // Only a repeated add finds a missing descendant.
    if (child !== undefined && this.#openCalls.isNoted(child) && job.children === undefined) return child;
    if (child !== undefined && entry.failures !== undefined && !this.#retriedCalls.has(name)) {
      const dead = child;
      await calls.retrying(this.#attempt, () => this.#expectAgain(dead));
      // Repeated on its own after a lost reply, which would otherwise erase the child's next failure too.
      await calls.retrying(this.#attempt, () => retryDeadChildren(engine, { id, queueName: queue }, [openChild(dead)]));
      this.#retriedCalls.add(name);
      await this.save([entryChange(name, { ...entry, failures: undefined })]);
    }
    const key = child?.key ?? stepChildKey(claimed.token, ++this.#childCount);
    const note = async (link: KnownChild, substituteId: string | undefined): Promise<void> => {
      if (link.id === child?.id && substituteId === child.substituteId) return;
      const next = { id: link.id, queueName: textOf(link.queue) || queue, key, substituteId };
      this.#openCalls.set(next, "unsure");
      await this.save([entryChange(name, { ...entry, failures: undefined, child: next })]);
      child = next;
    };
    // The entry names a child before the parent does, but a substitute only afterwards, because a replay trusts it.
    const expect = async (links: readonly KnownChild[]): Promise<void> => {
      for (const link of links) await note(link, undefined);
      await expectChildren(this.#source, this.#attempt, links);
      for (const link of links) await note(link, link.substituteId);
    };
    const store = (ignoresMaxmemory: boolean) => {
      const known = new Map(child === undefined ? [] : [[key, openChild(child)]]);
      return adder.add({ id, queue, lane: claimed.lane, children: { [key]: job }, known, expect, ignoresMaxmemory });
    };
    const add = () =>
      store(false).catch((error: unknown) => {
        if (!isServerFull(error) || ++this.#refusedCalls > CALLS_AT_MAXMEMORY) throw error;
        return store(true);
      });
    await calls.retrying(this.#attempt, add, isServerFull);
    if (child === undefined) throw new EchoMQError("internal", "A child was added without being recorded");
    this.#openCalls.set(child, "stored");
    return child;
  }

  /**
   * Waits for a failed call's child again, which an operator may already have retried. A second child could run
   * beside the first. Registering it anew counts it as unfinished, unless it has completed meanwhile.
   */
  async #expectAgain(child: StepChild): Promise<void> {
    const { engine, queue } = this.#source;
    const { id } = this.#attempt;
    const row = new QueueKeys(queue).row(id);
    // Its old failure must not arrive after it has been erased.
    await flushSignals(engine, child.queueName);
    if ((await engine.command(["HEXISTS", unsuccessfulKey(row), child.id])) === 1) {
      for (const side of ["children", "unsuccessful"]) await engine.command(["HDEL", jobPartKey(row, side), child.id]);
    }
    const childQueue = child.queueName === queue ? "" : bytesOf(child.queueName);
    const { key, substituteId } = child;
    const link = { id: child.id, queue: childQueue, policy: POLICY_WORDS.ignore, key, substituteId };
    await expectChildren(this.#source, this.#attempt, [link]);
  }

  async cancelChildren(child: StepChild | undefined, reason: string): Promise<boolean> {
    const { engine, calls, queue: queueName } = this.#source;
    const job = { id: this.#attempt.id, queueName };
    if (child !== undefined) this.#openCalls.set(child, "unsure");
    return await calls.retrying(this.#attempt, async () => {
      const tree = this.#cancelledTree();
      if (child !== undefined) return await cancelChild(tree, openChild(child), reason);
      const children = await readOwnChildren(engine, job, "open");
      // A child that is being added looks missing. Its own step stops it afterwards.
      const isAdding = this.#source.adder.isAdding(job.id);
      const left = await readEach(children, (each) => cancelChild(tree, each, reason));
      const isAnyLeft = left.includes(true) || (await this.#continueCancel(undefined));
      if (isAnyLeft && !isAdding) await failMissing(engine, job, children);
      return isAnyLeft;
    });
  }

  /** Like {@link continueCancel}, for a call's child, or else for the children of `context.children`. */
  async #continueCancel(child: StepChild | undefined): Promise<boolean> {
    const tree = this.#cancelledTree();
    if (child !== undefined) return await continueCancel(tree, placeOf(openChild(child)));
    const ids = await tree.readIds();
    if (ids.size === 0) return false;
    const children = await readOwnChildren(tree.engine, tree.workflow, ...CHILD_STATES);
    const recorded = children.map(placeOf).filter(({ id }) => ids.has(id));
    return (await readEach(recorded, (each) => continueCancel(tree, each))).includes(true);
  }

  #cancelledTree(): CancelledTree {
    const { engine, queue: queueName } = this.#source;
    return new CancelledTree(engine, { id: this.#attempt.id, queueName }, (...change) => this.save([change]));
  }

  noteFunction(name: string, { startedAt, remainingMs }: Parameters<StepHost["noteFunction"]>[1]): void {
    const attempt = this.#attempt;
    attempt.runningNote ??= new RunningNote(this.#commands, attempt.claimed.token, this.#source.engine.ports.clock);
    if (startedAt === undefined) attempt.runningNote.end(name);
    else attempt.runningNote.start(name, startedAt);
    this.extendTimeout(remainingMs);
  }

  extendTimeout(ms: number): void {
    this.#source.runner.extendTimeout(this.#attempt, ms);
  }

  /** Reads the journal, and stores what an operator has asked of it. */
  async #readJournal(): Promise<StoredJournal> {
    const stored = await this.#call(async () => {
      const read = await this.#read();
      // Before its cancellation is passed on, which would otherwise stop the handler.
      if (read !== "gone" && hasUsedSteps(read.journal)) this.noteUse();
      return read;
    });
    const { journal } = stored;
    this.#index = this.#indexOf(journal);
    this.#writeCount = counterOf(journal, "writes");
    this.#attempt.mayHaveUnread ||= journal.messages.length > 0;
    const isOverride = journal.fields.has("from") && !journal.fields.has("retry");
    const before = isOverride || journal.fields.has("retry") ? new Map(journal.entries) : undefined;
    const groups = applyOperatorChanges(journal);
    if (before !== undefined) {
      const { engine, calls } = this.#source;
      const superseded = supersededChildren(before, journal.entries);
      // The children of a blocked job can still be at work.
      if (isOverride) await readEach(superseded, (child) => this.cancelChildren(child, "its step is being redone"));
      await calls.retrying(this.#attempt, () => removeSuperseded(engine, superseded));
    }
    await Promise.all(groups.map((changes) => this.save(changes)));
    await this.#source.calls.retrying(this.#attempt, () => this.#openCalls.load(journal, this.#writeCount));
    this.#attempt.retriesOwnChildren = journal.fields.has(BASE_EPOCH);
    const { cancelReason } = this.#attempt;
    // A retry of the clean-up has just cancelled the job again.
    const kept = journal.fields.get("cancel");
    if (kept !== undefined) return { ...stored, cancel: textOf(kept) };
    return { ...stored, cancel: stored.cancel ?? (cancelReason && String(cancelReason.details["reason"])) };
  }

  async #read(): Promise<StoredJournal | "gone"> {
    const journal = this.#attempt.stepJournal;
    this.#attempt.stepJournal = undefined;
    const isRecent =
      journal !== undefined && this.#source.engine.ports.clock.now() - journal.sentAt <= JOURNAL_AGE_MS_MAX;
    if (isRecent) return storedJournalOf(journal.reply);
    const { journals } = this.#source;
    const read = await readJournal(this.#commands, journals.take(this.#attempt.id), this.#mailbox);
    this.#lacksChildTimes = read !== "gone" && read.fields !== undefined;
    if (read !== "gone" && read.fields !== undefined) journals.put(this.#attempt.id, read.fields);
    return read;
  }

  #indexOf(journal: Journal): JournalIndex {
    return new JournalIndex(journal, () => this.#source.engine.ports.random().toString(36).slice(2));
  }

  async #write(changes: Change[]): Promise<void> {
    const number = ++this.#writeCount;
    const write = { number, changes: this.#index.withLog(number, changes) };
    const attempt = this.#attempt;
    // A replay does not write a finished step's output again, so that must be stored first.
    if (attempt.output?.pending !== undefined) await attempt.output.pending;
    const announced = attempt.announcedMessages;
    const { unread } = await this.#call(() => this.#commands.save(attempt.claimed.token, this.#source.worker, write));
    this.#mailbox.unread = unread;
    // A message that was announced meanwhile may have arrived after this write.
    attempt.mayHaveUnread = unread > 0 || attempt.announcedMessages > announced;
  }

  /** Makes an idempotent call, and passes on a cancellation that its reply reports. */
  async #call<Reply extends Status>(send: () => Promise<Reply | "gone" | "lost">): Promise<Reply> {
    const attempt = this.#attempt;
    if (attempt.phase !== "running") throw leaseLost();
    const sendHeld = async (): Promise<Reply> => {
      if (attempt.outputRepair !== undefined) await attempt.outputRepair;
      const reply = await send();
      if (typeof reply === "string") throw leaseLost();
      return reply;
    };
    attempt.stepCalls += 1;
    const reply = await this.#source.calls.retrying(attempt, sendHeld).finally(() => {
      attempt.stepCalls -= 1;
    });
    if (reply.cancel !== undefined) this.#source.runner.cancel(attempt, cancelledError(reply.cancel));
    return reply;
  }

  /** Ends the lease. A rejection after a lost reply means that the first try succeeded, or that the job has stalled. */
  async #release(send: () => Promise<boolean | "lost">): Promise<boolean> {
    const { calls, runner } = this.#source;
    const attempt = this.#attempt;
    if (attempt.output?.pending !== undefined) await attempt.output.pending;
    if (attempt.phase !== "running") throw leaseLost();
    let mayBeReleased = false;
    const isReleased = await calls.retrying(attempt, async () => {
      if (attempt.outputRepair !== undefined) await attempt.outputRepair;
      attempt.isParking = true;
      const reply = await send().catch((error: unknown) => {
        mayBeReleased ||= isUncertain(error);
        attempt.isParking = mayBeReleased;
        throw error;
      });
      attempt.isParking = reply === true || (reply === "lost" && mayBeReleased);
      if (reply === "lost" && !mayBeReleased) throw leaseLost();
      return attempt.isParking;
    });
    if (isReleased) runner.park(attempt);
    return isReleased;
  }
}

/** The steps of all jobs that end in one turn of the event loop share a system call, and a sync of the server's log. */
function gatherWrites(engine: Engine, flush: () => void): void {
  if (engine.kind === "embedded") void Promise.resolve().then(flush);
  else inSharedTick(engine.ports, flush);
}

function openChild({ id, queueName, key, substituteId }: StepChild): Child {
  const outcome = { state: "open", result: undefined, error: undefined } as const;
  return { id, queueName, key, substituteId, policy: "ignore", isAwaitedWhenDead: false, ...outcome };
}

function resumerOf(commands: StepCommands, { id, token }: TurnJob, logger: Logger): StepHost["resume"] {
  return (calls) =>
    commands.resume(token, calls).catch((error: unknown) => {
      const problem = "was suspended while its handler was busy outside a step, and could not be resumed";
      logger.error(`job ${id} ${problem}. It continues when one of its waits ends.`, { error });
    });
}
