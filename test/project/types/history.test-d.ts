import { expectTypeOf, it } from "vitest";
import { defineQueue, type EndingKind, FlowProducer, type HistoryHealth, Queue, typed } from "../../../src/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";

const billing = defineQueue("billing", {
  jobs: { invoice: { data: typed<{ cents: number }>() }, remind: { data: typed<string>() } },
  history: { age: "400d" },
});
const queue = new Queue(billing, { history: process.env["HISTORY"] });

it("an ending's job is narrowed by its name", async () => {
  for (const { ending, job, sequence } of await queue.getEndings("invoice-123", { limit: 10, before: undefined })) {
    expectTypeOf(ending).toEqualTypeOf<EndingKind>();
    expectTypeOf(sequence).toBeNumber();
    if (job.name === "invoice") expectTypeOf(job.data).toEqualTypeOf<{ cents: number }>();
  }
});

it("a search names its source, and its jobs say where they were", async () => {
  const { jobs } = await queue.searchJobs({ scheduler: "monthly" }, { source: "history" });
  expectTypeOf(jobs[0]!.isFromHistory).toEqualTypeOf<true | undefined>();
  // @ts-expect-error There are two sources.
  await queue.searchJobs({}, { source: "database" });
});

it("every reader takes the option", () => {
  expectTypeOf(queue.getHistoryHealth()).resolves.toEqualTypeOf<HistoryHealth | undefined>();
  void new FlowProducer({ history: false });
  void createHttpApi({ queues: [billing], history: "sqlite:history.db", token: "" });
  // @ts-expect-error Only a definition turns history on.
  void new Queue(billing, { history: true });
});
