import { expect, it, onTestFinished, vi } from "vitest";
import { saveSnapshots } from "../../../../src/features/history/save-snapshots.ts";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { EchoMQError } from "../../../../src/index.ts";
import { archiverHistory } from "../../../../src/runtime/history/open-history.ts";
import { archiveWorld } from "../../../support/history/archive-world.ts";
import { sqliteDatabase } from "../../../support/history/databases.ts";

it("a short outage of the database does not cost a row its readable data", async () => {
  const { options, end, archive, count } = await archiveWorld(sqliteDatabase());
  await end("run", "readable");
  const engine = options.connection;
  const history = archiverHistory(options.history, { engine });
  onTestFinished(() => history.close());
  const outage = new EchoMQError("history_unavailable", "The database is down.");
  vi.spyOn(history.tables, "insert").mockRejectedValueOnce(outage);
  const status = await new SnapshotCommands(engine, "billing").status();
  await expect(saveSnapshots({ engine, queue: "billing" }, history, { status })).rejects.toBe(outage);
  await archive();
  expect([await count(), await count("data IS NULL")]).toEqual([1, 0]);
});
