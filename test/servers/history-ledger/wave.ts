/** One wave of the load: it adds jobs that end in every way, enters their endings, and plays the operator. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect } from "vitest";
import type * as Api from "../../../src/index.ts";
import { until } from "../../support/until.ts";
import type { Entry, Ledger } from "./ledger.ts";
import { type Data, MONTHS, type QueueName } from "./shop.ts";

export interface Shop {
  readonly ledger: Ledger;
  readonly folder: string;
  readonly producers: Readonly<Record<QueueName, Api.Queue>>;
  /** Two operators of `orders`. The first sees only memory. */
  readonly operator: Api.Queue;
  readonly historian: Api.Queue;
}

/** Its jobs expire, because no worker may take them. */
export const PAUSED_LANE = "paused";

type Ending = Pick<Entry, "ending" | "result" | "error" | "steps"> & { readonly data?: Data };

interface Kind {
  readonly queue?: QueueName;
  readonly name: string;
  /** How many of them a wave has for each unit of its size. */
  readonly count?: number;
  readonly opts?: (at: number, label: string) => Api.JobOptions;
  /** It fails until the operator has repaired its cause. This is its state in memory by then. */
  readonly failsAs?: "dead" | "absent";
  readonly endings: (label: string) => Ending[];
  /** What the operator does next, and the outcome. */
  readonly operate?: readonly [call: (shop: Shop, id: string) => Promise<string>, outcome: string];
}

const RETENTIONS = [undefined, true, false, 5, { age: "1s" }] as const;

const sent = (label: string): Ending => ({ ending: "completed", result: { sent: label } });
const failed = (label: string): Ending => ({ ending: "dead", error: `${label} has failed` });

const varied = (at: number, label: string): Api.JobOptions => ({
  ...(at % 2 === 0 && { lane: `tenant-${at % 7}` }),
  ...(at % 3 === 0 && { jobId: `key-${label}`, tags: [`user:${at % 11}`] }),
});

const MAIL: Kind = {
  name: "mail",
  count: 8,
  opts: (at, label) => ({ ...varied(at, label), removeOnComplete: RETENTIONS[at % RETENTIONS.length] }),
  endings: (label) => [sent(label)],
};

// A limit by count would also delete the dead jobs that wait for the operator.
const BOUNCE: Kind = {
  name: "bounce",
  count: 2,
  opts: (at, label) => ({ ...varied(at, label), removeOnFail: at % 4 !== 0 }),
  endings: (label) => [failed(label)],
};

const INVOICE: Kind = {
  name: "invoice",
  endings(label) {
    const charge = ["completed", "first charge"] as const;
    return [
      { ...failed(label), steps: { charge, post: ["failed"] } },
      { ending: "completed", result: "first charge", steps: { charge, post: ["completed", "posted"] } },
    ];
  },
};

const later = () => ({ delay: "1h" }) as const;

const KINDS: Readonly<Record<string, Kind>> = {
  mail: MAIL,
  bounce: BOUNCE,
  "python-mail": { ...MAIL, queue: "models", count: 3 },
  "python-bounce": { ...BOUNCE, queue: "models", count: 1 },
  retried: {
    name: "mail",
    failsAs: "dead",
    endings: (label) => [failed(label), sent(label)],
    operate: [({ operator }, id) => operator.retry(id), "ok"],
  },
  "removed-dead": {
    name: "mail",
    failsAs: "dead",
    endings: (label) => [failed(label)],
    operate: [({ operator }, id) => operator.remove(id), "ok"],
  },
  invoice: { ...INVOICE, failsAs: "dead", operate: [({ operator }, id) => operator.retry(id), "ok"] },
  revived: {
    ...INVOICE,
    opts: () => ({ removeOnFail: true }),
    failsAs: "absent",
    operate: [({ historian }, id) => historian.retry(id), "ok"],
  },
  cancelled: {
    name: "mail",
    opts: later,
    endings: () => [{ ending: "cancelled" }],
    operate: [({ operator }, id) => operator.cancel(id, "not needed"), "removed"],
  },
  removed: {
    name: "mail",
    opts: later,
    endings: () => [{ ending: "removed" }],
    operate: [({ operator }, id) => operator.remove(id), "ok"],
  },
  "bulk-removed": {
    name: "mail",
    count: 2,
    opts: (_, label) => ({ ...later(), tags: [label.split(".")[0]!] }),
    endings: () => [{ ending: "removed" }],
  },
  expired: {
    name: "mail",
    opts: (at) => ({ lane: PAUSED_LANE, ttl: 10, removeOnFail: at % 2 === 0 }),
    endings: () => [{ ending: "expired" }],
  },
  subscription: {
    name: "subscription",
    endings: (label) =>
      Array.from({ length: MONTHS }, (_, at) => ({
        ...(at + 1 < MONTHS ? { ending: "restarted" } : { ending: "completed", result: "ended" }),
        data: at === 0 ? { label } : { label, month: at + 1 },
        steps: { bill: ["completed", at + 1] },
      })),
  },
  parcel: {
    name: "parcel",
    endings: (label) => [{ ...sent(`${label}/mail`), steps: { notify: ["completed", { sent: `${label}/mail` }] } }],
  },
  refund: {
    name: "refund",
    endings: (label) => [
      { ...failed(label), steps: { charge: ["completed", "charged"], "undo charge": ["completed"] } },
    ],
  },
};

