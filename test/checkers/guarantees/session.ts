/** What the parts of the player share while one program runs: the clock, the history and the caller's objects. */

import type * as Api from "../../../src/index.ts";
import { SILENT } from "../../support/silent-logger.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import type { Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import { CALLER, EventLoops } from "./freezes.ts";
import type { JobData } from "./handler.ts";
import type { Event, Report, Sighting } from "./history.ts";
import { derivesLanes, JOB_NAMES, type Options, type Program, QUEUES, type QueueName } from "./program.ts";

export const UNFINISHED = "pending active scheduled awaiting_children";

const SCHEMA: Api.StandardSchema = {
  "~standard": {
    version: 1,
    vendor: "checker",
    validate: (value) => ((value as JobData).isInvalid ? { issues: [{ message: "invalid" }] } : { value }),
  },
};

/** Its default makes a definition store other data than the caller has passed. */
const SCHEMA_WITH_DEFAULT: Api.StandardSchema = {
  "~standard": {
    ...SCHEMA["~standard"],
    validate(value) {
      const { filled = true } = value as { readonly filled?: boolean };
      return SCHEMA["~standard"].validate({ ...(value as object), filled });
    },
  },
};

export class Session {
  readonly program: Program;
  readonly target: Target;
  readonly stage: Stage<Report>;
  readonly api: typeof Api;
  readonly events: Event[];
  readonly report: (report: Report) => void;
  /** The process that adds jobs and acts as the operator. */
  readonly caller: SimulatedProcess;
  readonly queues: Record<QueueName, Api.Queue>;
  readonly flows: Api.FlowProducer;
  /** The same queues, without injected faults or latency. */
  readonly observers: Record<QueueName, Api.Queue>;
  /** The `queues` option of whatever adds flows. */
  readonly flowQueues: Record<string, Api.FlowQueueOptions>;
  readonly loops: EventLoops | undefined;
  readonly #logger: Api.Logger = {
    ...SILENT,
    warn: (message, fields) => {
      const queue = /the workers of "(.*)" run without limits/.exec(message)?.[1]?.slice(this.stage.prefix.length);
      if (queue !== undefined) this.report({ type: "limits missing", queue });
      if (fields?.["consequence"] !== "parent_gave_up") return;
      this.report({ type: "retried without parent", ids: fields["ids"] as string[], count: fields["count"] as number });
    },
  };

  constructor(program: Program, stage: Stage<Report>) {
    this.program = program;
    this.target = stage.target;
    this.stage = stage;
    this.api = stage.api;
    this.events = stage.events;
    this.report = stage.record;
    this.loops = program.freezing && new EventLoops(program.freezing, this.stage.engine, this.report);
    this.caller = this.newProcess();
    const options: Options = { ...program.queueOptions };
    if (options["schemas"]) options["schemas"] = Object.fromEntries(JOB_NAMES.map((name) => [name, SCHEMA]));
    if (options["messageSchemas"]) options["messageSchemas"] = { go: SCHEMA };
    const { schemas, defaultJobOptions, retryOnDisconnect } = options;
    const { connection } = this.caller;
    this.queues = program.isDefined
      ? this.#openDefined({ ...options, connection })
      : this.#openQueues({ ...options, connection });
    // The rules are about what is in memory. Releases without history refuse the option.
    const inMemory = "Archiver" in this.api && ({ history: false } as const);
    this.observers = this.#openQueues({ connection: this.stage.engine, ...inMemory });
    const shared = { schemas, defaultJobOptions } as Api.FlowQueueOptions;
    this.flowQueues = Object.fromEntries(QUEUES.map((queue) => [this.stage.prefix + queue, shared]));
    const producer = { connection, logger: SILENT, queues: this.flowQueues, retryOnDisconnect };
    this.flows = new this.api.FlowProducer(producer as Api.FlowProducerOptions);
  }

  /** Whether the program runs through an outage or a failover. */
  get isDisrupted(): boolean {
    return this.stage.onSetUp !== undefined;
  }

  /** Whether calls take a known time, so that deadlines can be checked. */
  get hasExactTiming(): boolean {
    return this.target.isVirtual && !this.isDisrupted;
  }

  newProcess(name = CALLER): SimulatedProcess {
    return this.stage.newProcess({ latencyMs: this.program.latencyMs ?? 0, loop: this.loops?.of(name) });
  }

  /** Lists the jobs in the space-separated `states`. */
  async list(queue: QueueName, states: string, { isWhole = false } = {}): Promise<Sighting[]> {
    const state = states.split(" ") as Api.ListedState[];
    let page = await this.observers[queue].searchJobs({ state }, { limit: 1000 });
    const jobs = [...page.jobs];
    while (page.cursor !== undefined) {
      if (!isWhole) break;
      page = await this.observers[queue].searchJobs({ state }, { limit: 1000, cursor: page.cursor });
      jobs.push(...page.jobs);
    }
    return jobs.map(({ id, state }) => ({ id, queue, state }));
  }

  async close(): Promise<void> {
    const all = [this.flows, ...Object.values(this.queues), ...Object.values(this.observers)];
    await Promise.all(all.map((each) => each.close({ timeout: 0 })));
  }

  /**
   * The definition for workers. It has no workflow, so that batch workers can use it too. `otherLane` takes the jobs
   * whose data names no lane.
   */
  definitionOf(queue: QueueName, more: Options = {}, otherLane?: string): Api.QueueDefinition {
    const job = this.program.queueOptions?.["schemas"] ? { data: SCHEMA_WITH_DEFAULT } : {};
    const jobs = Object.fromEntries(JOB_NAMES.map((name) => [name, job]));
    const lane = (data: unknown) => ((data as JobData).opts?.["lane"] as string | undefined) ?? otherLane;
    const tags = (data: unknown) => (data as JobData).opts?.["tags"] as string[] | undefined;
    const lanes = derivesLanes(this.program) ? { lane } : {};
    return this.api.defineQueue(this.stage.prefix + queue, { jobs, ...lanes, tags, ...more }) as never;
  }

  #openDefined({
    schemas: _,
    messageSchemas,
    defaultJobOptions = {},
    ...options
  }: Options): Record<QueueName, Api.Queue> {
    const workflows = { unused: { messages: { go: messageSchemas ? SCHEMA : this.api.typed() } } };
    const limits = this.program.declaredLimits && { limits: this.program.declaredLimits };
    const open = (queue: QueueName) =>
      new this.api.Queue(this.definitionOf(queue, { workflows, defaultJobOptions, ...limits }), {
        ...options,
        logger: this.#logger,
      }) as Api.Queue;
    return { a: open("a"), b: open("b") };
  }

  #openQueues(options: Api.QueueOptions): Record<QueueName, Api.Queue> {
    const open = (queue: QueueName) =>
      new this.api.Queue(this.stage.prefix + queue, { ...options, logger: this.#logger });
    return { a: open("a"), b: open("b") };
  }
}
