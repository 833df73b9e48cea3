/** Checks stored jobs, unread messages and scheduler templates against new names and schemas. It runs no handler. */

import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { mismatchText } from "../../protocol/mismatch-text.ts";
import { quote } from "../../protocol/quote.ts";
import { ENDED_AT, NAME_DEFAULT } from "../../protocol/shared-values.ts";
import { readFields } from "../command/job-place.ts";
import { type StandardSchema, validated } from "../payload/schema.ts";
import { readSchedulerPage } from "../scheduler/stored-schedulers.ts";
import { type Message, pageLength, parseJournal } from "../steps/hosting.ts";
import { FIELD, PREFIX, StepCommands } from "../steps/reading.ts";
import { withinTimeout } from "../worker/settlement/within-timeout.ts";
import { type DataFinding, DataFindings, failsJobs } from "./data-findings.ts";
import type { ReplaySource } from "./read-only-hosts.ts";

const SCHEDULERS_AT_ONCE = 100;

/** What `checkReplay` reports about stored data. */
export interface DataReport {
  /** How many unfinished jobs, unread messages and schedulers were checked. */
  readonly jobs: number;
  readonly messages: number;
  readonly schedulers: number;
  /** How many of the jobs and schedulers have invalid data. */
  readonly invalidCount: number;
  readonly findings: readonly DataFinding[];
}

type Place = Pick<DataFinding, "subject" | "name" | "example">;

/** The check of one queue's data. */
export class DataCheck {
  readonly #source: ReplaySource;
  readonly #findings = new DataFindings();
  readonly #counts = { jobs: 0, messages: 0, schedulers: 0 };

  constructor(source: ReplaySource) {
    this.#source = source;
  }

  /** Checks an unfinished job and its messages. */
  async checkJob(id: string): Promise<void> {
    const { engine, queue: queueName, settings, handlers } = this.#source;
    const job = { id, queueName };
    const [nameBytes = "", payload, first, steps] = await readFields(
      engine,
      job,
      "name",
      "payload",
      "first_payload",
      "steps",
    );
    if (payload === undefined) return;
    const name = textOf(nameBytes) || NAME_DEFAULT;
    this.#counts.jobs += 1;
    await this.#checkPayload({ subject: "job", name, example: id }, payload);
    if (!handlers.has(name)) return;
    if (first !== undefined && first !== payload)
      await this.#checkPayload({ subject: "successor", name, example: id }, first);
    if (steps === undefined || settings.workflows === undefined) return;
    for await (const message of unreadMessages(new StepCommands(engine, job)))
      await this.#checkMessage({ subject: "message", name, example: id }, message);
  }

  async checkSchedulers(): Promise<void> {
    const { engine, queue } = this.#source;
    // They are listed by their next run, so one that fires meanwhile comes again.
    const seen = new Set<Bytes>();
    let cursor: string | undefined;
    do {
      const page = await readSchedulerPage(engine, queue, { cursor, limit: SCHEDULERS_AT_ONCE });
      for (const { name: id, record, nextAtMs } of page.stored) {
        const hasEnded = nextAtMs === ENDED_AT && !record.has("paused");
        if (hasEnded || seen.has(id)) continue;
        seen.add(id);
        const name = textOf(record.get("name") ?? "") || NAME_DEFAULT;
        await this.#checkPayload({ subject: "scheduler", name, example: textOf(id) }, record.get("template") ?? "");
      }
      cursor = page.cursor;
    } while (cursor !== undefined);
    this.#counts.schedulers = seen.size;
  }

  report(): DataReport {
    const findings = this.#findings.list();
    const invalidCount = findings.filter(failsJobs).reduce((sum, { count }) => sum + count, 0);
    return { ...this.#counts, invalidCount, findings };
  }

  async #checkPayload(place: Place, payload: Bytes): Promise<void> {
    const { codec, schemas, resultBytesMax } = this.#source.settings;
    if (!this.#source.handlers.has(place.name))
      return this.#findings.add({ ...place, problem: "unknown_name", cause: "There is no handler for this name" });
    const cause = await this.#whyInvalid(schemas?.[place.name], () => codec.decode(payload, resultBytesMax));
    if (cause !== undefined) this.#findings.add({ ...place, problem: "invalid", cause });
  }

  async #checkMessage(place: Place, { name, data }: Message): Promise<void> {
    const { codec, workflows, resultBytesMax } = this.#source.settings;
    this.#counts.messages += 1;
    const schema = workflows?.(place.name)?.schemaOf(name);
    if (schema === undefined)
      return this.#findings.add({ ...place, problem: "unknown_name", cause: `${quote(name)} is not declared` });
    const cause = await this.#whyInvalid(schema, () => codec.decodeResult(data, resultBytesMax));
    if (cause !== undefined) this.#findings.add({ ...place, problem: "invalid", cause: `${quote(name)}: ${cause}` });
  }

  /** A codec or schema that throws counts too, because a worker could not run the job either. */
  async #whyInvalid(schema: StandardSchema | undefined, decode: () => unknown): Promise<string | undefined> {
    const { engine, settings } = this.#source;
    const check = async () => {
      const data = await decode();
      if (schema !== undefined) await validated(schema, data);
    };
    try {
      await withinTimeout(engine.ports.clock, check(), settings.timeoutMs, "The codec or schema");
      return undefined;
    } catch (error) {
      return mismatchText(error, withoutIndexes) ?? causeText(error);
    }
  }
}

/** `items.3.sku` and `items.7.sku` are one cause. */
function withoutIndexes(path: string): string {
  return path.replace(/(?<=^|\.)\d+(?=\.|$)/g, "*");
}

async function* unreadMessages(commands: StepCommands): AsyncGenerator<Message> {
  const [count = "0", bytes = "0"] = await commands.readFields([FIELD.buffered, FIELD.bufferedBytes]);
  if (Number(count) === 0) return;
  const fields = (await commands.listFields()).filter((field) => field.startsWith(PREFIX.message));
  while (fields.length > 0) {
    const page = fields.splice(0, pageLength(fields.length, Number(bytes) / Number(count)));
    const values = await commands.readFields(page);
    // A running job may have taken some meanwhile.
    const left = page.flatMap((field, at) => (values[at] === undefined ? [] : [[field, values[at]] as const]));
    yield* parseJournal(new Map(left)).messages;
  }
}
