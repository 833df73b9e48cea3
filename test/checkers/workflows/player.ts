/** Runs a program round by round, and returns its history. */

import { playOn, type Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import { withoutBlockedRuns } from "./blocked-runs.ts";
import { Facts, type Step } from "./facts.ts";
import type { History, Report } from "./history.ts";
import { Operator } from "./operator.ts";
import type { Action, Program, Retry, Round } from "./program.ts";
import { failOver, replicate } from "./replica.ts";
import { Session } from "./session.ts";
import { Sink } from "./sink.ts";
import { WorkerFleet } from "./worker-fleet.ts";

const POLL_UNITS = 5;

/** A workflow and its children can need different versions in turn. */
const FREEING_DEPLOYS_MAX = 6;

export function play(program: Program, target: Target): Promise<History> {
  return playOn(target, program, async (stage: Stage<Report>) => {
    const session = new Session(program, stage);
    const [operator, fleet] = [new Operator(session), new WorkerFleet(session)];
    const sink = program.hasSink ? new Sink(session) : undefined;
    try {
      await sink?.open();
      await operator.add();
      if (program.hasReplica) replicate(session.store);
      const player = new Player(session, { operator, fleet, sink });
      for (const round of program.rounds) if (!(await player.play(round))) break;
      return { ...session.history(), events: [...session.history().events] };
    } finally {
      await fleet.close();
      await operator.close();
      await sink?.close();
      session.sandboxes?.remove();
    }
  });
}

class Player {
  readonly #session: Session;
  readonly #operator: Operator;
  readonly #fleet: WorkerFleet;
  readonly #sink: Sink | undefined;
  /** The length of the history when the fleet last had one version. */
  #deployedAt = 0;
  #deploysLeft = 0;
  /** Whether a worker's commands are being held. */
  #isStalled = false;

  constructor(
    session: Session,
    { operator, fleet, sink }: { operator: Operator; fleet: WorkerFleet; sink: Sink | undefined },
  ) {
    this.#sink = sink;
    this.#session = session;
    this.#operator = operator;
    this.#fleet = fleet;
  }

  /** Returns whether the workflow is dead, so that another round can retry it. */
  async play({ retry: planned, whileDead, actions }: Round): Promise<boolean> {
    const { stage, report, blips } = this.#session;
    const retry = planned?.by === "retry" ? await this.#asAdvised(planned) : planned;
    const fromStep = retry?.by === "fromStep" ? this.#pickStep(retry.pick) : undefined;
    report({ type: "round", job: this.#operator.id, retry, fromStep });
    if (whileDead !== undefined) await this.#operator.send(whileDead);
    if (retry === undefined) this.#fleet.start();
    else await this.#operator.retry(retry, fromStep);
    await stage.onSetUp?.();
    const calls: Promise<unknown>[] = [this.#operator.awaitDeadline()];
    await stage.inTurn(actions, (action) => {
      report({ type: "action", action });
      calls.push(this.#perform(action));
    });
    await Promise.all(calls);
    await stage.onLastStep?.();
    [this.#deployedAt, this.#deploysLeft] = [this.#session.history().events.length, FREEING_DEPLOYS_MAX];
    const isIdle = await this.#untilIdle();
    this.#fleet.heal();
    this.#operator.process.heal();
    blips.clear();
    const jobs = await Promise.all(this.#jobIds().map((id) => this.#operator.look(id)));
    await this.#sink?.reportArrivals();
    if (isIdle) await this.#operator.askAgain();
    report({ type: "rest", jobs });
    return isIdle && jobs[0]?.state === "dead";
  }

  async #perform(action: Action): Promise<unknown> {
    const operator = this.#operator;
    switch (action.do) {
      case "send":
        return Promise.all(action.messages.map((message) => operator.send(message)));
      case "cancel":
        return action.inBulk ? operator.cancelInBulk() : operator.cancel(operator.id, action.force === true);
      case "cancel a child": {
        const child = this.#jobIds().slice(1).at(-1);
        return child && operator.cancel(child, false);
      }
      case "drain":
        return operator.drain();
      case "pause":
        return operator.pause(action.ms);
      case "deploy":
        return this.#fleet.deploy(action);
      case "crash":
        return this.#fleet.crash(action.queue, action.afterCalls);
      case "lose a reply":
        return this.#fleet.loseReply(action.queue, action.afterCalls);
      case "stall":
        return this.#fleet.stall(operator.id, action.afterCalls, () => this.#endStall(action.ms));
      case "freeze": {
        const process = action.queue === undefined ? operator.process : this.#fleet.latestToRun(action.queue);
        return process?.freezeAfter(action.afterCalls, action.ms);
      }
      case "replicate":
        return replicate(this.#session.store);
      case "fail over":
        failOver(this.#session.store);
        // The replica may have missed the end of a pause.
        return Promise.all([this.#fleet.takeTurns(operator.id, action.ms), operator.resume()]);
      case "blip":
        return this.#session.blips.add(action.in);
    }
  }

  /** Resolves when held commands may go on. A child that still exists would hide a second add, so those are removed. */
  async #endStall(ms: number): Promise<void> {
    const { program } = this.#session;
    this.#isStalled = true;
    await this.#session.stage.sleep(ms);
    const [root, ...children] = this.#jobIds();
    if ((await this.#operator.look(root!)).state === "completed")
      for (const child of children) await this.#operator.removeIfCompleted(child);
    // The round goes on until the commands have had their effect.
    this.#session.stage.after(POLL_UNITS * program.unitMs, () => {
      this.#isStalled = false;
    });
  }

  /** The workflow, and the children that have run. */
  #jobIds(): string[] {
    const ids = this.#session.history().events.flatMap((event) => (event.type === "run" ? [event.job] : []));
    return [...new Set([this.#operator.id, ...ids])];
  }

  #facts(): Facts {
    return new Facts(this.#session.program, this.#session.history());
  }

  /** Replaces a plain retry that would be refused by one from the first step that was undone. */
  async #asAdvised(retry: Retry): Promise<Retry> {
    const pick = this.#storedSteps().findIndex(({ undos }) => undos.length > 0);
    const isOver = pick >= 0 && (await this.#operator.isOver());
    return isOver ? { by: "fromStep", pick } : retry;
  }

  #storedSteps(): Step[] {
    const isStored = ({ node, gots }: Step) => ["run", "call", "sleep"].includes(node.kind) && gots.length > 0;
    return this.#facts().root.steps.filter(isStored);
  }

  #pickStep(pick: number): string | undefined {
    const steps = this.#storedSteps();
    return steps[pick % steps.length]?.node.name;
  }

  async #untilIdle(): Promise<boolean> {
    const { program, target, stage } = this.#session;
    const progress = () => this.#session.history().events.length;
    let [seen, seenAt, quietPolls] = [-1, 0, 0];
    for (const giveUpAt = stage.now() + 5 * target.patienceMs; stage.now() < giveUpAt;) {
      if (progress() !== seen) [seen, seenAt, quietPolls] = [progress(), stage.now(), 0];
      else if (stage.now() - seenAt > target.patienceMs) break;
      await this.#session.stage.sleep(POLL_UNITS * program.unitMs);
      if (this.#session.loops?.isAnyBehind) seen = -1;
      else await this.#freeBlockedJobs();
      if (progress() !== seen) continue;
      const isIdle = (await this.#operator.isIdle()) && (await this.#operator.isIdle());
      if (isIdle && progress() === seen && !this.#isStalled) return true;
      if (++quietPolls === 2) await this.#answerWaits();
    }
    return false;
  }

  /** Deploys the other version once this one has blocked a job twice in a row, unless the operator overrides it. */
  async #freeBlockedJobs(): Promise<void> {
    const { events } = this.#session.history();
    const blocks = events.slice(this.#deployedAt).filter((event) => event.type === "blocked");
    const stuck = blocks.findLast(({ job }, at) => blocks.findIndex((other) => other.job === job) < at);
    if (stuck === undefined || this.#deploysLeft === 0 || this.#fleet.version === 3) return;
    const { blocked } = await this.#operator.look(stuck.job);
    if (blocked === undefined) return;
    // Other jobs may need this version, so they finish first.
    const { stage, program, report } = this.#session;
    const work = withoutBlockedRuns(events).findLast(({ type }) => ["got", "begin", "finish"].includes(type));
    if (work !== undefined && stage.now() - work.at < 20 * program.unitMs) return;
    const fromStep = program.onBlocked === "fromStep" ? blocked.expected : undefined;
    if (fromStep !== undefined && (await this.#operator.override(stuck.job, fromStep))) {
      this.#deployedAt = events.length;
      return;
    }
    // An error can pass at any moment, and promoting a job that is no longer blocked would end its sleep.
    if (program.onBlocked === "promote" && blocked.reason !== "error") {
      await this.#operator.promote(stuck.job);
      await this.#session.stage.sleep(2 * program.unitMs);
    }
    const action = { do: "deploy", ms: 30 * program.unitMs, isRollback: this.#fleet.version === 2 } as const;
    this.#deploysLeft -= 1;
    report({ type: "action", action });
    await this.#fleet.deploy(action);
    this.#deployedAt = events.length;
  }

  /** Sends what endless waits are waiting for, unless a message or a cancellation should already have ended them. */
  async #answerWaits(): Promise<void> {
    const facts = this.#facts();
    // The history cannot tell which messages and cancellations the store has lost.
    if (facts.hasFailedOver) {
      for (const name of await this.#operator.awaitedMessages()) await this.#operator.send({ name });
      return;
    }
    const { root, round } = facts;
    const [cancel] = root.cancels;
    const deploy = facts.all("exit").findLast(({ how }) => how !== "crash");
    const isWaiting = (step: Step) =>
      step.asks.at(-1)?.run === root.runs.at(-1) && step.gots.at(-1)?.run !== root.runs.at(-1);
    const names = new Set<string>();
    for (const step of root.steps.filter(isWaiting)) {
      const { node, place, asks } = step;
      if (node.kind !== "wait" || node.timeout !== undefined) continue;
      if (
        cancel !== undefined &&
        facts.recent(asks).some(({ n }) => n < cancel.n) &&
        !asks.at(-1)!.run.gots.some((got) => got.n < asks.at(-1)!.n && got.abort === "cancelled") &&
        !place.isShielded &&
        !place.isCleanUp
      )
        continue;
      const isNew = node.alsoFor !== undefined && this.#fleet.version === 2;
      const [name, since] = isNew ? [node.alsoFor, Math.max(round.n, deploy?.n ?? 0)] : [node.for[0]!, round.n];
      const unread = facts.messages.filter(
        (sent) =>
          sent.n > since &&
          sent.reply?.reply !== "finished" &&
          sent.takers.length === 0 &&
          sent.message.data === undefined,
      );
      if (!unread.some(({ message }) => message.name === name)) names.add(name);
    }
    for (const name of names) await this.#operator.send({ name });
  }
}
