/** Checks the library that `LIBRARY` names, as a service of its own and as a member of one. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { defineQueue } from "../../../../dist/esm/index.js";
import { checkFaults } from "../../../../dist/esm/integrations/testing/index.js";
import { LIBRARIES, openStore } from "./libraries.mjs";

const { open, has, add, addAll, addUser, tour } = LIBRARIES[process.env.LIBRARY];
const store = await openStore(process.env.LIBRARY);
const { client, close } = open();
after(() => Promise.all([close(), store.close()]));

const tasks = defineQueue("tasks", { jobs: { work: {} } });
const direct = (service) => service("db", client);
const nested = (service) => service("deps", { db: client, mail: async () => {} }).db;

/** Runs one job for each delay, and expects these IDs in the store. */
function check({ wrap, work, ids, delays = [0], ...options }) {
  const scenario = async (world, { service }) => {
    await store.clear();
    const db = wrap(service);
    world.worker(tasks, tasks.handlers({ work: async () => void (await work(db)) }), { concurrency: 2 });
    for (const delay of delays) await world.queue(tasks).add("work", {}, { delay });
    await world.drain({ scheduled: true });
    assert.deepEqual(await store.ids(), ids);
  };
  return checkFaults(scenario, { patience: "20s", ...options });
}

const foundBy = (kind) => (error) => error.details?.only?.startsWith(`${kind} at `) || assert.fail(error);

for (const [how, wrap] of Object.entries({ direct, nested })) {
  test(`${how}: has the results and effects of the real client, and throws only injected errors`, async () => {
    await store.clear();
    const expected = await tour(client);
    const ids = await store.ids();
    const [results, errors] = [[], []];
    const work = async (db) => {
      await store.clear();
      try {
        results.push(await tour(db));
      } catch (error) {
        errors.push(error.message);
        throw error;
      }
    };
    await check({ wrap, work, ids });
    for (const result of results) assert.deepEqual(result, expected);
    assert.deepEqual(
      errors.filter((message) => !message.includes("Injected by checkFaults")),
      [],
    );
  });

  test(`${how}: finds a lost write, and passes a transaction`, async () => {
    const ids = ["credit", "debit"];
    const separate = async (db) => (await has(db, "debit")) || [await add(db, "debit"), await add(db, "credit")];
    await assert.rejects(check({ wrap, ids, work: separate }), foundBy("error"));
    await check({ wrap, ids, work: async (db) => (await has(db, "debit")) || addAll(db, ids) });
  });

  test(`${how}: finds a race between find and create, and passes an upsert`, async () => {
    const race = { wrap, ids: ["ada"], delays: [0, 1000] };
    for (const create of [add, (db, id) => addAll(db, [id])]) {
      const work = async (db) => (await has(db, "ada")) || create(db, "ada");
      await assert.rejects(check({ ...race, work }), foundBy("slow"));
    }
    await check({ ...race, work: (db) => addUser(db, "ada") });
  });
}

test("tries each of six different queries, and three turns of a loop", async () => {
  const [names, loop] = [["ada", "bob", "cy", "dee", "eve", "fay"], [1, 2, 3, 4, 5, 6, 7].map((turn) => `id-${turn}`)];
  const failed = new Set();
  const work = async (db) => {
    await addUser(db, "ada");
    for (const id of [...names, ...loop]) await has(db, id).catch(() => failed.add(id));
  };
  await check({ wrap: direct, ids: ["ada"], work, skip: ["error", "crash", "slow", "outage"] });
  // Without a builder, only the first argument counts, and here that is always the same SQL or key.
  const isOneLoop = ["pg", "ioredis"].includes(process.env.LIBRARY);
  assert.deepEqual(
    [...failed].sort(),
    (isOneLoop ? ["ada", "bob", "id-7"] : [...names, "id-1", "id-2", "id-7"]).sort(),
  );
});
