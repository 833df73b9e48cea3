/**
 * A store in this process that the tool takes for a server, so that its words can be tested without one.
 */

import type { OpenEngine } from "../../../src/cli/connection/open-server.ts";
import type { Engine } from "../../../src/core/engine/engine.ts";
import { Jobs } from "../../../src/features/command/job-commands.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { QUEUES_KEY } from "../../../src/protocol/key-names.ts";
import { nodePorts } from "../../../src/runtime/platform/node-ports.ts";
import { EmbeddedEngine } from "../../../src/storage/embedded/embedded-engine.ts";
import { type Ran, type RanJson, type RunOptions, run, runJson } from "./run.ts";

export interface Store {
  readonly engine: EmbeddedEngine;
  readonly jobs: Jobs;
  readonly queue: QueueCore;
  readonly openEngine: OpenEngine;
  /** Runs a command on the store. */
  run(args: readonly string[], options?: RunOptions): Promise<Ran>;
  runJson(args: readonly string[], options?: RunOptions): Promise<RanJson>;
  /** Adds a job, fails it until it is dead, and returns its ID. */
  addDead(): Promise<string>;
}

/** A store of its own with one queue, `mail`, which is there without a job unless `isBare` is set. */
export function setupStore({ isBare = false }: { readonly isBare?: boolean } = {}): Store {
  const engine = new EmbeddedEngine({ ports: { ...nodePorts(), logger: new RecordingLogger() } });
  // Calls of one engine keep their order, so every command that a test runs comes behind it.
  if (!isBare) void engine.command(["SADD", QUEUES_KEY, "mail"]);
  const queue = new QueueCore("mail", { engine, release: () => Promise.resolve() });
  const jobs = new Jobs(engine);
  // A command ends its engine; the store outlives it.
  const openEngine: OpenEngine = ({ logger }) => lasting(engine, logger);
  const env = { ECHOMQ_URL: "valkey://store" };
  return {
    engine,
    jobs,
    queue,
    openEngine,
    run: (args, options) => run(args, { env, openEngine, ...options }),
    runJson: (args, options) => runJson(args, { env, openEngine, ...options }),
    async addDead() {
      const { id } = await queue.add("welcome", { to: "ada" });
      const claimed = await jobs.claim("mail", 30_000);
      await jobs.retry("mail", id, claimed?.attempts ?? 0, { delayMs: 0, maxAttempts: 1, error: "no such address" });
      return id;
    },
  };
}

/** The same engine, protected from being closed. */
export function lasting(engine: Engine, logger: Engine["ports"]["logger"]): Engine {
  return {
    kind: engine.kind,
    wireVersion: engine.wireVersion,
    ports: { ...engine.ports, logger },
    get state() {
      return engine.state;
    },
    ready: () => engine.ready(),
    act: (command, keys, args) => engine.act(command, keys, args),
    command: (parts) => engine.command(parts),
    listenForWake: (key, listener) => engine.listenForWake(key, listener),
    listenForEntries: (key, listener) => engine.listenForEntries(key, listener),
    subscribe: (channel, onMessage) => engine.subscribe(channel, onMessage),
    onState: (listener) => engine.onState(listener),
    close: () => Promise.resolve(),
  };
}
