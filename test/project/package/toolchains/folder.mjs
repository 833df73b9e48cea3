/**
 * `folder.mjs FOLDER` stores a job, writes until a snapshot has replaced the first journal, and exits without closing.
 * `folder.mjs FOLDER COMMAND…` runs that job, and then one that the command adds while this process has the folder.
 */

import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Queue, Worker } from "echomq";
import { print } from "./run-job.cjs";

const [folder, program, ...args] = process.argv.slice(2);
const connection = `file:${folder}`;

if (program === undefined) {
  const queue = new Queue("mail", { connection });
  await queue.add("stored", {});
  const hasFirstJournal = () => existsSync(`${folder}/journal-000001.emq`);
  const hadFirstJournal = hasFirstJournal();
  // A snapshot starts after 16 MiB.
  for (let n = 0; n < 40; n++) await queue.remove((await queue.add("large", "x".repeat(500_000))).id);
  while (hasFirstJournal()) await sleep(50);
  print({ isJournalReplaced: hadFirstJournal });
  process.exit();
}

const ran = [];
const worker = new Worker("mail", (job) => ran.push(job.name), { connection });
await worker.waitUntilReady();
await promisify(execFile)(program, [...args, "add", "mail", "attached", "--wait", "--url", connection]);
await worker.close();
print(ran);
