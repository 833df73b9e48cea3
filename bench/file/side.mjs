/** Runs one phase of the suite `file` for one contender, and prints its figures as JSON. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { STORES } from "./stores.mjs";

const { phase, name, folder, jobs, sample } = JSON.parse(process.argv[2]);

const BULK = 1000;
const TEXT_LENGTH = 1000;
const NOISE = randomBytes(TEXT_LENGTH).toString("hex");
const payload = (n) => ({ n, text: NOISE.slice(n % TEXT_LENGTH).slice(0, TEXT_LENGTH) });

/** `work` gets a function that says whether the sample is over, and returns how many jobs it has handled. */
async function measure(work) {
  const [startedAt, before] = [performance.now(), process.cpuUsage()];
  const count = await work((done) => done >= sample.jobs || performance.now() - startedAt >= sample.ms);
  const { user, system } = process.cpuUsage(before);
  return { count, perSecond: (count * 1000) / (performance.now() - startedAt), cpuUs: (user + system) / count };
}

async function fill() {
  const store = await STORES[name](folder);
  assert.equal(await store.waiting(), 0);
  const bulk = await measure(async () => {
    for (let at = 0; at < jobs; at += BULK) {
      await store.addBulk(Array.from({ length: BULK }, (_, n) => payload(at + n)));
      await nextTurn();
    }
    return jobs;
  });
  assert.equal(await store.waiting(), jobs);
  await store.close();
  return { bulk };
}

async function reopen() {
  const startedAt = performance.now();
  const store = await STORES[name](folder);
  await store.add(payload(0));
  const opened = { openMs: performance.now() - startedAt, rssBytes: process.memoryUsage.rss() };
  const add = await measure(async (isOver) => {
    let count = 0;
    while (!isOver(count)) await store.add(payload(count++));
    return count;
  });
  const run = await measure(async (isOver) => {
    const over = Promise.withResolvers();
    let count = 0;
    const stop = store.work(async ({ text }) => {
      assert.equal(text.length, TEXT_LENGTH);
      if (isOver(++count)) over.resolve();
      await nextTurn();
    });
    await over.promise;
    await stop();
    return count;
  });
  assert.ok((await store.waiting()) <= jobs + 1 + add.count - run.count, "jobs that ran are still waiting");
  await store.close();
  return { ...opened, add, run };
}

// Some libraries leave timers running.
process.stdout.write(JSON.stringify(await { fill, reopen }[phase]()), () => process.exit(0));
