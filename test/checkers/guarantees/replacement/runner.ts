/** Runs a program, and keeps a ledger of what its workflows did. */

import type * as Api from "../../../../src/index.ts";
import { SimulatedProcess } from "../simulated-process.ts";
import { SILENT, type Stage, type Target } from "../target.ts";
import { JOB_ID, type Program } from "./program.ts";

/** Something that the workflow of request number `request` did. */
export interface Effect {
  readonly request: number;
  readonly did: "reserve" | "reserved" | "undo" | "undone" | `read ${string}`;
}

export interface Ledger {
  readonly effects: Effect[];
  /** The outcome of each request. */
  readonly outcomes: string[];
  /** The codes of the caller's warnings. */
  readonly warnings: unknown[];
}

/** The message that is sent after the last request. */
export const LAST_NOTE = "last";

/** How long the last workflow may take to read it, in units. */
const PATIENCE_UNITS = 1200;

export async function runProgram(program: Program, target: Target): Promise<Ledger> {
  const stage = target.open(program.seed);
  const ledger: Ledger = { effects: [], outcomes: [], warnings: [] };
  await stage.drive(run(program, target, stage, ledger));
  return ledger;
}

function sleep({ engine }: Stage, ms: number): Promise<void> {
  return new Promise((resolve) => engine.ports.clock.after(ms, resolve));
}

function handlerOf({ workMs, undoMs, undoFailures, hasShield }: Program, stage: Stage, ledger: Ledger): Api.Handler {
  return async ({ data }, { step }) => {
    const note = (did: Effect["did"]) => void ledger.effects.push({ request: data as number, did });
    const reserve = async () => {
      note("reserve");
      await sleep(stage, workMs);
      note("reserved");
    };
    const undo = async ({ attempt }: { readonly attempt: number }) => {
      note("undo");
      await sleep(stage, undoMs);
      if (attempt <= undoFailures) throw new Error("The provider is down");
      note("undone");
    };
    await step.version(1);
    await step.run("reserve", reserve, { undo });
    try {
      for (let count = 0; ; count++) {
        const message = await step.wait(`note ${count}`, { for: "note" });
        await step.run(`read ${count}`, () => note(`read ${String(message.data)}`));
      }
    } finally {
      if (hasShield) await step.shield((shielded) => shielded.wait("returned"));
    }
  };
}

async function run(program: Program, target: Target, stage: Stage, ledger: Ledger): Promise<void> {
  const { api } = target.build;
  const { engine } = stage;
  const name = `${stage.prefix}seats`;
  const logger: Api.Logger = { ...SILENT, warn: (_, fields) => void ledger.warnings.push(fields?.["code"]) };
  const { connection } = new SimulatedProcess({ api, engine, latencyMs: program.latencyMs, number: 0 });
  const queue = new api.Queue(name, { connection, logger });
  const options = { connection: engine, logger: SILENT, concurrency: 4, backoff: target.unitMs };
  const worker = new api.Worker(name, handlerOf(program, stage, ledger), options);
  try {
    if (program.isOrdered) await queue.lane("ordered").ordered(true);
    await makeRequests(program, stage, queue, ledger);
    const isDropped = ledger.outcomes.at(-1) === "duplicate";
    const last = program.requests.length - 1;
    const isOver = () =>
      isDropped
        ? ledger.warnings.length > 0
        : ledger.effects.some(({ request, did }) => request === last && did === `read ${LAST_NOTE}`);
    for (let units = 0; units < PATIENCE_UNITS && !isOver(); units++) await sleep(stage, target.unitMs);
  } finally {
    await Promise.all([worker.close({ timeout: 0 }), queue.close()]);
  }
}

async function makeRequests({ kind, requests }: Program, stage: Stage, queue: Api.Queue, ledger: Ledger) {
  const hasJobId = kind === "send with add" || "jobId" in requests[0]!.opts;
  const ids: string[] = [];
  const sends: Promise<unknown>[] = [];
  const current = () => (hasJobId ? JOB_ID : ids.at(-1)!);
  for (const [at, { afterMs, opts, sendsMessages }] of requests.entries()) {
    await sleep(stage, afterMs);
    if (at > 0) {
      if (sendsMessages) sends.push(queue.send(current(), "note", `before ${at}`, { key: `before ${at}` }));
      await queue.cancel(current());
      if (sendsMessages) sends.push(queue.send(current(), "note", `between ${at}`));
    }
    if (kind === "send with add") {
      const add = { name: "book", data: at, opts };
      ledger.outcomes.push(await queue.send(JOB_ID, "note", `first ${at}`, { add, key: `first ${at}` }));
    } else {
      const { id, outcome } = await queue.add("book", at, opts);
      ids.push(id);
      ledger.outcomes.push(outcome);
    }
  }
  await Promise.all(sends);
  await queue.send(current(), "note", LAST_NOTE);
  for (const id of hasJobId ? [JOB_ID] : ids) await queue.send(id, "returned", {});
}
