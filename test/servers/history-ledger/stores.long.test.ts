/** A smaller ledger equals the rows on each other kind of store, and under the shipped ACL rules. */

import { describe, expect, it } from "vitest";
import { nativeModule, whyNoNative } from "../../support/server/native-module.ts";
import { withReason } from "../../support/skip-reason.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { PASSWORD, rulesWith } from "../integration/connection/access-lines.ts";
import { currentBuild } from "../upgrade/release.ts";
import { startServe, startValkey } from "../upgrade/resources.ts";
import { openSqlite } from "./databases.ts";
import { killMidWrite, killWorkers, outrunArchivers } from "./faults.ts";
import { expectLedgerHolds, type Fault, type Plan } from "./run.ts";
import { QUEUES } from "./shop.ts";

const ENDINGS = 2000;

/** The sections of docs/operate/access.md that the shop needs. */
const ACL_SECTIONS = ["Flows", "Steps", "Lasting history"];

function expectHoldsOn(store: Pick<Plan, "connection" | "roles">, ...more: Fault[]): Promise<void> {
  const database = openSqlite();
  const faults = [killWorkers, ...more, killMidWrite(database), outrunArchivers];
  return expectLedgerHolds({ ...store, endings: ENDINGS, database, faults });
}

describe.skipIf(whyNoNative())(withReason("with the native module", whyNoNative()), () => {
  it("through kills and a locked database", async () => {
    const { url } = await startValkey({ args: ["--loadmodule", nativeModule()] });
    await expectHoldsOn({ connection: { url, native: "require" } });
  });
});

it("on echomq serve, which is also restarted with snapshots in its folder", async () => {
  const folder = tempFolder();
  const serve = await startServe(currentBuild(), folder);
  await expectHoldsOn({ connection: serve.url }, async (run) => {
    await outrunArchivers(run);
    await serve.stop();
    await startServe(currentBuild(), folder);
  });
});

it("on a folder, through a locked database", async () => {
  const faults = [outrunArchivers, outrunArchivers];
  const connection = `file:${tempFolder()}`;
  await expectLedgerHolds({ endings: ENDINGS, connection, database: openSqlite(), isInProcess: true, faults });
});

it("under the shipped ACL rules, which refuse no command", async () => {
  const server = await startValkey({ tcp: true });
  // The rules of a second queue add to those of the first.
  const isReset = (word: string) => /^(?:reset\w*|nocommands|clearselectors)$/.test(word);
  for (const [at, queue] of QUEUES.entries())
    for (const rule of rulesWith(ACL_SECTIONS, queue))
      await server.command(...rule.filter((word) => at === 0 || !isReset(word)));
  const as = (user: string) => server.url.replace("//", `//${user}:${PASSWORD}@`);
  const roles = { producer: as("producer"), worker: as("worker"), operator: as("operator") };
  await expectHoldsOn({ connection: roles.worker, roles });
  expect(await server.command("ACL", "LOG")).toEqual([]);
});
