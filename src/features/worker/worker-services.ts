/** Builds a worker's background services, and connects them to each other. Add a new one to the list at the end. */

import { isSharedMode } from "../../core/engine/shared-mode.ts";
import type { Service } from "../../core/support/service.ts";
import { Jobs } from "../command/job-commands.ts";
import { NamedQueues } from "../command/queue-names.ts";
import { FlowWatch } from "../flow/flow-watch.ts";
import { ImplicitLaneCleaner } from "../flow/lanes/implicit-lanes.ts";
import { ChildResultRelay } from "../flow/relay/child-result-relay.ts";
import { MemoryWatch } from "../memory/memory-watch.ts";
import { tryBlockedJobs } from "../recovery/retry/blocked-jobs.ts";
import { SchedulerLoop } from "../scheduler/scheduler-loop.ts";
import type { Attempt } from "./attempt/attempt.ts";
import type { PollPace } from "./claim/poll-pace.ts";
import type { TurnLoop } from "./claim/turn-loop.ts";
import { LeaseKeeper } from "./lease/lease-keeper.ts";
import { StalledJobSweeper } from "./lease/stalled-job-sweeper.ts";
import { LineKeeper } from "./limits/line-keeper.ts";
import { DeathReporter } from "./reporting/death-reporter.ts";
import { keepCrashed, PoisonReporter } from "./reporting/poison-reporter.ts";
import { ControlChannel } from "./upkeep/control-channel.ts";
import { DeadlineKeeper } from "./upkeep/deadline-keeper.ts";
import { noteMemoryUse } from "./upkeep/memory-use.ts";
import { SharedModeRepairer } from "./upkeep/shared-mode-repairer.ts";
import { TagPruner } from "./upkeep/tag-pruner.ts";
import type { WorkerBase } from "./worker-base.ts";
import type { WorkflowRunner } from "./workflow/workflow-runner.ts";

/** The other parts that the services use. */
export interface ServiceLinks {
  readonly loop: TurnLoop;
  readonly pace: PollPace;
  /** The workflows are built later, because they need some of the services. */
  readonly workflows: () => WorkflowRunner;
  /** Whether the worker is paused or closing. */
  readonly isStopped: () => boolean;
  /** Returns the error handler for a task, such as "sweeping". */
  readonly onErrorOf: (task: string) => (error: unknown) => void;
}

/** A worker's background services. Only those that other parts call have a name. Disabled ones are `undefined`. */
export interface WorkerServices {
  /** worker-lifecycle.ts starts them in this order, notifies them of a reconnect, and stops them. */
  readonly all: readonly (Service | undefined)[];
  readonly leases: LeaseKeeper;
  readonly sweeper: StalledJobSweeper;
  readonly deadlines: DeadlineKeeper;
  readonly lines: LineKeeper;
  readonly flowRelay: ChildResultRelay | undefined;
  readonly poison: PoisonReporter | undefined;
  readonly deaths: DeathReporter;
  /** Passes on an attempt that the server has acknowledged. */
  readonly noteEnd: (attempt: Attempt, verdict: string | undefined) => void;
}

