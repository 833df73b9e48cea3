/** An application under steady traffic, on virtual time. Each of its running releases both adds and runs jobs. */

import { onTestFinished } from "vitest";
import {
  type Context,
  defineQueue,
  type Queue,
  type StandardSchema,
  typed,
  type WorkerJob,
} from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";

export type SchemaOf = (fields: Readonly<Record<string, readonly string[]>>) => StandardSchema;

export interface Release {
  readonly fields: Parameters<SchemaOf>[0];
  readonly sends: Readonly<Record<string, string>>;
  /** The names that it declares. It uses the first of each. */
  readonly mails: readonly string[];
  readonly messages: readonly string[];
  readonly isOrderPlain?: boolean;
  readonly place?: { readonly lane: string; readonly tag: string; readonly timeout: number };
}

interface Added {
  readonly id: string;
  readonly kind: "mail" | "order";
  readonly by: Release;
  readonly minute: number;
}

/** How long a delayed mail and an unpaid order wait. It is longer than two releases overlap. */
const WAIT_MINUTES = 3;
const OVERLAP_MINUTES = 2;

export class Shop {
  readonly world = createTestWorld({ patience: "60s" });
  readonly queue = this.world.queue("shop");
  readonly added: Added[] = [];
  readonly effects: string[] = [];
  /** The IDs of the jobs that have had a failed attempt. */
  readonly failed = new Set<string>();
  readonly #schemaOf: SchemaOf;
  readonly #running: { release: Release; queue: Queue; close: () => Promise<void> }[] = [];
  #minute = 0;

  constructor(schemaOf: SchemaOf) {
    this.#schemaOf = schemaOf;
    onTestFinished(() => this.world.close());
  }

  /** Runs a release beside the previous one, and then alone. */
  async deploy(release: Release, aloneMinutes = WAIT_MINUTES + 1): Promise<void> {
    this.#start(release);
    if (this.#running.length > 1) {
      await this.#pass(OVERLAP_MINUTES, "with traffic");
      await this.#running.shift()?.close();
    }
    await this.#pass(aloneMinutes, "with traffic");
  }

  /** Pays the open orders, and outlasts every retry and every pause before a message is looked at again. */
  async settle(): Promise<void> {
    await this.#pass(WAIT_MINUTES, "idle");
    await this.world.clock.advance("1h");
  }

  async #pass(minutes: number, mode: "with traffic" | "idle"): Promise<void> {
    for (const end = this.#minute + minutes; this.#minute < end; this.#minute++) {
      const minute = this.#minute;
      for (const { release: by, queue } of mode === "idle" ? [] : this.#running) {
        const mail = await queue.add(by.mails[0]!, by.sends, { delay: (minute % 2) * WAIT_MINUTES * 60_000 });
        const order = await queue.add("order", by.sends);
        this.added.push({ id: mail.id, kind: "mail", by, minute }, { id: order.id, kind: "order", by, minute });
      }
      const due = this.added.filter((job) => job.kind === "order" && job.minute === minute - WAIT_MINUTES);
      for (const { id, by } of due) await this.queue.send(id, by.messages[0]!);
      await this.world.clock.advance("1m");
    }
  }

  #start(release: Release): void {
    const { mails, messages, isOrderPlain, place } = release;
    const data = this.#schemaOf(release.fields);
    const definition = defineQueue("shop", {
      jobs: Object.fromEntries([...mails, ...(isOrderPlain ? ["order"] : [])].map((name) => [name, { data }])),
      workflows: isOrderPlain
        ? {}
        : { order: { data, messages: Object.fromEntries(messages.map((name) => [name, typed()])) } },
      defaultJobOptions: { attempts: 1, removeOnComplete: false, ...(place && { timeout: place.timeout }) },
      ...(place && { lane: () => place.lane, tags: () => [place.tag] }),
    });
    const handler = async (job: WorkerJob, context: Context) => {
      const record = (...effects: string[]) => void this.effects.push(...effects.map((each) => `${job.id} ${each}`));
      if (job.name !== "order") return record("mail");
      if (isOrderPlain) return record("charge", "ship");
      const { step } = context;
      await step.run("charge", () => record("charge"), { undo: () => record("refund") });
      await step.wait("payment", { for: messages });
      await step.run("save", () => job.updateData(job.data));
      await step.run("ship", () => record("ship"));
    };
    const worker = this.world.worker(definition, handler);
    worker.on("failed", ({ id }) => this.failed.add(id));
    this.#running.push({ release, queue: this.world.queue(definition) as never, close: () => worker.close() });
  }
}
