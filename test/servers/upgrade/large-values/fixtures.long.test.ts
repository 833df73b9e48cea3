/** Folders with values of several KB in the snapshot and in the journal, which a release closed or was killed in. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { currentBuild, fixturesOf, RELEASES } from "../release.ts";
import { closing, tempFolder } from "../resources.ts";
import { forceSnapshot } from "../stores.ts";
import { expectFinished, expectJobsFinish, expectValuesReadable, valuesFrom, valuesIn } from "./checks.ts";
import { expectOnlyDamagedJobsFail } from "./damaged.ts";
import { ENDINGS, HALVES } from "./values.ts";

const build = currentBuild();

/** The kind of the record that ends the journal of a closed folder. Its body is this one byte. */
const SEAL = 4;

const FOLDERS = RELEASES.slice(RELEASES.indexOf("0.10.0")).flatMap((release) =>
  ENDINGS.map((ending) => [ending, release] as const),
);

describe.each(FOLDERS)("the %s folder of %s", (ending, release) => {
  const fixture = join(fixturesOf(release), "large-values", ending);

  it.each(HALVES)("has its own value of each kind in the %s", (half) => {
    expect(valuesIn(fixture, half)).toEqual(valuesFrom(half));
  });

  it("ends in a seal only if it was closed", () => {
    const name = readdirSync(fixture).findLast((file) => file.startsWith("journal-"));
    const end = readFileSync(join(fixture, name ?? "")).subarray(-9);
    expect(end.readUInt32LE(0) === 1 && end[8] === SEAL).toBe(ending === "closed");
  });

  it.each([0, 20])("has every value after %i years, and no finished step runs again", async (years) => {
    const now = Date.now.bind(Date);
    onTestFinished(() => void Object.assign(Date, { now }));
    Date.now = () => now() + years * 365 * 86_400_000;
    const folder = tempFolder(fixture);
    await expectValuesReadable(build, `file:${folder}`, ending);
    await expectJobsFinish(build, `file:${folder}`);
    await expectFinished(build, `file:${tempFolder(folder)}`);
  });

  it("exports every value", async () => {
    const exported = await buffer(build.api.exportQueues({ connection: `file:${tempFolder(fixture)}` }));
    const connection = `file:${tempFolder()}`;
    await build.api.importQueues(() => Readable.from([exported]), { connection });
    await expectValuesReadable(build, connection, ending);
    await expectJobsFinish(build, connection);
  });

  it("has every value after a new snapshot, both while it stays open and when it opens again", async () => {
    const folder = tempFolder(fixture);
    const holder = closing(new build.api.Queue("reports", { connection: `file:${folder}` }));
    await holder.waitUntilReady();
    await forceSnapshot(build, folder);
    await expectValuesReadable(build, `file:${folder}`, ending);
    await holder.close();
    expect(valuesIn(folder, "snapshot")).toEqual(HALVES.flatMap(valuesFrom));
    expect(valuesIn(folder, "journal")).toEqual([]);
    const reopened = `file:${tempFolder(folder)}`;
    await expectValuesReadable(build, reopened, ending);
    await expectJobsFinish(build, reopened);
  });
});

describe.each(RELEASES.slice(RELEASES.indexOf("0.11.0")))("the folder of %s with damaged values", (release) => {
  const fixture = join(fixturesOf(release), "large-values/damaged");

  it("fails only the jobs that have lost a value", async () => {
    await expectOnlyDamagedJobsFail(build, `file:${tempFolder(fixture)}`, release);
  });

  it("does so after a new snapshot too", async () => {
    const folder = tempFolder(fixture);
    await forceSnapshot(build, folder);
    await expectOnlyDamagedJobsFail(build, `file:${folder}`, release);
  });
});
