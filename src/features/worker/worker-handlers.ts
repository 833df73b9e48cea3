/** Builds the parts that take an attempt from its start to its settlement, and connects them to each other. */

import { isSharedMode } from "../../core/engine/shared-mode.ts";
import { FLOW_DEPTH_DEFAULT } from "../../core/support/defaults.ts";
import { HandlerTracker } from "../../core/support/handler-tracker.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { RetentionPolicy } from "../command/retention-policy.ts";
import { ChildAdder } from "../flow/add/flow-child-adder.ts";
import type { AddedFlowJob } from "../flow/add/flow-writer.ts";
import { BatchingFlows } from "../flow/commands/batching-flows.ts";
import { isBatchDone } from "../flow/read/flow-progress.ts";
import { DroppedAddWatch } from "../job/dropped-add-watch.ts";
import { OutputCommands } from "../output/output-commands.ts";
import type { Attempt } from "./attempt/attempt.ts";
import { outputOf } from "./calls/attempt-output.ts";
import { AttemptChildren, type ChildrenSource } from "./calls/children.ts";
import { HandlerCalls } from "./calls/handler-calls.ts";
import type { PrefetchSizer } from "./claim/prefetch-size.ts";
import { attemptStarter } from "./handler/attempt-starter.ts";
import { HandlerRunner } from "./handler/handler-runner.ts";
import { TimeLimits } from "./handler/time-limits.ts";
import { keepCrashed } from "./reporting/poison-reporter.ts";
import { blocksIfExhausted } from "./settings/blocks-if-exhausted.ts";
import { AttemptEnder } from "./settlement/attempt-ender.ts";
import { EmptiedResults } from "./settlement/emptied-results.ts";
import { type SettlementSource, sendSettlement } from "./settlement/send-settlement.ts";
import type { WorkerBase } from "./worker-base.ts";
import type { ServiceLinks, WorkerServices } from "./worker-services.ts";
import { warnOfUnread } from "./workflow/unread-messages.ts";
import { WorkflowRunner } from "./workflow/workflow-runner.ts";

/** The parts that run a worker's handlers. */
export interface HandlerParts {
  readonly start: (attempt: Attempt) => void;
  readonly runner: HandlerRunner;
  readonly workflows: WorkflowRunner;
  readonly tracker: HandlerTracker;
  readonly adder: ChildAdder;
}

