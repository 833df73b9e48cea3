/** Follows the upgrade page from the latest release and back, under load, and keeps a ledger of every effect. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../../support/until.ts";
import { expectNoDamage } from "./doctor.ts";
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

/** The workflows of each queue that wait through a whole deploy. Every second one is cancelled afterwards. */
const BOOKINGS = 10;

/** Prints each effect. The argument is the declared concurrency. */
const NODE_WORKER = `
  const { closeOnSignal, defineQueue, typed, Worker } = require("echomq");
  const effect = async (name, { n }) => {
    await require("node:timers/promises").setTimeout(5);
    require("node:fs").writeSync(1, name + " " + n + "\\n");
  };
  const booking = async ({ data }, { step }) => {
    await step.run("reserve", () => effect("reserve", data), { undo: () => effect("release", data) });
    await step.wait("confirm");
    await step.call("score", { queueName: "models", name: "score", data });
    await step.run("issue", () => effect("issue", data));
  };
  const shop = defineQueue("shop", {
    jobs: { mail: {}, flaky: { opts: { backoff: "5ms" } }, webhook: {}, refused: {} },
    workflows: {
      order: { ifExhausted: "block" },
      booking: { ifExhausted: "block", messages: { confirm: typed() } },
    },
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
    booking,
  }, { concurrency: 8 });
  const workers = [worker, new Worker("by-name", { booking })];
  for (const each of workers) each.on("failed", () => {});
  closeOnSignal(workers);
`;

/** Lets its running jobs finish at a signal. */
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
  /** The effects that the bookings must have had by now, or are about to have. */
  readonly #booked: string[] = [];
  /** Bookings count down, so that no round has the same number. */
  #lastBooking = 0;
  #cancelledPerQueue = 0;
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  get #owed(): number {
    return this.rounds * EFFECTS.length + this.#booked.length - this.ledger.length;
  }

  #queue(build: Build, name: string) {
    return closing(new build.api.Queue(name, { connection: this.#url, logger, retryOnDisconnect: true }));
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
    const queue = this.#queue(build, "shop");
    const onlyOnce = (id: string) => ({ deduplication: { id, ttl: "1d" } }) as const;
    const stopping = new AbortController();
    const produce = async () => {
      while (!stopping.signal.aborted) {
        await pause(5);
        if (this.#owed > OWED_MAX) continue;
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

  /** Resolves once new bookings wait for their message, to a function that confirms or cancels each of them. */
  async startBookings(build: Build): Promise<(build: Build) => Promise<void>> {
    const bookings = new Map<string, number[]>();
    for (const name of ["shop", "by-name"]) {
      const queue = this.#queue(build, name);
      const numbers = Array.from({ length: BOOKINGS }, () => --this.#lastBooking);
      bookings.set(name, numbers);
      const start = async (n: number) => {
        this.#booked.push(`reserve ${n}`);
        const { id } = await queue.add("booking", { n }, { jobId: `booking${n}` });
        const wait: unknown = expect.objectContaining({ name: "confirm" });
        await expect.poll(() => queue.getSteps(id), PATIENCE).toContainEqual(wait);
      };
      await Promise.all(numbers.map(start));
    }
    return async (later) => {
      for (const [name, numbers] of bookings) {
        const queue = this.#queue(later, name);
        for (const n of numbers) {
          if (n % 2 === 0) {
            this.#booked.push(`score ${n}`, `issue ${n}`);
            expect(await queue.send(`booking${n}`, "confirm", {})).toBe("sent");
          } else {
            this.#booked.push(`release ${n}`);
            expect(await queue.cancel(`booking${n}`)).toBe("marked");
          }
        }
      }
      this.#cancelledPerQueue += BOOKINGS / 2;
    };
  }

  async keepBusy(): Promise<void> {
    const goal = this.rounds + EFFECTS_PER_STAGE;
    await until(() => this.rounds >= goal);
  }

  /** Waits until the workers have caught up with the stopped producers, and the declared limit is stored. */
  async expectIdle(concurrency: number): Promise<void> {
    const [shop, byName] = [this.#queue(current, "shop"), this.#queue(current, "by-name")];
    const left = { pending: 0, active: 0, scheduled: 0, dead: this.#cancelledPerQueue };
    await expect.poll(() => this.#owed, PATIENCE).toBeLessThanOrEqual(0);
    await expect.poll(() => shop.getJobCounts(), PATIENCE).toMatchObject({ ...left, dead: left.dead + this.rounds });
    await expect.poll(() => byName.getJobCounts(), PATIENCE).toMatchObject(left);
    await expect.poll(() => shop.limits(), PATIENCE).toMatchObject({ concurrency });
  }

  /** Expects every effect exactly once, and no damage. */
  async expectBalanced(build: Build): Promise<void> {
    const wanted = Array.from({ length: this.rounds }, (_, n) => EFFECTS.map((name) => `${name} ${n}`)).flat();
    expect(this.ledger.toSorted()).toEqual([...wanted, ...this.#booked].toSorted());
    for (const name of ["shop", "by-name", "models"])
      await expectNoDamage(this.#queue(build, name), { connection: this.#url });
  }
}

it.each(["Valkey", "echomq serve"])(
  `a rolling upgrade from ${LATEST_RELEASE} on %s, and its rollback, lose and repeat nothing`,
  async (kind) => {
    const old = await releasedBuild(LATEST_RELEASE);
    const folder = tempFolder();
    const server = await (kind === "Valkey" ? startValkey() : startServe(old, folder));
    const fleet = new Fleet(server.url);
    const stopOldProducer = fleet.startProducer(old);
    const languages = ["Node.js", "Python", "Node.js"] as const;
    const oldWorkers = await Promise.all(languages.map((language) => fleet.startWorker(language, old)));
    const finishOldBookings = await fleet.startBookings(old);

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
    await finishOldBookings(current);
    // The page says to change limits in a later deploy.
    for (const at of [0, 2]) {
      const replacement = await fleet.startWorker("Node.js", current, 12);
      await newWorkers[at]!();
      newWorkers[at] = replacement;
    }
    await fleet.keepBusy();
    await stopNewProducer();
    await fleet.expectIdle(12);
    await fleet.expectBalanced(current);

    // The rollback replaces the producers first, and leaves `echomq serve` as it is.
    const stopLastNewProducer = fleet.startProducer(current);
    const finishNewBookings = await fleet.startBookings(current);
    await fleet.keepBusy();
    const stopRestoredProducer = fleet.startProducer(old);
    await fleet.keepBusy();
    await stopLastNewProducer();
    const restoredWorkers: (() => Promise<void>)[] = [];
    for (const [at, language] of languages.entries()) {
      restoredWorkers.push(await fleet.startWorker(language, old, 12));
      await newWorkers[at]!();
    }
    await finishNewBookings(old);
    await fleet.keepBusy();
    await stopRestoredProducer();
    await fleet.expectIdle(12);
    await Promise.all(restoredWorkers.map((stop) => stop()));
    await fleet.expectBalanced(old);
  },
);
