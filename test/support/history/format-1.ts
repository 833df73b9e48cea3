/** What the recorded rows of format 1 must read as, in every later release. */

import { join } from "node:path";
import { expect } from "vitest";
import { json, withEncryption } from "../../../src/integrations/codec/index.ts";
import { archiveWorld, billing } from "./archive-world.ts";
import type { TestDatabase } from "./databases.ts";

/** Never edit these files, or record them again. */
export const FORMAT_1 = join(import.meta.dirname, "../../servers/upgrade/history-formats/1");

export async function expectFormat1(database: TestDatabase): Promise<void> {
  const { queue, end, archive, finished, count } = await archiveWorld(database);
  await queue.setHistory("attach");
  const endings = await queue.getEndings("invoice-123");
  expect(endings.map(({ ending }) => ending)).toEqual(["dead", "dead"]);
  expect(endings[0]).toMatchObject({
    job: { name: "order", data: { invoice: 123, note: "é\0" }, lane: "acme", tags: ["user:7"] },
    logs: ["SECRET log"],
    steps: [
      { name: "charge", kind: "run", state: "completed", result: { receipt: { invoice: 123 } } },
      { name: "pause", kind: "sleep" },
      { name: "ship é", state: "failed", failures: [{ error: { message: "SECRET: no carrier" } }] },
      { name: "charge", kind: "undo", state: "completed" },
    ],
  });
  expect(await queue.getJob("done")).toMatchObject({ state: "completed", returnValue: "paid" });
  expect((await queue.getEndings("withdrawn")).map(({ ending }) => ending)).toEqual(["cancelled"]);
  expect((await queue.getEndings("removed")).map(({ ending }) => ending)).toEqual(["removed"]);
  expect((await queue.searchJobs({ scheduler: "nightly" })).jobs).toHaveLength(1);
  expect((await queue.searchJobs({ tag: "user:7" })).jobs).toHaveLength(1);
  expect([await count("ending = 'erased'"), await queue.getJob("erased")]).toEqual([1, undefined]);
  const sealed = await archiveWorld(database, { definition: encrypted() });
  await sealed.queue.setHistory("attach");
  expect(await sealed.queue.getEndings("sealed")).toMatchObject([
    { job: { data: "card 4242" }, logs: ["SECRET log"], steps: [{ result: { receipt: "card 4242" } }, {}, {}, {}] },
  ]);
  expect(await database.query("SELECT name FROM echomq_steps WHERE job_id = 'invoice-123'")).toHaveLength(8);
  await queue.setHistory("attach");
  await queue.retry((await queue.getJob("declined"))!.id, { force: true });
  await finished();
  await end("run");
  await archive();
  expect(await queue.getEndings("declined")).toHaveLength(2);
  expect(await queue.eraseHistory({ lane: "acme" })).toBe(1);
}

/** The queue of the fixture's encrypted job. */
export function encrypted() {
  return billing({}, { codec: withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32).fill(7) }] }) });
}
