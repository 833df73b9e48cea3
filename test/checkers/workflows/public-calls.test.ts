/**
 * Every public call that changes a job is an action of the checkers that keep a ledger, or is listed here with a
 * reason. The guarantees checker is not enough, because it cannot tell that a retry has shipped a refunded order.
 */

import { expect, it, onTestFinished } from "vitest";
import { FlowProducer } from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { readText, trackedFiles } from "../../project/tidy/repository.ts";

/** The calls that only the guarantees checker makes. */
const ONLY_IN_GUARANTEES = {
  "They add new jobs, as `add` does": "addBulk addAndWait chain addDAG addBatch upsertJobScheduler runJobScheduler",
  "They change when a job runs, and not what it does": "promote changeDelay changePriority setOrder reassign",
  "It is the bulk form of `send`, with the same code": "sendToJobs",
  "They delete jobs without their undos, as `remove` does": "removeJobs removeFlow clean drain setRetention",
  "Only the application knows which data fits its stored steps": "updateData",
  "It changes history, and no job in the queue": "eraseHistory",
};

const UNCHECKED = {
  "They only read": `result explain watch searchJobs listJobs listIds count oldestPendingAge throughput lanes topLanes
    limiters workers queues isPaused limits lane retention keptEvents order previewJobScheduler depth counts status
    toJSON`,
  "They concern the client object": "constructor waitUntilReady on once off onFlowAdded",
  "They change a setting, and no job": `pauseWorker resumeWorker keepEvents limit rate maxWaiting weight ordered
    syncJobSchedulers removeJobScheduler skipJobScheduler pauseJobScheduler resumeJobScheduler setHistory`,
  "They store something for display": "updateProgress log",
  "It asks for the duplicate that the rules forbid": "removeDeduplicationKey",
  "It leaves nothing to judge": "obliterate",
  "It changes only damaged data, which has its own tests": "doctor",
};

const namesIn = (lists: Record<string, string>) => Object.values(lists).flatMap((list) => list.split(/\s+/));

function methodsOf(object: object): string[] {
  if (object === Object.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(object));
  const methods = own.flatMap(([name, { value }]) => (typeof value === "function" ? name : []));
  return [...methods, ...methodsOf(Object.getPrototypeOf(object) as object)];
}

function sourceOf(checker: string): string {
  const files = trackedFiles().filter((path) => path.startsWith(`test/checkers/${checker}/`));
  return files.flatMap((path) => (/(?<!\.test)\.ts$/.test(path) ? readText(path) : [])).join("\n");
}

it("every method of a queue, lane, job and flow producer is a checker's action, or is listed with a reason", async () => {
  const world = createTestWorld();
  const [queue, flows] = [world.queue("q"), new FlowProducer({ connection: world.connection })];
  onTestFinished(() => flows.close().then(() => world.close()));
  const added = await queue.add("job", {});
  const methods = [queue, queue.lane("a"), added, (await queue.getJob(added.id))!, flows].flatMap(methodsOf);
  const [workflows, guarantees] = [sourceOf("workflows"), sourceOf("guarantees")];
  const listed = [...namesIn(ONLY_IN_GUARANTEES), ...namesIn(UNCHECKED)];
  const isCovered = (name: string) =>
    /^get[A-Z]/.test(name) || new RegExp(`(?:queue|orders)\\.${name}\\(`).test(workflows);

  expect(methods.filter((name) => !isCovered(name) && !listed.includes(name))).toEqual([]);
  expect(listed.filter((name) => !methods.includes(name))).toEqual([]);
  expect(namesIn(ONLY_IN_GUARANTEES).filter((name) => !new RegExp(`"${name}"|\\.${name}\\(`).test(guarantees))).toEqual(
    [],
  );
});
