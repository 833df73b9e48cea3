/** Exports that were released under another name. Renamed options are in `core/support/renamed.ts`. */

import type { RateLimitAlgorithm } from "../core/support/rate.ts";
import type { CountName } from "../features/command/state-names.ts";
import type { UniqueOptions } from "../features/deduplication/dedup-options.ts";
import type { JobRef } from "../features/queue/flow-producer.ts";
import type { JobSchedulerInfo } from "../features/scheduler/job-scheduler.ts";
import type { StateAnswer as JobState } from "../protocol/registry.generated.ts";
import { FlowRelay, type FlowRelayOptions } from "./flow.ts";

export { createMinter, type Minter } from "../protocol/deprecated.ts";

/** @deprecated Use {@link FlowRelay}. */
export class FlowPump extends FlowRelay {}

/** @deprecated Use {@link FlowRelayOptions}. */
export type FlowPumpOptions = FlowRelayOptions;

/** @deprecated Use {@link CountName}. */
export type CountWord = Exclude<CountName, "scheduled" | "awaiting_children">;

/** @deprecated Use {@link JobRef}. */
export type FlowPlace = JobRef;

/** @deprecated Use {@link JobSchedulerInfo}. */
export type JobSchedulerFacts = JobSchedulerInfo;

/** @deprecated Use {@link RateLimitAlgorithm}. */
export type RateWay = RateLimitAlgorithm;

/** @deprecated Use {@link UniqueOptions}. */
export type SamenessOptions = UniqueOptions;

/** @deprecated Use `JobState`. */
export type StateAnswer = JobState;
