/** The public options that programs do not set, by reason. `Type.*` and `*.option` match several. */

export const UNRELATED_OPTIONS: Readonly<Record<string, string>> = {
  "only reports what happens": `*.logger *.telemetry *.onProgress *.onSkip *.onBatch *.onPoison *.warnAfter QueueEventsOptions.*
    JobOptions.keepLogs *.silenceWarnings WorkerOptions.laneOf`,
  "belongs to workflows, and test/checkers/workflows/generator.ts sets it":
    "StepCallOptions.* AskOptions.* CancelOptions.force RetryOptions.cleanUp *.ifDead WorkerOptions.workflowHistory",
  "gives up a workflow's undos or results, and lost-work/ sets it": `RemoveOptions.force RemoveJobsOptions.force CleanOptions.force
    DrainOptions.force RetryOptions.force RetryFlowOptions.force`,
  "gives up the jobs that undos have added; unit/features/search tests that": `LaneDrainOptions.force
    CancelJobsOptions.force`,
  "belongs to the erasure of a tenant, and test/checkers/tenants sets it": "AcrossQueuesOptions.queues EraseOptions.*",
  "reruns workflows in bulk, and test/checkers/workflows/recovery sets it": "RetryJobsOptions.fromStep",
  "belongs to history, and endings/ runs these programs with it": "*.history",
  "only reads": `PageOptions.* LanePageOptions.* TopLanesOptions.* SchedulerPageOptions.* SearchOptions.* StatsOptions.* TailOptions.* WatchOptions.*
    FlowTreeOptions.* ListQueuesOptions.* ProblemOptions.* ExportOptions.* CheckReplayOptions.* EndingsOptions.* *.dryRun`,
  "chooses the store or how to reach it, which is up to the target": `*.connection ConnectionOptions.*
    FileConnectionOptions.*`,
  "matters only when a server loses power; failover/table.ts has the other settings": "DurabilityOptions.fsync",
  "changes the encoding of data, not the state of a job, and secrets/ checks that": "*.codec",
  "only rejects input before anything is stored": "*.sizeLimit *.maxDepth *.maxPending",
  "narrows a bulk action to fewer jobs": "JobFilter.* CleanOptions.lane",
  "changes when an occurrence is due, not what happens then": `RepeatOptions.pattern RepeatOptions.tz RepeatOptions.dst
    RepeatOptions.startDate RepeatOptions.endDate RepeatOptions.offset DeduplicationOptions.maxWait`,
  "is another spelling of onFailure": `*.failParentOnFailure *.ignoreDependencyOnFailure *.continueParentOnFailure
    *.removeDependencyOnFailure`,
  "chooses a job's ID, which the rules treat as opaque": "*.node JobOptions.id",
  "is the same as constructing the object later": "*.autorun",
  "matters when a definition changes, and the workflow checker's changing programs set it":
    "WorkerOptions.schemas WorkerOptions.workflows",
  "sizes a sandbox": `SandboxOptions.recycleAboveMb SandboxOptions.heapLimitMb SandboxOptions.startTimeout
    SandboxOptions.idleTimeout SandboxOptions.execArgv`,
  "stops one call, and test/unit/api/inventory.test.ts tries it on each": "*.signal",
  "needs real signals, and has tests with real processes": "CloseOnSignalOptions.*",
  "reads or trims a stream; the guarantee is about writers": "StreamConsumerOptions.* EventStreamOptions.*",
  "repairs, deletes or replaces a whole queue, which its producers must not use meanwhile": `DoctorOptions.*
    ObliterateOptions.* ImportOptions.*`,
};
