/** Reminds patients of their appointments, at six in the evening of the day before, in each patient's time zone. */

import { type BulkItem, type ConnectionInput, defineQueue, Queue, typed } from "echomq";

export interface Appointment {
  readonly id: string;
  readonly patient: string;
  readonly startsAt: Temporal.ZonedDateTime;
}

/** Job data is JSON, so the time is in its text form. */
interface Reminder {
  readonly patient: string;
  readonly startsAt: string;
}

export const reminders = defineQueue("reminders", {
  jobs: { remind: { data: typed<Reminder>(), result: typed<string>() } },
});

/** `send` must pass `key` to its provider, which then drops a repeat. */
export function createHandlers(send: (text: string, options: { key: string; signal: AbortSignal }) => Promise<void>) {
  return reminders.handlers({
    async remind({ id, data }, { signal }) {
      const time = Temporal.ZonedDateTime.from(data.startsAt).toPlainTime().toString({ smallestUnit: "minute" });
      const text = `${data.patient}, we expect you tomorrow at ${time}`;
      await send(text, { key: id, signal });
      return text;
    },
  });
}

export class Reminders implements AsyncDisposable {
  readonly #queue;

  constructor(connection: ConnectionInput) {
    this.#queue = new Queue(reminders, { connection });
  }

  /** Schedules all reminders, or none if the signal is aborted while the appointments are being read. */
  async schedule(appointments: AsyncIterable<Appointment>, signal?: AbortSignal): Promise<void> {
    await this.#queue.addBulk(jobsOf(appointments), { signal });
  }

  /** Yields the IDs of the appointments whose reminders are still to come, however many pages they fill. */
  async *upcoming(): AsyncGenerator<string | undefined> {
    for await (const job of this.#queue.searchJobs({ state: "scheduled" })) yield job.jobId;
  }

  /** Waits up to an hour for a reminder's text. An abort ends the wait, and the reminder is still sent. */
  textOf(id: string, signal?: AbortSignal): Promise<string> {
    return this.#queue.result(id, { signal, timeout: Temporal.Duration.from({ hours: 1 }) });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#queue.close();
  }
}

async function* jobsOf(appointments: AsyncIterable<Appointment>): AsyncGenerator<BulkItem<{ remind: Reminder }>> {
  for await (const { id, patient, startsAt } of appointments) {
    const delay = startsAt.subtract({ days: 1 }).withPlainTime("18:00");
    yield { name: "remind", data: { patient, startsAt: startsAt.toString() }, opts: { jobId: id, delay } };
  }
}
