/** The shop's providers, definition and handlers. A sandbox loads this file on its own, so it imports no other. */

import { appendFileSync, readFileSync } from "node:fs";
import type * as Api from "../../../../src/index.ts";
import type { Program } from "./generator.ts";

export type Effect = "charge" | "refund" | "ship" | "void" | "receipt" | "repair";

/** A refund has the key of its charge. A voiding and a receipt have that of their parcel. */
export interface Entry {
  readonly effect: Effect;
  readonly key: string;
  readonly how: "done" | "refused" | "by hand";
}

/** The ledger is a file, which sandboxes share. Each entry is one atomic append. */
export function record(path: string, entry: Entry): void {
  appendFileSync(path, `${JSON.stringify(entry)}\n`);
}

export function readLedger(path: string): Entry[] {
  const lines = readFileSync(path, "utf8").split("\n").slice(0, -1);
  return lines.map((line) => JSON.parse(line) as Entry);
}

export function createShop(api: typeof Api, { name, path, program }: { name: string; path: string; program: Program }) {
  const workflow = { ifExhausted: program.ifExhausted };
  const definition = api.defineQueue(name, {
    workflows: { order: workflow, workflow },
    jobs: { job: {} },
    defaultJobOptions: { attempts: 1 },
  });
  function call(effect: Effect, key: string): string {
    const isBroken = effect === "ship" || (effect === "refund" && program.refundFails);
    const isRefused = isBroken && !readLedger(path).some((entry) => entry.effect === "repair");
    record(path, { effect, key, how: isRefused ? "refused" : "done" });
    if (isRefused) throw new Error("HTTP 400");
    return key;
  }
  const ship = (step: Api.Step, commit: boolean) =>
    step.run("ship", ({ key }) => call("ship", key), { commit, undo: ({ stepKey }) => call("void", stepKey) });
  const handlers = definition.handlers({
    async order(_job, { step }) {
      await step.run("charge", ({ key }) => call("charge", key), { undo: ({ stepKey }) => call("refund", stepKey) });
      const parcel = await (program.ship === "run"
        ? ship(step, true)
        : step.call("ship", definition.job(program.ship, {}, { attempts: 1 }), {
            undo: ({ result }) => call("void", String(result)),
          }));
      await step.run("receipt", () => call("receipt", String(parcel)));
    },
    workflow: (_job, { step }) => ship(step, false),
    job: ({ id }) => call("ship", id),
  });
  return { definition, handlers };
}
