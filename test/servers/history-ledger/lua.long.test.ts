/** The ledger equals the rows, by Lua and on SQLite. This is the short run that CI includes. */

import { it } from "vitest";
import { startValkey } from "../upgrade/resources.ts";
import { openSqlite } from "./databases.ts";
import { killMidWrite, killWorkers, outrunArchivers } from "./faults.ts";
import { expectLedgerHolds } from "./run.ts";

it("through killed workers, an archiver that is killed in a write, and a locked database", async () => {
  const connection = { url: (await startValkey()).url, native: "off" } as const;
  const database = openSqlite();
  const faults = [killWorkers, killMidWrite(database), outrunArchivers];
  await expectLedgerHolds({ endings: 2000, connection, database, faults });
});
