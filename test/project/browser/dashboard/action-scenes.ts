/**
 * How an operator starts each of the dashboard's actions, and what the store holds once it has been applied.
 *
 * `actions.long.test.ts` plays them. A quick test checks that no route of the server is missing.
 */

import type { Engine, Handler, JobOptions, Queue } from "echomq";
import type { Locator, Page } from "playwright-core";
import { expect } from "vitest";
import type { ACTIONS } from "../../../../src/integrations/dashboard/api/endpoints.ts";

/** A queue of its own for each play, with a worker for {@link handlersOf}. */
export interface Shop {
  readonly queue: Queue;
  readonly engine: Engine;
  /** What the handlers have done. */
  readonly ledger: string[];
}

/** One action, ready to be played. */
export interface Play {
  /** The view, and its parameters besides the queue. */
  readonly at: readonly [view: string, params?: Record<string, string>];
  /** Does everything before the last click. */
  readonly prepare?: (page: Page) => Promise<void>;
  readonly button: string;
  readonly read: () => unknown;
  /** What `read` returns once the action has been applied, and has not been repeated. */
  readonly applied: unknown;
  /** What happens behind a stale page. By default, a colleague does the same on another dashboard. */
  readonly meanwhile?: () => Promise<unknown>;
  /** What the stale page says, and what `read` then returns if that is not `applied`. */
  readonly stale: readonly [says: string, stored?: unknown];
}

type Scene = (shop: Shop) => Promise<Play>;

export function handlersOf(ledger: string[]): Record<string, Handler> {
  const note = (text: string) => () => void ledger.push(text);
  const fail = (text: string) => () => {
    ledger.push(text);
    throw new Error("HTTP 503");
  };
  return {
    mail: note("mail"),
    broken: fail("try"),
    sale: (_, { step }) => step.run("charge", note("charge")),
    async order(_, { step }) {
      await step.run("charge", note("charge"), { undo: note("refund") });
      await step.wait("approve");
      await step.run("ship", note("ship"), { commit: true });
      await step.wait("next payment", { for: "approve" });
      await step.run("charge again", note("charge"));
    },
    async trial(_, { step }) {
      await step.sleep("first week", "7d");
      await step.run("remind", note("remind"));
      await step.sleep("second week", "7d");
      await step.run("charge", note("charge"));
    },
    async stuck(_, { step }) {
      const label = await step.run("ship", fail("ship"), { undo: fail("recall") });
      await step.run("track", note(`track ${String(label)}`));
    },
  };
}

const PATIENCE = { timeout: 60_000 };
const LATER = { delay: "1d" } as const;

/** Adds a job, and waits for its state. Returns its page too. */
async function jobIn({ queue }: Shop, [name, state]: [string, string], options: JobOptions = {}) {
  const { id } = await queue.add(name, 1, { attempts: 1, ...options });
  const getState = () => queue.getState(id);
  await expect.poll(getState, PATIENCE).toBe(state);
  return { id, getState, at: ["job", { id }] as const };
}

/** In Firefox, `fill` appends to what a number field has. */
async function type(field: Locator, text: string): Promise<void> {
  await field.click();
  await field.press("ControlOrMeta+a");
  await field.pressSequentially(text);
  expect(await field.inputValue()).toBe(text);
}

/** The steps before the last click: buttons to press, fields to fill, and rows or boxes to click. */
function by(...steps: (string | Record<string, string> | RegExp)[]) {
  return async (page: Page) => {
    for (const step of steps) {
      if (typeof step === "string") await page.getByRole("button", { name: step, exact: true }).first().click();
      else if (step instanceof RegExp)
        await page
          .getByRole("treeitem", { name: step })
          .or(page.getByRole("checkbox", { name: step }))
          .last()
          .click();
      else for (const [name, text] of Object.entries(step)) await type(page.locator(`dialog [name=${name}]`), text);
    }
  };
}

const RETRIED = "has been retried since";
const CHANGED_TO_9 = "is now 9";