/** The endings of a wave of size 1. A parcel has a child. */
export const ENDINGS_PER_UNIT =
  1 + Object.values(KINDS).reduce((sum, { count = 1, endings }) => sum + count * endings("").length, 0);

let waveCount = 0;

/** Resolves once the operator is done. Without the database, it leaves out the jobs that it would retry from there. */
export async function playWave(shop: Shop, size: number, { hasDatabase = true } = {}): Promise<void> {
  const wave = `wave-${++waveCount}`;
  const repair = join(shop.folder, wave);
  const kinds = Object.entries(KINDS).filter(([, { failsAs }]) => hasDatabase || failsAs !== "absent");
  const added = kinds.map(async ([prefix, kind]) => {
    const { queue = "orders", name, count = 1 } = kind;
    const jobs = Array.from({ length: count * size }, (_, at) => {
      const label = `${wave}.${prefix}.${at}`;
      return { name, data: { label, ...(kind.failsAs && { repair }) }, opts: kind.opts?.(at + waveCount, label) ?? {} };
    });
    return (await shop.producers[queue].addBulk(jobs)).map(({ id }, at) => {
      const { data, opts } = jobs[at]!;
      const job = { queue, id, name, jobId: opts.jobId, lane: opts.lane, tags: opts.tags, data };
      shop.ledger.add(...kind.endings(data.label).map((ending) => ({ ...job, ...ending })));
      const child = { label: `${data.label}/mail` };
      if (name === "parcel") shop.ledger.add({ queue, parentId: id, name: "mail", data: child, ...sent(child.label) });
      return { id, ...kind };
    });
  });
  const jobs = (await Promise.all(added)).flat();
  await repeated(() => shop.operator.removeJobs({ tag: wave, state: "scheduled" }));
  for (const { id, failsAs } of jobs) {
    const hasFailed = async () => {
      const { outcome } = await repeated(() => shop.operator.getState(id));
      return outcome === failsAs || (await pause(50, `${id} is ${outcome}`));
    };
    if (failsAs !== undefined) await until(hasFailed);
  }
  writeFileSync(repair, "");
  const operated = jobs.map(async ({ id, operate }) => {
    if (operate === undefined) return;
    const { outcome, isRepeat } = await repeated(() => operate[0](shop, id));
    // The first try may have worked. The ledger shows whether exactly one has.
    if (!isRepeat) expect({ id, outcome }).toEqual({ id, outcome: operate[1] });
  });
  await Promise.all(operated);
}

/** Repeats a call that a fault has interrupted. */
export async function repeated<Outcome>(
  call: () => Promise<Outcome>,
): Promise<{ outcome: Outcome; isRepeat: boolean }> {
  let [outcome, tries] = [undefined as Outcome, 0];
  await until(async () => {
    tries++;
    try {
      outcome = await call();
      return true;
    } catch (error) {
      const { code, retryable } = error as Api.EchoMQError;
      if (!retryable && code !== "history_unavailable") throw error;
      return await pause(200, String(error));
    }
  });
  return { outcome, isRepeat: tries > 1 };
}