/** Builds the services. It starts none of them. */
export function createServices(base: WorkerBase, links: ServiceLinks): WorkerServices {
  const { engine, queue, keys, settings, reporter, stats, actions } = base;
  const { loop, pace, workflows, onErrorOf } = links;
  const { logger, keepDead, crashLimit, codec, onPoison: hook } = settings;
  const shared = { engine, queue, keys, logger, clock: engine.ports.clock };
  /** The options of a periodic service. `task` names it in the log. */
  const upkeep = (task: string) => ({ ...shared, onError: onErrorOf(task) });

  const flowRelay = settings.relaysChildResults ? new ChildResultRelay(upkeep("delivering child results")) : undefined;
  const flowWatch = new FlowWatch(upkeep("checking waiting parents"));
  const laneCleaner = new ImplicitLaneCleaner(upkeep("deleting unused lane limits"));
  const schedulers = settings.runsSchedulers ? new SchedulerLoop(upkeep("firing schedulers")) : undefined;
  const tagPruner = new TagPruner(upkeep("pruning the tag index"));
  const deadlines = new DeadlineKeeper({ ...upkeep("checking deadlines"), keepDead, onDeaths: () => sweeper.kick() });
  const memory = new MemoryWatch({
    ...upkeep("watching the server's memory"),
    hasDefaultHistory: base.hasDefaultHistory,
    hasDefaultDeadCount: keepDead.isDefault === true,
  });
  const lines = new LineKeeper({
    ...upkeep("checking the jobs that wait for a limiter"),
    stopGraceMs: settings.stopGraceMs,
    concurrency: () => loop.concurrency,
    batchSize: base.handlers.host?.batchSize ?? 1,
    isPaused: links.isStopped,
  });
  const deaths = new DeathReporter({
    ...base,
    onAttemptDied: () => pace.quietFor(0),
    onDeath: () => memory.noteDeath(),
  });
  const reader = { actions, codec, payloadBytesMax: settings.resultBytesMax };
  const poison =
    hook &&
    new PoisonReporter({ ...shared, hook, crashLimit, reader, jobs: new Jobs(engine), subject: reporter.subject });
  const leases = new LeaseKeeper({
    ...upkeep("renewing leases"),
    isPoll: true,
    leaseMs: settings.leaseMs,
    leased: () => loop.leased(),
    leasedUnder: (id) => loop.leasedUnder(id),
    onLost: (attempt, why) => loop.loseLease(attempt, why),
    onCancelled: (attempt, cancel) => workflows().noteCancelled(attempt, cancel),
  });
  const sweeper: StalledJobSweeper = new StalledJobSweeper({
    ...shared,
    isPoll: true,
    heartbeatMs: settings.heartbeatMs,
    pace,
    crashLimit,
    keepDead: keepCrashed(settings),
    onSent: () => loop.poller.onSweepSent(),
    onReplied: (sentAt, mayHaveWork) => loop.poller.onSweepReply(sentAt, mayHaveWork),
    onSignals: () => flowRelay?.kick(),
    onWaiting: () => flowWatch.noteWaiting(),
    onImplicitLanes: () => laneCleaner.kick(),
    onDeadlines: () => deadlines.sweep(),
    onTags: (hasTags) => tagPruner.noteSweep(hasTags),
    onLines: () => lines.noteLines(),
    onRepeatIn: (ms) => schedulers?.expect(ms),
    onRequeued: (ids) => void stats.recordStalls(ids, "requeued"),
    onDeath: (report) => deaths.reportSwept(report),
    onDead: (ids) => {
      void stats.recordStalls(ids, "dead");
      poison?.report(ids);
    },
    onError: (error) => {
      loop.poller.onSweepFailure();
      onErrorOf("sweeping")(error);
    },
  });
  const control = new ControlChannel({
    ...shared,
    loop,
    channel: keys.control,
    workerId: base.workerId,
    onCancel: (id) => void leases.checkCancelled(id),
    onMessage: (attempt) => workflows().noteMessage(attempt),
    onSubscribed: () => leases.noteSubscribed(),
    onOtherNames: () => pace.alert(),
    onPause: base.onPause,
    onSignals: () => flowRelay?.kick(),
    onRepeat: () => schedulers?.kick(),
  });

  function noteEnd(attempt: Attempt, verdict: string | undefined): void {
    lines.noteEnd(attempt, verdict);
    poison?.noteEnd(attempt);
    deadlines.noteEnd(attempt);
    tagPruner.noteEnd();
    noteMemoryUse(memory, attempt);
  }

  const all = [
    leases,
    sweeper,
    deadlines,
    tagPruner,
    memory,
    control,
    flowRelay,
    flowWatch,
    laneCleaner,
    lines,
    schedulers,
    isSharedMode(engine)
      ? new SharedModeRepairer({ ...upkeep("repairing shared queue state"), base: keys.base })
      : undefined,
    // This makes the queue discoverable before it has any job.
    atStart(() => new NamedQueues(engine).note(queue)),
    // This worker may have the code that the queue's blocked jobs wait for.
    atStart(() => void tryBlockedJobs(engine, queue, base.isClosing).catch(onErrorOf("resuming blocked jobs"))),
  ];
  return { all, leases, sweeper, deadlines, lines, flowRelay, poison, deaths, noteEnd };
}

/** A task that runs once, and that a closing worker does not wait for. */
function atStart(start: () => void): Service {
  return { start, stop: () => Promise.resolve() };
}