async function schedulerIn({ queue }: Shop) {
  await queue.upsertJobScheduler("yearly", { pattern: "0 9 1 1 *" }, { name: "mail" });
  const get = () => queue.getJobScheduler("yearly");
  return { at: ["schedulers"] as const, get, next: await (await get())!.preview(2) };
}

/** The scenes of each action, by their names. */
export const SCENES: Record<keyof typeof ACTIONS, Record<string, Scene>> = {
  addJob: {
    "Add job": async ({ ledger }) => ({
      at: ["jobs"],
      prepare: by("Add job", { name: "mail", payload: "{}" }),
      button: "Add job",
      read: () => ledger,
      applied: ["mail"],
      // Nothing says that the colleague's job is meant to be the same one.
      stale: ["The job was added", ["mail", "mail"]],
    }),
  },
  editJob: {
    async Edit(shop) {
      const { id, at } = await jobIn(shop, ["mail", "scheduled"], LATER);
      const get = async () => (await shop.queue.getJob(id))!;
      return {
        at,
        prepare: by("Edit", { payload: "2" }),
        button: "Save",
        read: async () => (await get()).data,
        applied: 2,
        meanwhile: async () => (await get()).updateData(9),
        stale: ["The payload has been changed", 9],
      };
    },
    "Edit and retry": async (shop) => ({
      at: (await jobIn(shop, ["broken", "dead"])).at,
      prepare: by("Edit and retry", { payload: "2" }),
      button: "Save and retry",
      read: () => shop.ledger,
      applied: ["try", "try"],
      stale: [RETRIED],
    }),
  },
  changeJob: {
    Retry: async (shop) => ({
      at: (await jobIn(shop, ["broken", "dead"])).at,
      button: "Retry",
      read: () => shop.ledger,
      applied: ["try", "try"],
      stale: [RETRIED],
    }),
    "Run again": async (shop) => ({
      at: (await jobIn(shop, ["mail", "completed"])).at,
      prepare: by("Run again"),
      button: "Run again",
      read: () => shop.ledger,
      applied: ["mail", "mail"],
      stale: [RETRIED],
    }),
    async "Run now"(shop) {
      const { id, at } = await jobIn(shop, ["trial", "scheduled"], LATER);
      const read = () => shop.queue.getSteps(id);
      const applied = [expect.objectContaining({ name: "first week", state: "waiting" })];
      return { at, button: "Run now", read, applied, stale: ["has run since"] };
    },
    async "Cancel job"(shop) {
      const { id, at } = await jobIn(shop, ["order", "scheduled"]);
      return {
        at,
        prepare: async (page) => {
          await by("Cancel job")(page);
          await page.getByText("The undos of these steps will run").waitFor();
        },
        button: "Cancel job",
        read: async () => [shop.ledger, await shop.queue.getState(id)],
        applied: [["charge", "refund"], "dead"],
        meanwhile: () => shop.queue.send(id, "approve"),
        stale: ["now runs other undos", [["charge", "ship"], "scheduled"]],
      };
    },
    async Remove(shop) {
      const { id, at, getState } = await jobIn(shop, ["broken", "dead"]);
      const meanwhile = () => shop.queue.retry(id);
      const removal = { prepare: by("Remove"), button: "Remove job" };
      return { at, ...removal, read: getState, applied: "absent", meanwhile, stale: [RETRIED, "dead"] };
    },
  },
  sendMessage: {
    "Send message": async (shop) => ({
      at: (await jobIn(shop, ["order", "scheduled"])).at,
      prepare: by("Send message", { name: "approve" }),
      button: "Send",
      read: () => shop.ledger,
      applied: ["charge", "ship"],
      stale: ["its wait has changed"],
    }),
  },
  endSleep: {
    "End sleep": async (shop) => ({
      at: (await jobIn(shop, ["trial", "scheduled"])).at,
      prepare: by("End sleep"),
      button: "End sleep",
      read: () => shop.ledger,
      applied: ["remind"],
      stale: ["no longer waiting"],
    }),
  },
  completeStep: {
    "Complete step": async (shop) => ({
      at: (await jobIn(shop, ["stuck", "scheduled"])).at,
      prepare: by("Complete step", { payload: "7" }),
      button: "Complete step",
      read: () => shop.ledger,
      applied: ["ship", "track 7"],
      stale: ["The job has completed"],
    }),
  },
  completeUndo: {
    async "Complete undo"(shop) {
      const { id, at } = await jobIn(shop, ["stuck", "scheduled"]);
      const read = async () => (await shop.queue.getJob(id))!.cleanUp;
      await shop.queue.cancel(id);
      await expect.poll(() => shop.ledger, PATIENCE).toContain("recall");
      const button = "Complete undo";
      return { at, prepare: by(/ship/, button), button, read, applied: "done", stale: ["The job is dead now"] };
    },
  },
  retryFromStep: {
    "Retry from here": async (shop) => ({
      at: (await jobIn(shop, ["sale", "completed"])).at,
      prepare: by(/charge/, "Retry from here"),
      button: "Retry from step",
      read: () => shop.ledger,
      applied: ["charge", "charge"],
      stale: [RETRIED],
    }),
  },
  bulk: {
    async "Retry all"(shop) {
      await jobIn(shop, ["broken", "dead"]);
      const retry = { prepare: by("Retry all"), button: "Retry 1 job", read: () => shop.ledger };
      return { at: ["jobs", { state: "dead" }], ...retry, applied: ["try", "try"], stale: ["Retried 0 of 1 job"] };
    },
    async "Retry selected"(shop) {
      await jobIn(shop, ["broken", "dead"]);
      const retry = { prepare: by(/Select JOB/, "Retry 1 selected"), button: "Retry 1 job", read: () => shop.ledger };
      return { at: ["jobs", { state: "dead" }], ...retry, applied: ["try", "try"], stale: ["Retried 0 of 1 job"] };
    },
  },
  cancelJobs: {
    async "Cancel all jobs of a tenant"(shop) {
      const lane = shop.queue.name;
      await jobIn(shop, ["order", "scheduled"], { lane });
      return {
        at: ["tenant", { lane }],
        prepare: by("Cancel all jobs"),
        button: "Cancel 1 job",
        read: () => shop.ledger,
        applied: ["charge", "refund"],
        stale: ["Cancelled 0 of 1 job"],
      };
    },
    async "Cancel selected"(shop) {
      const { id } = await jobIn(shop, ["broken", "dead"]);
      return {
        at: ["jobs", { state: "all" }],
        prepare: by(new RegExp(id), "Cancel 1 selected"),
        button: "Cancel 1 job",
        read: () => shop.engine.command(["HEXISTS", `emq:{${shop.queue.name}}:job:${id}`, "withdrawn"]),
        applied: 1,
        meanwhile: () => shop.queue.retry(id),
        stale: ["Cancelled 0 of 1 job", 0],
      };
    },
  },
  changeQueue: {
    "Pause queue": async ({ queue }) => ({
      at: ["jobs"],
      button: "Pause queue",
      read: () => queue.isPaused(),
      applied: true,
      stale: ["The queue has already been paused"],
    }),
    "Pause lane": async ({ queue }) => ({
      at: ["lanes", { lane: "acme" }],
      button: "Pause lane",
      read: async () => (await queue.lane("acme").status()).isPaused,
      applied: true,
      stale: ["The lane has already been paused"],
    }),
  },
  keepCompleted: {
    Retention: async ({ queue }) => ({
      at: ["lanes"],
      prepare: by("Retention", { count: "5" }),
      button: "Save",
      read: async () => (await queue.retention()).removeOnComplete,
      applied: 5,
      meanwhile: () => queue.setRetention({ removeOnComplete: 9 }),
      stale: [CHANGED_TO_9, 9],
    }),
  },
  setLimits: {
    "Edit limits, the same field": async ({ queue }) => ({
      at: ["lanes"],
      prepare: by("Edit limits", { concurrency: "5" }),
      button: "Save",
      read: async () => (await queue.limits()).concurrency,
      applied: 5,
      meanwhile: () => queue.setLimits({ concurrency: 9 }),
      stale: [CHANGED_TO_9, 9],
    }),
    async "Edit limits, another field"({ queue }) {
      const setRate = (max: number) => queue.setLimits({ rate: { max, duration: "1s" } });
      await setRate(100);
      return {
        at: ["lanes"],
        prepare: by("Edit limits", { concurrency: "5" }),
        button: "Save",
        read: () => queue.limits().then(({ concurrency, rate }) => [concurrency, rate?.max]),
        applied: [5, 100],
        meanwhile: () => setRate(9),
        stale: ["saved", [5, 9]],
      };
    },
  },
  setLane: {
    "Edit lane": async ({ queue }) => ({
      at: ["lanes", { lane: "acme" }],
      prepare: by("Edit", { concurrency: "5" }),
      button: "Save",
      read: async () => (await queue.lane("acme").status()).limit,
      applied: 5,
      meanwhile: () => queue.lane("acme").limit(9),
      stale: [CHANGED_TO_9, 9],
    }),
  },
  changeScheduler: {
    "Run now": async (shop) => ({
      at: (await schedulerIn(shop)).at,
      button: "Run now",
      read: () => shop.ledger,
      applied: ["mail"],
      stale: ["A job was added", ["mail", "mail"]],
    }),
    async Skip(shop) {
      const { at, get, next } = await schedulerIn(shop);
      const read = async () => (await get())!.nextAt;
      return { at, prepare: by("Skip"), button: "Skip run", read, applied: next[1], stale: ["no longer the next one"] };
    },
    async Remove(shop) {
      const { at, get } = await schedulerIn(shop);
      return {
        at,
        prepare: by("Remove"),
        button: "Remove scheduler",
        read: async () => (await get())?.info.pattern,
        applied: undefined,
        meanwhile: () => shop.queue.upsertJobScheduler("yearly", { pattern: "0 9 2 2 *" }, { name: "mail" }),
        stale: ["another schedule", "0 9 2 2 *"],
      };
    },
  },
  changeWorker: {
    async "Pause worker"({ queue }) {
      const read = async () => (await queue.workers()).map(({ isPaused }) => isPaused);
      await expect.poll(read, PATIENCE).toEqual([false]);
      return { at: ["workers"], button: "Pause worker", read, applied: [true], stale: ["has already been paused"] };
    },
  },
  repair: {
    async Repair(shop) {
      const { id } = await jobIn(shop, ["mail", "scheduled"], LATER);
      const schedule = `emq:{${shop.queue.name}}:schedule`;
      await shop.engine.command(["ZREM", schedule, id]);
      return {
        at: ["doctor"],
        prepare: by("Run check", "Repair"),
        button: "Repair",
        read: async () => (await shop.queue.doctor()).findings,
        applied: [],
        // It checks the queue again, and so finds nothing left to do.
        stale: ["The repair has finished"],
      };
    },
  },
  changeTenant: {
    Pause: async ({ queue }) => ({
      at: ["tenant", { lane: queue.name }],
      prepare: by("Pause"),
      button: "Pause lane",
      read: async () => (await queue.lane(queue.name).counts()).isPaused,
      applied: true,
      stale: ["The lane has already been paused"],
    }),
  },
  eraseTenant: {
    async "Erase tenant"(shop) {
      const tag = shop.queue.name;
      const { getState } = await jobIn(shop, ["order", "scheduled"], { tags: [tag] });
      return {
        at: ["tenant", { tag }],
        prepare: by("Erase tenant", { name: tag }),
        button: "Erase",
        read: async () => [await getState(), ...shop.ledger],
        applied: ["absent", "charge", "refund"],
        stale: ["The tenant was erased. Removed 0 jobs"],
      };
    },
  },
};
