/** The public exports of `echomq`. */

export type { DoctorOptions } from "./admin/doctor-options.ts";
export type { Explanation } from "./admin/explain.ts";
export type { Reason } from "./admin/explain-reasons.ts";
export type { CleanOptions, DrainOptions, ObliterateOptions } from "./admin/operator.ts";
export type { MinuteCount, PageOptions } from "./admin/queue-queries.ts";
export type { ExportedQueue, ExportReport } from "./admin/transfer/export-queues.ts";
export type { ExportChunks } from "./admin/transfer/export-reader.ts";
export type { ImportedQueue, ImportReport } from "./admin/transfer/import-queues.ts";
export type { WorkerInfo } from "./admin/worker-registry.ts";
export type { Connected } from "./api/connected.ts";
export { FlowProducer, type FlowProducerOptions, FlowPump, type FlowPumpOptions } from "./api/flow.ts";
export { type ListQueuesOptions, listQueues } from "./api/list-queues.ts";
export { Queue, type QueueOptions } from "./api/queue.ts";
export { QueueEvents, type QueueEventsOptions } from "./api/queue-events.ts";
export { Scheduler, type SchedulerOptions } from "./api/scheduler.ts";
export { EventStream, type EventStreamOptions, StreamConsumer, type StreamConsumerOptions } from "./api/stream.ts";
export { copyQueues, type ExportOptions, exportQueues, type ImportOptions, importQueues } from "./api/transfer.ts";
export { BatchWorker, type BatchWorkerOptions, Worker, type WorkerOptions } from "./api/worker.ts";
export type { AdmitOutcome } from "./command/admit-rows.ts";
export type { IdPage } from "./command/id-page.ts";
export {
  type AdmitRow,
  type ClaimedJob,
  type DedupMode,
  type DedupRequest,
  Jobs,
  type KeepRequest,
  type TurnRequest,
} from "./command/job-commands.ts";
export { type LaneClaimedJob, type LaneCounts, Lanes, type RingPart } from "./command/lane-commands.ts";
export type { CleanedState } from "./command/operator-commands.ts";
export type { QueueNamesOptions } from "./command/queue-names.ts";
export type { PriorityOptions, QueueOrder } from "./command/queue-order.ts";
export type { Keep, Retention, TermsSource } from "./command/retention-terms.ts";
export type { CountWord, ListedState } from "./command/state-names.ts";
export type { Presence, Settlement, TurnJob, TurnReply } from "./command/turn-call.ts";
export { connect } from "./connection/connect.ts";
export type { DurabilityOptions } from "./connection/durability-option.ts";
export type {
  ConnectionInput,
  ConnectionOptions,
  ConnectOptions,
  Durable,
  EngineOptions,
} from "./connection/engine-registry.ts";
export type { FileConnectionOptions } from "./connection/file-connection.ts";
export type {
  DebounceOptions,
  DeduplicationOptions,
  DedupPolicy,
  SamenessOptions,
} from "./deduplication/dedup-options.ts";
export { type DoctorReport, type InspectOptions, inspectQueue } from "./doctor/doctor.ts";
export {
  FINDINGS,
  type Finding,
  type FindingCode,
  type FindingMeaning,
  type FindingOutcome,
} from "./doctor/finding.ts";
export type { Engine, EngineState } from "./engine/engine.ts";
export type { Clock, Logger, Ports, Timer } from "./engine/ports.ts";
export type { EventKeeping, EventsOption } from "./event/event-storage.ts";
export type { AnyQueueEvent, JobEvent, QueueEventMap, QueueEventName } from "./event/event-types.ts";
export type { QueueEventListener, QueueEventsMap } from "./event/queue-events.ts";
export {
  type ChildOutcome,
  type Delivered,
  type Expected,
  Flows,
  type KnownChild,
  type ParentLink,
  type Parked,
} from "./flow/flow-commands.ts";
export type {
  AnyQueues,
  BatchCallback,
  ChildPolicy,
  FlowBatch,
  FlowDependency,
  FlowGraph,
  FlowJob,
  FlowJobOptions,
  FlowNodeLiteral,
} from "./flow/flow-literal.ts";
export type { FlowProgress } from "./flow/flow-progress.ts";
export type { FlowRemoval } from "./flow/flow-removal.ts";
export type { FlowTree, FlowTreeOptions } from "./flow/flow-tree.ts";
export { AddedJob, type AddOutcome, type ExistingJob, Job, StoredJob } from "./job/job.ts";
export type { RemoveOptions, RetryOutcome, RetryState } from "./job/job-arguments.ts";
export type { JobError } from "./job/job-error.ts";
export type { JobAttempt } from "./job/job-history.ts";
export type { JobOptions, SharedJobOptions } from "./job/job-options.ts";
export type { LogEntry } from "./job/log-entries.ts";
export type { ResultOptions } from "./job/result-value.ts";
export type { Telemetry } from "./job/telemetry.ts";
export type { Lane } from "./lane/lane.ts";
export type { LanePage, LanePageOptions } from "./lane/lane-page.ts";
export type { Codec, CodecOption, Layer, LayerContext, LayeredBytes } from "./payload/payload-codec.ts";
export type { SchemaIssue, SchemaResult, StandardSchema } from "./payload/schema.ts";
export { type Closable, type CloseOnSignalOptions, closeOnSignal } from "./platform/close-on-signal.ts";
export type { ErrorCode } from "./protocol/error-codes.generated.ts";
export { EchoMQError, isEchoMQError } from "./protocol/errors.ts";
export { createMinter, type Minter } from "./protocol/mint.ts";
export type { StateAnswer } from "./protocol/registry.generated.ts";
export type { AddedBatch, AddedFlow, AddedGraph, FlowPlace, FlowQueueOptions } from "./queue/flow-producer.ts";
export type { AddAndWaitOptions, AddedJobOf, BulkItem, StoredJobOf } from "./queue/queue.ts";
export type { LocalQueueEvents } from "./queue/queue-reporter.ts";
export type { LimitsChange, QueueLimits } from "./rate-limit/limits.ts";
export type { QueueRetention, RetentionChange } from "./retention/queue-retention.ts";
export type { Backoff, BackoffFunction, BackoffPolicy, JobBackoff } from "./retry/backoff.ts";
export {
  DelayedError,
  GiveBackError,
  RateLimitError,
  snooze,
  UnrecoverableError,
} from "./retry/control-error.ts";
export type { HandlerModule, SandboxMode, SandboxOptions } from "./sandbox/sandbox-options.ts";
export {
  JobScheduler,
  type JobSchedulerFacts,
  type RunNowResult,
  type SkippedSlots,
  type UpsertOutcome,
} from "./scheduler/job-scheduler.ts";
export type { DstRule } from "./scheduler/recurrence.ts";
export {
  type DueRepeat,
  type DueRepeats,
  type Firing,
  type FiringOutcome,
  type FiringPlan,
  type RepeatContent,
  type RepeatSet,
  Repeats,
  type Skipped,
} from "./scheduler/repeat-commands.ts";
export type {
  Instant,
  MissedPolicy,
  OverlapPolicy,
  RepeatOptions,
  SchedulerJobOptions,
  SchedulerTemplate,
} from "./scheduler/scheduler-options.ts";
export { type SchedulerPage, type SchedulerPageOptions, scheduleSlots } from "./scheduler/scheduler-registry.ts";
export type { BulkOptions } from "./search/bulk-actions.ts";
export type { JobFilter } from "./search/job-filter.ts";
export type { JobSummary } from "./search/job-summary.ts";
export type { SearchOptions, SearchPage } from "./search/search-jobs.ts";
export type { Timing } from "./stats/histogram.ts";
export type { JobStats } from "./stats/job-counters.ts";
export type { QueueOverview } from "./stats/queue-overview.ts";
export type { QueueStats, StatsOptions } from "./stats/queue-stats.ts";
export type { AppendVerdict } from "./stream/event-stream.ts";
export {
  type AppendOutcome,
  type ReadRange,
  type RecordDraft,
  Streams,
  type TrimWindow,
} from "./stream/stream-commands.ts";
export type {
  FailedRecord,
  StreamConsumerEvents,
  StreamContext,
  StreamHandler,
} from "./stream/stream-events.ts";
export {
  type Delivery,
  type DeliveryPage,
  type GroupPlace,
  type GroupState,
  StreamGroup,
} from "./stream/stream-group.ts";
export type { RecordFields, StreamRecord } from "./stream/stream-record.ts";
export type { TailOptions, TailSignal } from "./stream/stream-tail.ts";
export type { Duration } from "./support/duration.ts";
export type { EngineLease } from "./support/engine-lease.ts";
export type { Rate, RateWay } from "./support/rate.ts";
export type { SliceOptions } from "./support/slice-options.ts";
export type { DiagnosticsMessages } from "./telemetry/node-diagnostics.ts";
export type { Credentials, CredentialsProvider } from "./valkey/connection.ts";
export type { BatchContext, BatchReport, BatchVerdict, BatchVerdicts } from "./worker/batch/batch-gatherer.ts";
export type { BatchHandler } from "./worker/batch/batch-worker.ts";
export type { ChildFailure, ChildName, ChildResult, Children, WaitOptions } from "./worker/handler/children.ts";
export type { Context } from "./worker/handler/context.ts";
export { WorkerJob } from "./worker/handler/worker-job.ts";
export type { PoisonHook } from "./worker/lease/poison-reporter.ts";
export type { Handler, Handlers, JobOf, WorkerEvents, WorkerListener } from "./worker/worker-events.ts";
export type { NotConsuming, WorkerHealth } from "./worker/worker-health.ts";
export type { WorkerState } from "./worker/worker-state.ts";
