/**
 * Checks the pipeline against faults, without Python or a server.
 *
 *   node examples/document-pipeline/check.mjs
 */

import assert from "node:assert/strict";
import { checkFaults } from "echomq/testing";
import { Database } from "./database.mjs";
import { changeHandlers, changes, documentHandlers, documents, models } from "./pipeline.mjs";

await checkFaults(async (world, { service, atEnd }) => {
  const [stored, doc] = [new Database(), { tenant: "acme", id: "faq" }];
  atEnd(() => assert.ok(stored.liveChunks(doc).every(({ vector }) => vector)));
  atEnd(() => assert.equal(stored.drafts.size, stored.rowOf(doc).live ? 1 : 0));
  const db = service("db", stored);
  const embed = ({ data }) => db.updateVectors(data.draft, data.batch, [[1], [1]]);
  world.worker(models, models.handlers({ embed, query() {} }));
  world.worker(changes, changeHandlers(world.queue(documents)));
  world.worker(documents, documentHandlers(db));

  for (const text of ["old", "a\nb\nc"]) {
    await stored.save(doc, text);
    await world.queue(changes).add("changed", doc);
    await world.drain();
  }
  assert.equal(stored.liveChunks(doc).length, 3);
});
console.log("No fault found");
