/** The advice about history. */

import { join } from "node:path";
import { expect } from "vitest";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { type Desk, MAIL, QUEUE, type Scenario } from "./desk.ts";

/** Turns history on. No archiver runs. */
async function turnOn({ world, env }: Desk, maxBacklogBytes?: number): Promise<void> {
  env["ECHOMQ_HISTORY"] = `sqlite:${join(tempFolder(), "history.db")}`;
  await new SnapshotCommands(world.connection, QUEUE).declare({ ageMs: Infinity, isRequired: true, maxBacklogBytes });
}

export const HISTORY: Scenario[] = [
  {
    name: "a full backlog is archived or given up, and new jobs run again",
    covers: [
      "Check that an archiver",
      "`echomq archive … --once`",
      "To give up these records",
      "`echomq set-history … off`",
    ],
    async run(desk) {
      const { queue, start, add, status, follow, ledger } = desk;
      await turnOn(desk, 1024);
      start();
      for (const way of ["archive", "set-history"]) {
        await queue.add(MAIL, "x".repeat(2000));
        await desk.advance("1s");
        await expect(add(MAIL)).rejects.toMatchObject({ code: "backlog_full" });
        await follow(await status(), way);
        expect(await status()).not.toContain("history_behind");
      }
      await add(MAIL);
      expect(ledger).toEqual(["mail", "mail", "mail"]);
    },
  },
  {
    name: "a past job is found with the database, and forced past a newer one",
    covers: ["was not searched", "to run it anyway"],
    async run(desk) {
      const { start, add, cli, down, ledger, env } = desk;
      await turnOn(desk);
      start({}, { removeOnFail: true });
      down.add("mail");
      const [id] = [await add(MAIL, { jobId: "a" }), await add(MAIL, { jobId: "a" })];
      down.clear();
      const history = ["--history", env["ECHOMQ_HISTORY"]!];
      env["ECHOMQ_HISTORY"] = "";
      await cli("retry", id);
      await cli("retry", id, ...history);
      expect(ledger).toEqual([]);
      await cli("retry", id, ...history, "--force");
      expect(ledger).toEqual(["mail"]);
    },
  },
];
