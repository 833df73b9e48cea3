/**
 * Checks the rerun of an order whose items are children of `children.run`, while its worker crashes: each changed item
 * is replaced once, after the old one's refund, and no other item is touched.
 */

import type * as Api from "../../../../src/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { applyRules } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";
import { playOn, type Stage } from "../../runner/stage.ts";

interface Item {
  readonly key: string;
  /** How far it has got when the order is rerun. A `committed` one waits after its commit. */
  readonly progress: "done" | "failed" | "charged" | "committed" | "unrefundable";
  readonly isChanged: boolean;
  readonly hasJobId: boolean;
  /** It is the child of a plain job. */
  readonly isNested: boolean;
}

interface Program {
  readonly seed: number;
  readonly items: readonly Item[];
  /** The rerun's first worker is killed after this many commands. */
  readonly crashAfter: number | undefined;
  readonly keepsCompleted: boolean;
}

/** `key` is the idempotency key, so a repeat after a crash is one effect. */
interface Effect {
  readonly what: "charge" | "refund" | "ship";
  readonly item: string;
  readonly price: number;
  readonly key: string;
}

interface Ledger {
  readonly effects: Effect[];
  price: number;
  hasCrashed: boolean;
  results?: Record<string, number>;
  outcome?: string;
}

const [OLD, NEW] = [10, 9];

function generate(seed: number): Program {
  const { chance, int, oneOf, times } = new Draw(seed, 1);
  const items = times<Item>(1, 3, (at) => ({
    key: `item-${at}`,
    progress: chance(0.15) ? oneOf("committed", "unrefundable") : oneOf("done", "failed", "charged", "charged"),
    isChanged: chance(0.7),
    hasJobId: chance(0.3),
    isNested: chance(0.3),
  }));
  return { seed, items, crashAfter: chance(0.8) ? int(5, 120) : undefined, keepsCompleted: chance() };
}

function handlerOf({ items }: Program, { api, prefix, target }: Stage, ledger: Ledger): Api.Handler {
  const queueName = `${prefix}orders`;
  const jobOf = (item: Item, quoted: number): Api.FlowJob => {
    const data = { ...item, price: item.isChanged ? quoted : OLD };
    // The order must outlast an item's failure, so that the others are still at work when it is rerun.
    const opts = {
      ...(item.hasJobId && !item.isNested && { jobId: item.key }),
      ...(item.progress === "failed" && { onFailure: "ignore" as const }),
    };
    const sale = { queueName, name: "sale", data };
    return item.isNested ? { queueName, name: "box", data, opts, children: [sale] } : { ...sale, opts };
  };
  return async ({ name, data }, { step, children }) => {
    if (name === "order") {
      const quoted = await step.run("quote", () => ledger.price);
      const check = () => (ledger.price === OLD ? Promise.reject(new Error("HTTP 503")) : undefined);
      const run = children.run<Record<string, number>>(
        Object.fromEntries(items.map((each) => [each.key, jobOf(each, quoted)])),
      );
      ledger.results = (await Promise.all([run, step.run("check", check, { backoff: target.unitMs })]))[0] as never;
      return;
    }
    const { key: item, price, progress } = data as Item & { price: number };
    if (name === "box") return price;
    const note = (what: Effect["what"], key: string) => {
      if (what === "refund" && progress === "unrefundable") throw new api.UnrecoverableError("Card closed");
      if (!ledger.effects.some((each) => each.what === what && each.key === key))
        ledger.effects.push({ what, item, price, key });
    };
    const undo = async ({ stepKey }: { stepKey: string }) => note("refund", stepKey);
    await step.run("charge", ({ key }) => note("charge", key), { undo });
    if (progress === "committed") await step.run("book", () => {}, { commit: true });
    if (progress === "failed" && price === OLD) throw new api.UnrecoverableError("No stock");
    if (progress !== "done" && price === OLD) await step.wait("go");
    await step.run("ship", ({ key }) => note("ship", key));
    return price;
  };
}

