/** Several queues on one store, with flow producers, workers and relays, on virtual time. */

import { onTestFinished } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { FlowProducerCore, type FlowProducerOptions } from "../../../../src/features/queue/flow-producer.ts";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { Handler, Handlers } from "../../../../src/features/worker/handler/handler-types.ts";
import { WorkerCore } from "../../../../src/features/worker/worker.ts";
import type { WorkerOptions } from "../../../../src/features/worker/worker-options.ts";
import { dumpQueue } from "../../../../src/integrations/testing/dump.ts";
import { checkInvariants } from "../../../../src/integrations/testing/invariants.ts";
import type { RemoteEngine } from "../worker/remote-engine.ts";
import { VirtualWorld } from "../worker/virtual-world.ts";

export class FlowWorld extends VirtualWorld {
  readonly jobs = new Jobs(this.engine.store);
  readonly #producers: FlowProducerCore[] = [];

  producer(options: FlowProducerOptions = {}, engine: RemoteEngine = this.engine): FlowProducerCore {
    const producer = new FlowProducerCore({ engine, release: async () => {} }, { node: 1, ...options });
    this.#producers.push(producer);
    return producer;
  }

  /** A worker of its own process. */
  worker(queue: string, handler: Handler | Handlers, options: WorkerOptions = {}, engine = this.engine): WorkerCore {
    const worker = new WorkerCore(queue, handler, { engine, release: async () => {} }, options);
    this.workers.push(worker);
    return worker;
  }

  queue(name: string): QueueCore {
    return new QueueCore(name, { engine: this.engine.store, release: async () => {} }, { node: 2 });
  }

  async violations(...queues: readonly string[]): Promise<unknown[]> {
    return (await Promise.all(queues.map((queue) => checkInvariants(this.engine.store, queue)))).flat();
  }

  /** The keys of jobs and of flows that a queue has. */
  async flowKeys(queue: string): Promise<string[]> {
    const keys = (await dumpQueue(this.engine.store, queue)).map(({ key }) => key.slice(`emq:{${queue}}:`.length));
    return keys.filter((key) => /^(?:job:|flow:|awaiting)/.test(key)).sort();
  }

  protected override closeOthers(): Promise<void>[] {
    return this.#producers.map((producer) => producer.close());
  }
}

/** Returns a world that is closed when the test ends. */
export function openFlowWorld(): FlowWorld {
  const world = new FlowWorld();
  onTestFinished(() => world.closeAll());
  return world;
}
