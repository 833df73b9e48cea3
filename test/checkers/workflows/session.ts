/** What the parts of the player share while one program runs: the clock, the history, counters and the codec. */

import type * as Api from "../../../src/index.ts";
import type { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import type { SimulatedProcess } from "../../support/simulated-process.ts";
import { CALLER, EventLoops } from "../guarantees/freezes.ts";
import type { Stage } from "../runner/stage.ts";
import type { Target } from "../runner/target.ts";
import type { History, Report } from "./history.ts";
import { type Blip, hasOwnCodec, JOB_ATTEMPTS, type Program, type QueueName } from "./program.ts";
import { SandboxModules } from "./sandbox-modules.ts";
import { StoreWitness } from "./store-witness.ts";

export class Session {
  readonly program: Program;
  readonly target: Target;
  readonly stage: Stage<Report>;
  readonly api: typeof Api;
  readonly jobOptions: Api.JobOptions;
  readonly queueNames: readonly QueueName[];
  readonly sandboxes: SandboxModules | undefined;
  /** The blips that have not struck yet. */
  readonly blips = new Set<Blip>();
  readonly loops: EventLoops | undefined;
  readonly #witness: StoreWitness | undefined;
  readonly #counts = new Map<string, number>();

  constructor(program: Program, stage: Stage<Report>) {
    const { target } = stage;
    this.program = program;
    this.target = target;
    this.stage = stage;
    this.api = stage.api;
    const { unitMs, timeout = 0 } = program;
    // A definition keeps completed workflows by default.
    const kept = program.versioning?.isDefined ? {} : { removeOnComplete: false };
    this.jobOptions = { attempts: JOB_ATTEMPTS, backoff: unitMs, timeout, ...kept };
    this.queueNames = program.hasOneQueue ? ["main"] : ["main", "side"];
    this.sandboxes = program.sandbox && new SandboxModules();
    this.loops = program.freezing && new EventLoops(program.freezing, this.stage.engine, this.report);
    this.#witness = program.hasReplica ? new StoreWitness(this.store) : undefined;
  }

  get store(): EmbeddedEngine["adapter"] {
    return (this.stage.engine as EmbeddedEngine).adapter;
  }

  get sinkQueue(): string {
    return `${this.stage.prefix}sink`;
  }

  history(): History {
    const fromSandboxes = this.sandboxes?.takeEvents() ?? [];
    this.stage.events.push(...fromSandboxes);
    if (fromSandboxes.length > 0) this.stage.events.sort((one, other) => one.at - other.at);
    const isDisrupted = this.stage.onSetUp !== undefined;
    return { events: this.stage.events, hasExactTiming: this.target.isVirtual && !isDisrupted, isDisrupted };
  }

  readonly report = (report: Report): void => {
    this.stage.record(this.#witness?.annotate(report) ?? report);
  };

  readonly count = (name: string): number => {
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    return count;
  };

  newProcess(name = CALLER): SimulatedProcess {
    const { latencyMs = 0 } = this.program;
    return this.stage.newProcess({ latencyMs, number: this.count("process"), loop: this.loops?.of(name) });
  }

  /** Call it when something with a timeout begins, and call the function that it returns if that times out. */
  watchTimeout(of: string, process: string): (timeoutMs: number) => void {
    const startedAt = this.stage.now();
    return (timeoutMs) => {
      if (this.program.freezing === undefined) return;
      this.report({ type: "timeout", of, process, afterMs: this.stage.now() - startedAt, timeoutMs });
    };
  }

  /** JSON through an outside service, if the program needs one. Only workers meet its blips. */
  codecOption(user: "worker" | "operator"): { codec?: Api.Codec } {
    const strikes = (blip: Blip) => user === "worker" && this.blips.delete(blip);
    const encode = async (value: unknown) => {
      if (strikes("encode")) throw new Error("The key service is away");
      return JSON.stringify(value ?? null);
    };
    const decode = async (bytes: Uint8Array): Promise<unknown> => {
      if (strikes("stalled decode")) await new Promise(() => {});
      if (strikes("decode")) throw new Error("The key service is away");
      const text = new TextDecoder().decode(bytes);
      if (text === '"unreadable"') throw new Error("The message is unreadable");
      return JSON.parse(text);
    };
    return hasOwnCodec(this.program) ? { codec: { name: "remote", encode, decode } } : {};
  }
}
