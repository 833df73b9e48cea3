/**
 * Searches the files of a server and of a folder for the data of encrypted jobs that have failed in every way. The
 * append-only file and the folder's journal also have what was overwritten.
 *
 * @module-tag slow
 */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { useServer } from "../../support/server/use-server.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { SECRET, startFailing } from "../../unit/integrations/codec/failing-jobs.ts";

const server = useServer({ config: { appendonly: "yes", appendfsync: "always", rdbcompression: "no" } });

async function failAll(connection: string): Promise<void> {
  const { queue, states, idOf, close } = await startFailing(connection);
  try {
    for (const [id, state] of Object.entries(states)) {
      await until(async () => {
        const job = await queue.getJob(idOf(id));
        return (job?.state === state && (id === "parent" || job.attempts > 0)) || `${id} is ${job?.state}`;
      });
    }
    expect((await queue.getJob("undo"))?.lastError).toContain(SECRET);
  } finally {
    await close();
  }
}

/** The names of the files that contain a text. */
function filesWith(folder: string, text: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files
    .filter(({ parentPath, name }) => readFileSync(join(parentPath, name), "latin1").includes(text))
    .map(({ name }) => name);
}

it("a server's dump and append-only file have none of the data", async () => {
  await failAll(server().url);
  await server().command("SAVE");
  const [, folder] = (await server().command("CONFIG", "GET", "dir")) as string[];
  expect(filesWith(folder!, "echomq-encrypted")).toEqual(
    expect.arrayContaining(["dump.rdb", expect.stringMatching(/\.aof$/)]),
  );
  expect(filesWith(folder!, SECRET)).toEqual([]);
});

it("a folder has none of the data", async () => {
  const folder = tempFolder();
  await failAll(`file:${folder}`);
  expect(filesWith(folder, "echomq-encrypted")).not.toEqual([]);
  expect(filesWith(folder, SECRET)).toEqual([]);
});