async function run(program: Program, stage: Stage): Promise<Ledger> {
  const { api, target, engine } = stage;
  const { unitMs } = target;
  const ledger: Ledger = { effects: [], price: OLD, hasCrashed: false };
  const name = `${stage.prefix}orders`;
  const queue = stage.closing(new api.Queue(name, { connection: engine, logger: SILENT }));
  const start = () => {
    const process = stage.newProcess({ latencyMs: 0 });
    const worker = new api.Worker(name, handlerOf(program, stage, ledger), {
      connection: process.connection,
      logger: SILENT,
      concurrency: 2,
      attempts: 1,
      lease: 40 * unitMs,
      heartbeatInterval: 10 * unitMs,
      crashLimit: 100,
      removeOnComplete: !program.keepsCompleted,
      workflows: { order: { ifExhausted: "block" } },
    });
    return { process, worker };
  };
  let current = start();
  const until = async (isReached: () => Promise<boolean>) => {
    for (const end = stage.now() + target.patienceMs; stage.now() < end && !(await isReached());)
      await stage.sleep(4 * unitMs);
  };
  try {
    const { id } = await queue.add("order", {}, { removeOnComplete: false });
    const blocked = async () => (await queue.getJob(id))?.blocked?.message;
    const isIdle = async () => !Object.values(await queue.getJobCounts("pending", "active")).some(Boolean);
    await until(async () => (await blocked()) !== undefined && (await isIdle()));
    await queue.pause();
    ledger.price = NEW;
    await queue.retry(id, { fromStep: "quote" });
    if (program.crashAfter !== undefined) {
      const { process, worker } = current;
      process.crashAfter(program.crashAfter, () => {
        ledger.hasCrashed = true;
        // This only stops timers, because no command reaches the server any more.
        void worker.close({ timeout: 0 }).catch(() => {});
        current = start();
      });
    }
    await queue.resume();
    const kept = program.items.filter(({ isChanged }) => !isChanged).map(({ key }) => key);
    await until(async () => {
      for (const job of await queue.getJobs("scheduled"))
        if (job.name === "sale" && kept.includes((job.data as Item).key))
          await queue.send(job.id, "go", undefined, { key: "go" });
      const isStuck = (await blocked())?.includes("cannot replace") === true;
      ledger.outcome = isStuck ? "blocked" : ((await blocked()) ?? (await queue.getState(id)));
      return (isStuck || ledger.outcome === "completed") && (await isIdle());
    });
  } finally {
    current.process.heal();
    await current.worker.close({ timeout: 0 });
  }
  return ledger;
}

const isStuck = ({ isChanged, progress }: Item) =>
  isChanged && (progress === "committed" || progress === "unrefundable");

function* blocksOnlyForWorkThatStands({ items }: Program, { outcome }: Ledger): Iterable<string> {
  const expected = items.some(isStuck) ? "blocked" : "completed";
  if (outcome !== expected) yield `the order is ${outcome} instead of ${expected}`;
}

/** A blocked order may have got any part of the way. */
function* itemsAreReplacedOnce({ items }: Program, { effects, outcome, results }: Ledger): Iterable<string> {
  for (const item of items) {
    const { key, progress, isChanged } = item;
    const ending = progress === "failed" || (isChanged && progress !== "done") ? "refund" : "ship";
    const all = [`charge ${OLD}`, `${ending} ${OLD}`, ...(isChanged ? [`charge ${NEW}`, `ship ${NEW}`] : [])];
    const seen = effects.filter((each) => each.item === key).map(({ what, price }) => `${what} ${price}`);
    const expected = all.slice(0, isStuck(item) ? 1 : outcome === "blocked" ? seen.length : all.length);
    if (seen.join() !== expected.join()) yield `${key} has had [${seen.join()}] instead of [${expected.join()}]`;
    const result = isChanged ? NEW : progress === "failed" ? undefined : OLD;
    if (outcome === "completed" && results?.[key] !== result) yield `${key} has returned ${results?.[key]}`;
  }
}

/** Its situations are the order's outcome, the kinds of effect, and `crash`. */
export const { checkSeeds: checkReplacements } = runnerOf({
  generate,
  play: (program, target) => playOn(target, program, (stage) => run(program, stage)),
  judge: (program, ledger) => applyRules({ blocksOnlyForWorkThatStands, itemsAreReplacedOnce }, program, ledger),
  situations: (_: Program, { effects, outcome = "", hasCrashed }: Ledger) => [
    outcome,
    ...effects.map(({ what }) => what),
    ...(hasCrashed ? ["crash"] : []),
  ],
});
