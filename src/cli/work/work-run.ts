/**
 * The worker lifecycle of `echomq work`.
 *
 * A signal or lost stdout closes the worker: active jobs finish or are requeued at the deadline. A permanent error
 * (wrong password or protocol version) stops it immediately. An unreachable server is retried.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { passive } from "../../core/support/emitter.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { errorText } from "../../core/support/error-text.ts";
import { loggedError, loggedHeadline } from "../../core/support/logged-error.ts";
import type { UntypedQueue } from "../../features/job/definition.ts";
import { innermostHeadline, withCause } from "../../features/job/error-line.ts";
import { HandlerHost } from "../../features/worker/handler/handler-host.ts";
import type { WorkerHealth } from "../../features/worker/reporting/worker-health.ts";
import { WorkerCore } from "../../features/worker/worker.ts";
import type { WorkerOptions } from "../../features/worker/worker-options.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { publishConnectionState, publishWorkerEvents } from "../../runtime/telemetry/node-diagnostics.ts";
import { CliError } from "../cli-error.ts";
import { EXIT } from "../exit-codes.ts";
import type { Host, InterruptSignal } from "../host.ts";
import { printable } from "../terminal/printable.ts";
import type { ModuleHandlers } from "./handler-module.ts";

/** Why the worker closed. `SIGPIPE` represents unwritable output. */
export type WorkSignal = InterruptSignal | "SIGPIPE";

/** Job outcomes in this process. */
export interface WorkTally {
  completed: number;
  /** Failed attempts that will be retried. */
  retries: number;
  dead: number;
  /** Leases that expired before acknowledgement. */
  lost: number;
}

/** Dependencies and options of a {@link WorkRun}. */
export interface WorkRunOptions {
  readonly queue: string | UntypedQueue;
  readonly handler: ModuleHandlers | HandlerHost;
  readonly engine: Engine;
  readonly host: Host;
  readonly worker: WorkerOptions;
  /** How long handlers may take after the first signal, in ms. */
  readonly closeMs: number;
  /** Called for each failed attempt of a handler. Without it, the worker logs them. */
  readonly onNote: ((note: { readonly kind: "retry" | "dead"; readonly text: string }) => void) | undefined;
}

/** Runs a worker from startup to shutdown. */
export class WorkRun {
  readonly tally: WorkTally = { completed: 0, retries: 0, dead: 0, lost: 0 };
  readonly #options: WorkRunOptions;
  readonly #worker: WorkerCore;

  /** Does not claim jobs yet. Throws EchoMQError for an invalid queue name or option. */
  constructor(options: WorkRunOptions) {
    const { queue, handler, engine, worker } = options;
    this.#options = options;
    this.#worker = new WorkerCore(queue, handler, borrowed(engine), { ...worker, autorun: false });
    publishConnectionState(engine);
    publishWorkerEvents(this.#worker, engine.ports.clock);
    this.#worker.on("completed", () => this.tally.completed++);
    this.#worker.on("lease-lost", () => this.tally.lost++);
    const onFailed = (job: { readonly id: string; readonly name: string }, error: unknown, outcome: string): void => {
      const kind = outcome === "dead" ? "dead" : "retry";
      if (kind === "dead") this.tally.dead++;
      else this.tally.retries++;
      const why = withCause(loggedHeadline(error), innermostHeadline(errorText(loggedError(error))));
      options.onNote?.({ kind, text: `${job.id} ${printable(job.name)}: ${printable(why)}` });
    };
    this.#worker.on("failed", options.onNote === undefined ? passive(onFailed) : onFailed);
  }

  health(): WorkerHealth {
    return this.#worker.health();
  }

  /** Runs until a signal arrives, closes the worker and returns the signal. A second signal exits the process. */
  async untilSignal(): Promise<WorkSignal> {
    const { host, engine, closeMs, handler } = this.#options;
    let signal: WorkSignal | undefined;
    const { promise: signalled, resolve } = Promise.withResolvers<WorkSignal>();
    const onSignal = (name: WorkSignal) => {
      signal = name;
      resolve(name);
    };
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(host.onInterrupt((name) => (signal === undefined ? onSignal(name) : host.abandon(EXIT.interrupted))));
    cleanUp.defer(host.onOutputLost(() => onSignal("SIGPIPE")));
    cleanUp.defer(() => this.#worker.close({ timeout: closeMs }));
    if (handler instanceof HandlerHost) await Promise.race([signalled, handler.ready().catch(rejectModule)]);
    if (signal !== undefined) return signal;
    void this.#worker.run();
    // A worker can fail to start on a healthy connection, if its ACL forbids storing the declared limits.
    return await Promise.race([signalled, rejection(engine), this.#worker.waitUntilReady().then(() => signalled)]);
  }
}

function rejectModule(cause: unknown): never {
  throw new CliError("failed", printable(causeText(cause)), { code: "bad_module", cause });
}

/** Rejects when the engine fails permanently, but not during an outage. */
function rejection(engine: Engine): Promise<never> {
  return new Promise((_, reject) => {
    const send = () => void engine.ready().catch(reject);
    send();
    engine.onState((state) => {
      if (state === "down") send();
    });
  });
}
