/** Suspends workflows that run in one Effect runtime, and prints what is left of them. Needs `--expose-gc`. */

import { setTimeout as sleep } from "node:timers/promises";
import { defineQueue, Queue, Worker } from "echomq";
import { Effect, Layer, ManagedRuntime } from "effect";

const JOBS = 20;
const aborts = process.argv[2] === "abort";
const runtime = ManagedRuntime.make(Layer.empty);
const trials = defineQueue("trials", { jobs: { mail: {} }, workflows: { trial: {} } });
const resources = [];
const releases = [];
let open = 0;

const acquire = Effect.sync(() => {
  const resource = { number: resources.length };
  open++;
  resources.push(new WeakRef(resource));
  return resource;
});
// Every other resource takes time to close.
const release = ({ number }) =>
  Effect.andThen(
    number % 2 ? Effect.sleep(5) : Effect.void,
    Effect.sync(() => open--),
  );

function trial(_job, { step }) {
  const scope = new AbortController();
  const work = Effect.acquireUseRelease(acquire, () => Effect.promise(() => step.sleep("trial", "14d")), release);
  const running = runtime.runPromise(work, { signal: scope.signal });
  const stop = () => {
    scope.abort();
    releases.push(running.catch(() => {}));
    return releases.at(-1);
  };
  if (aborts) step.onSuspend(stop);
  return running;
}

const options = { connection: "memory:" };
const queue = new Queue(trials, options);
for (let count = 0; count < JOBS; count++) await queue.add("trial", {});
const worker = new Worker(trials, trials.handlers({ mail() {}, trial }), { ...options, concurrency: 1 });
await queue.addAndWait("mail", {});
await Promise.all(releases.splice(0));
// A job that was resumed would run before this one.
await queue.addAndWait("mail", {}, { opts: { delay: 10 } });
const { scheduled } = await queue.getJobCounts("scheduled");
await sleep(0);
globalThis.gc();
const retained = resources.filter((resource) => resource.deref() !== undefined).length;
console.log(JSON.stringify({ runs: resources.length, scheduled, open, retained }));
await Promise.all([worker.close(), queue.close()]);
await runtime.dispose();
