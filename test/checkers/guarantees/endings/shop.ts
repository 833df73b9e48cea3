/** The handlers of a program, and the ledger in which they and the operator enter each ending. */

import type * as Api from "../../../../src/index.ts";
import { type Add, FILLER_BYTES } from "./program.ts";

export interface Data {
  readonly label: string;
  readonly failures: number;
  readonly month: number;
  readonly filler: string;
}

export interface Ending {
  readonly ending: string;
  readonly data: Data;
  readonly result?: string;
  readonly steps: readonly string[];
}

export interface Job {
  readonly id: string;
  readonly name: string;
  data: Data;
  /** A job that a handler has added has none. */
  readonly opts: Partial<Add["opts"]>;
  readonly lane: string | undefined;
  readonly endings: Ending[];
  /** The steps that have run since it began or restarted, as often as they have. */
  steps: string[];
  isFinished: boolean;
  hasRelatives: boolean;
  /** Orders the last endings of all jobs. */
  endedOrder: number;
  /** How many of its first endings are erased. */
  erasedCount: number;
  /** How many endings it had when it was last removed from memory as a finished job. */
  removedAfter?: number;
  isApproved?: true;
}

/** By ID, in the order of their adds. */
export type Ledger = Map<string, Job>;

const MONTHS = 3;

let endingCount = 0;

export function dataOf(label: string, failures = 0): Data {
  return { label, failures, month: 1, filler: ".".repeat(FILLER_BYTES) };
}

export function enter(
  ledger: Ledger,
  { id, name, data, opts, lane }: Pick<Job, "id" | "name" | "data" | "opts" | "lane">,
) {
  const state = { endings: [], steps: [], endedOrder: 0, isFinished: false, hasRelatives: false, erasedCount: 0 };
  return Object.assign(ledger.getOrInsert(id, { id, name, data, opts, lane, ...state }), { opts });
}

export function end(job: Job, ending: string, result?: string): void {
  job.endings.push({ ending, data: job.data, steps: job.steps.toSorted(), ...(result !== undefined && { result }) });
  job.endedOrder = ++endingCount;
  job.isFinished = ending !== "restarted";
}

export function handlerOf(api: typeof Api, queueName: string, ledger: Ledger): Api.Handler {
  return async ({ id, name, data, lane }, { step }) => {
    const job = ledger.get(id) ?? enter(ledger, { id, name, data: data as Data, opts: {}, lane });
    job.data = data as Data;
    const { label, failures, month } = job.data;
    job.isFinished = false;
    const ran = (stepName: string) => () => void job.steps.push(stepName);
    const follower = (what: string) => ({ queueName, name: what, data: dataOf(label.replace(">", ` ${what}>`)) });
    const die = () => {
      if (job.endings.length >= failures) return;
      end(job, "dead");
      throw new api.UnrecoverableError("Declined");
    };
    if (name === "child") job.hasRelatives = true;
    if (name === "invoice") await step.run("charge", ran("charge")).then(() => step.run("post", die));
    if (name === "plain") die();
    if (name === "subscription") {
      await step.run("bill", ran("bill"));
      if (month < MONTHS) {
        end(job, "restarted");
        job.steps = [];
        await step.restart({ ...job.data, month: month + 1 });
      }
    }
    if (name === "order") {
      const undo = () => (job.hasRelatives ? undefined : step.add("refund", follower("refund")));
      await step.run("reserve", ran("reserve"), { undo });
      await step.wait("go");
      job.hasRelatives = true;
      await step.call("child", follower("child"));
      await step.add("receipt", follower("receipt"));
      await step.run("ship", die);
    }
    const result = `result ${job.endings.length} of ${label}`;
    end(job, "completed", result);
    return result;
  };
}
