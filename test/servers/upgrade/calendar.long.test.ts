/** Calendar intervals and changes of time zone, in a queue that this checkout shares with the latest release. */

import { createReadStream, createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { beforeAll, expect, it } from "vitest";
import { BUILD_MS_MAX, type Build, currentBuild, LATEST_RELEASE, releasedBuild } from "./release.ts";
import { closing, PATIENCE, startServe, startValkey, tempFolder } from "./resources.ts";

const { api } = currentBuild();
let old: Build;

beforeAll(async () => {
  old = await releasedBuild(LATEST_RELEASE);
}, BUILD_MS_MAX);

const MONTHLY = { every: "1 month", startDate: "2099-01-31 09:00", tz: "Europe/Berlin" } as const;

it.each(["Lua", "the new serve"])("an old worker on %s runs a calendar interval, and keeps its day", async (kind) => {
  const { url: connection } = await (kind === "Lua" ? startValkey() : startServe(currentBuild()));
  const queue = closing(new api.Queue("billing", { connection }));
  await queue.upsertJobScheduler("ada", { ...MONTHLY, immediately: true });
  const ran: string[] = [];
  closing(new old.api.Worker("billing", (job) => void ran.push(job.name), { connection }));
  await expect.poll(() => ran, PATIENCE).toEqual(["ada"]);
  expect((await queue.getJobScheduler("ada"))?.nextAt).toEqual(new Date("2099-01-31T08:00Z"));
});

it("a moved calendar interval survives an export and an import, and the doctor accepts it", async () => {
  const { url: connection } = await startValkey();
  const queue = closing(new api.Queue("billing", { connection }));
  await queue.upsertJobScheduler("ada", MONTHLY);
  const moved = await queue.upsertJobScheduler("ada", { ...MONTHLY, tz: "Asia/Tokyo" });
  const file = join(tempFolder(), "export.ndjson");
  await pipeline(api.exportQueues({ connection }), createWriteStream(file));
  const copy = closing(new api.Queue("billing", { connection: "memory:calendar" }));
  await api.importQueues(() => createReadStream(file), { connection: "memory:calendar" });
  expect((await copy.getJobScheduler("ada"))?.info).toEqual(moved.info);
  expect(await copy.previewJobScheduler("ada", 2)).toEqual(await moved.preview(2));
  expect((await copy.doctor()).findings).toEqual([]);
});