/** Builds those parts, and attaches the sandbox or batch that runs the handlers, if there is one. */
export function createHandlerParts(
  base: WorkerBase,
  services: WorkerServices,
  { loop, prefetchSizer, isStopped, onErrorOf }: ServiceLinks & { readonly prefetchSizer: PrefetchSizer },
): HandlerParts {
  const { engine, queue, settings, reporter, stats, retention, schemas } = base;
  const { ports } = engine;
  const { log } = reporter;
  const { host } = base.handlers;
  const { codec, logger, queues, telemetry } = settings;
  const isShared = isSharedMode(engine);
  const worker = bytesOf(base.workerId);
  const tracker = new HandlerTracker(ports, base.workerId);
  host?.attach({
    queue,
    definition: base.definition,
    stopGraceMs: settings.stopGraceMs,
    logger,
    track: tracker.track,
    concurrency: () => loop.concurrency,
    // Only JSON has default data.
    writesJson: codec.defaultData() !== undefined,
    isTraced: telemetry !== undefined,
    allowsSteps: !isShared,
  });

  // The calls that a handler makes.
  const calls = new HandlerCalls({
    engine,
    status: base.status,
    log,
    onLost: (attempt, why) => loop.loseLease(attempt, why),
    onUnannounced: () => loop.announceNow(),
  });
  const drops = new DroppedAddWatch(engine, base.mistakes);
  const onAdded = (jobs: readonly AddedFlowJob[]): void => {
    drops.noteAll(jobs);
    base.onAdded(jobs);
  };
  const adder = new ChildAdder({
    engine,
    // The worker's schemas apply to children in its own queue, unless `queues` has others.
    queueOf: (name, job) => {
      const known = queues.forJob(name, job);
      return name === queue ? { ...known, schemas: known.schemas ?? schemas } : known;
    },
    logger,
    maxDepth: FLOW_DEPTH_DEFAULT,
    telemetry,
    onAdded,
    onError: onErrorOf("reserving IDs"),
  });
  const children: ChildrenSource = {
    engine,
    queue,
    worker,
    calls,
    adder,
    retention,
    flows: new BatchingFlows(engine),
    resultBytesMax: settings.resultBytesMax,
    blocksIfExhausted: (attempt) => blocksIfExhausted(attempt, settings),
    codecOf: (name) => queues.forReading(name).codec,
    onWaiting: (attempt, suspend) => ender.suspendAfterHandler(attempt, suspend),
    onParked: (attempt) => ender.drop(attempt),
    onFailedByChild: (attempt) => reporter.endedByChild(attempt, services.deaths),
  };
  const commands = new OutputCommands({ engine, queue, worker, keepMs: settings.keepOutputMs });
  const output = { commands, calls, codec, log, random: () => ports.random() };

  // How an attempt ends.
  const shared = { ...base, ports, log, calls, emptied: new EmptiedResults(logger), isHosted: host !== undefined };
  const settlements: SettlementSource = {
    ...shared,
    loop,
    history: settings.history,
    generateId: () => adder.generateId(),
    hasStopped: () => !services.leases.isRunning,
    warnOfUnread: (attempt) => warnOfUnread(engine, queue, attempt, log),
  };
  const ender: AttemptEnder = new AttemptEnder({
    ...shared,
    prefetchSizer,
    outputOf: (attempt) => outputOf(output, attempt),
    takeFailure: (attempt, failure) => workflows.takeFailure(attempt, failure),
    onSettled: (attempt) => sendSettlement(settlements, attempt),
    onDropped: (attempt) => {
      reporter.dropped(attempt, stats);
      loop.drop(attempt);
    },
  });
  const limits = new TimeLimits({
    ...shared,
    ender,
    onStuck: (attempt, reason) => reporter.stuck(attempt, reason, host?.stuckFate ?? "still runs"),
  });

  // How it runs.
  const workflows: WorkflowRunner = new WorkflowRunner({
    ...shared,
    ...children,
    ender,
    limits,
    lines: services.lines,
    subject: reporter.subject,
    poisonRetention: services.poison && new RetentionPolicy({ completed: undefined, dead: keepCrashed(settings) }),
    slotOf: (attempt) => ({
      leave: (journalBytes) => loop.leaveSlot(attempt, journalBytes),
      retake: () => loop.retakeSlot(attempt),
    }),
    runAlone: (attempt) => loop.runAlone(attempt),
    onCancelled: (attempt, reason) => runner.cancel(attempt, reason),
    onFailure: (attempt, failure) => reporter.stepFailed(attempt, failure),
    onBlocked: (attempt, error, blocked) => reporter.blocked(attempt, error, blocked),
    onAdded,
    onOpen: () => loop.expectSteps(),
  });
  const runner: HandlerRunner = new HandlerRunner({
    ...shared,
    ender,
    limits,
    workflows,
    contextParts: {
      childrenOf: (attempt) => new AttemptChildren(children, attempt),
      outputOf: (attempt) => outputOf(output, attempt),
      limiterHostOf: (attempt) => services.lines.hostOf(attempt),
      stepsOf: (attempt, hooks) => workflows.stepsOf(attempt, hooks),
      workflowNames: isShared || shared.isHosted ? undefined : new Set(),
      onListenerError: (id, error) =>
        logger.error(`job ${id}: an onSuspend listener or a middleware failed after its run`, { error }),
    },
    track: tracker.track,
    isStopped,
    isBatchDone: ({ id }) => isBatchDone(engine, queue, id),
    onActive: (job) => {
      stats.recordStart(job);
      reporter.events.emit("active", job);
    },
    onUnknown: (attempt) => {
      loop.expectOtherNames();
      reporter.unknownName(attempt);
      sendSettlement(settlements, attempt);
    },
  });
  return { start: attemptStarter(runner, services, { isShared }), runner, workflows, tracker, adder };
}
