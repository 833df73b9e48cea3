/** Follows the upgrade page on a fleet of the latest release, under load, and keeps a ledger of every effect. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../../support/until.ts";
import { usePythonClients } from "./python-clients.ts";
import { type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "./release.ts";
import { closing, PATIENCE, startServe, startValkey, tempFolder } from "./resources.ts";

const current = currentBuild();
const { python, envOf } = usePythonClients();
const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The effects that each process must have had before the next one is replaced. */
const EFFECTS_PER_STAGE = 40;

/** Producers pause above this many missing effects, which bounds the backlog on a slow machine. */
const OWED_MAX = 400;

/** Prints each effect. The argument is the declared concurrency. */
const NODE_WORKER = `
  const { closeOnSignal, defineQueue, Worker } = require("echomq");
  const effect = async (name, { n }) => {
    await require("node:timers/promises").setTimeout(5);
    require("node:fs").writeSync(1, name + " " + n + "\\n");
  };
  const shop = defineQueue("shop", {
    jobs: { mail: {}, flaky: { opts: { backoff: "5ms" } }, webhook: {}, refused: {} },
    workflows: { order: { ifExhausted: "block" } },
    lane: ({ n }) => "tenant-" + (n % 5),
    limits: { concurrency: Number(process.argv[1]) },
  });
  const worker = new Worker(shop, {
    mail: ({ data }) => effect("mail", data),
    webhook: ({ data }) => effect("webhook", data),
    async flaky({ data, attempt }) {
      if (attempt === 1) throw new Error("busy");
      await effect("flaky", data);
    },
    async refused({ data }) {
      await effect("refused", data);
      throw new (require("echomq").UnrecoverableError)("no");
    },
    async order({ data }, { step }) {
      await step.run("charge", () => effect("charge", data), { undo: () => effect("refund", data) });
      await step.sleep("wait", "30ms");
      await step.call("score", { queueName: "models", name: "score", data });
      await step.run("ship", () => effect("ship", data));
    },
  }, { concurrency: 8 });
  worker.on("failed", () => {});
  closeOnSignal([worker]);
`;

/** Has taken the upgrade step that lets running jobs finish at a signal. */
const PYTHON_WORKER = `
import os
from echomq import Worker
def score(job):
    os.write(1, f"score {job.data['n']}\\n".encode())
Worker("models", {"score": score}, concurrency=4, shutdown_timeout=25).run()
`;

/** What each round of a producer causes. */
const EFFECTS = ["mail", "flaky", "webhook", "refused", "charge", "score", "ship"];

class Fleet {
  readonly ledger: string[] = [];
  rounds = 0;
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  /** Resolves once the worker is busy, to a function that stops it as a platform does. */
  async startWorker(language: "Node.js" | "Python", build: Build, concurrency = 16): Promise<() => Promise<void>> {
    const [file, args] =
      language === "Python"
        ? [python, ["-c", PYTHON_WORKER]]
        : [process.execPath, ["-e", NODE_WORKER, String(concurrency)]];
    const child = spawn(file, args, { cwd: build.folder, env: envOf(build, this.#url) });
    onTestFinished(() => void child.kill("SIGKILL"));
    const closed = once(child, "close");
    let [effects, log] = [0, ""];
    child.stderr.on("data", (text) => (log += String(text)));
    createInterface(child.stdout).on("line", (line) => {
      this.ledger.push(line);
      effects += 1;
    });
    await until(
      () => effects >= EFFECTS_PER_STAGE || child.exitCode !== null,
      () => log,
    );
    expect(child.exitCode, log).toBeNull();
    return async () => {
      child.kill("SIGTERM");
      expect(await closed, log).toEqual([0, null]);
    };
  }

  /** Adds by name, so without lanes, and delivers each round's webhook again in the next round. */
  startProducer(build: Build): () => Promise<void> {
    const queue = closing(new build.api.Queue("shop", { connection: this.#url, logger, retryOnDisconnect: true }));
    const onlyOnce = (id: string): object =>
      build === current ? { deduplication: { id, ttl: "1d" } } : { idempotencyKey: id };
    const stopping = new AbortController();
    const produce = async () => {
      while (!stopping.signal.aborted) {
        await pause(5);
        if (this.rounds * EFFECTS.length - this.ledger.length > OWED_MAX) continue;
        const n = this.rounds++;
        await Promise.all([
          ...["mail", "flaky", "refused", "order"].map((name) => queue.add(name, { n })),
          ...[n, Math.max(n - 1, 0)].map((event) => queue.add("webhook", { n: event }, onlyOnce(`event-${event}`))),
        ]);
      }
    };
    const stopped = produce();
    const stop = async () => {
      stopping.abort();
      await stopped;
    };
    onTestFinished(stop);
    return stop;
  }

  async keepBusy(): Promise<void> {
    const goal = this.rounds + EFFECTS_PER_STAGE;
    await until(() => this.rounds >= goal);
  }
}

it.each(["Valkey", "echomq serve"])(
  `a rolling upgrade from ${LATEST_RELEASE} on %s loses and repeats nothing`,
  async (kind) => {
    const old = await releasedBuild(LATEST_RELEASE);
    const folder = tempFolder();
    const server = await (kind === "Valkey" ? startValkey() : startServe(old, folder));
    const fleet = new Fleet(server.url);
    const stopOldProducer = fleet.startProducer(old);
    const languages = ["Node.js", "Python", "Node.js"] as const;
    const oldWorkers = await Promise.all(languages.map((language) => fleet.startWorker(language, old)));

    if (kind !== "Valkey") {
      await server.stop();
      await startServe(current, folder);
      await fleet.keepBusy();
    }
    const newWorkers: (() => Promise<void>)[] = [];
    for (const [at, language] of languages.entries()) {
      newWorkers.push(await fleet.startWorker(language, current));
      await oldWorkers[at]!();
    }
    const stopNewProducer = fleet.startProducer(current);
    await fleet.keepBusy();
    await stopOldProducer();
    // The page says to change limits in a later deploy.
    for (const at of [0, 2]) {
      const replacement = await fleet.startWorker("Node.js", current, 12);
      await newWorkers[at]!();
      newWorkers[at] = replacement;
    }
    await fleet.keepBusy();
    await stopNewProducer();

    const shop = closing(new current.api.Queue("shop", { connection: server.url, logger }));
    const left = { pending: 0, active: 0, scheduled: 0, dead: fleet.rounds };
    await expect.poll(() => fleet.ledger.length, PATIENCE).toBeGreaterThanOrEqual(fleet.rounds * EFFECTS.length);
    await expect.poll(() => shop.getJobCounts(), PATIENCE).toMatchObject(left);
    await expect.poll(() => shop.limits(), PATIENCE).toMatchObject({ concurrency: 12 });
    await Promise.all(newWorkers.map((stop) => stop()));
    const wanted = Array.from({ length: fleet.rounds }, (_, n) => EFFECTS.map((name) => `${name} ${n}`)).flat();
    expect(fleet.ledger.toSorted()).toEqual(wanted.toSorted());
    expect((await shop.doctor()).findings).toEqual([]);
  },
);
