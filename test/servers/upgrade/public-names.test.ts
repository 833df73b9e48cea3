import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { createProgram } from "../../../src/cli/program.ts";
import { readText } from "../../project/tidy/repository.ts";
import { publicNames, unexplainedRemovals } from "./public-names.ts";
import { currentBuild, fixturesOf, LATEST_RELEASE } from "./release.ts";

it(`every public name of ${LATEST_RELEASE} still exists, or the changelog explains its removal`, {
  tags: "slow",
}, () => {
  const released = readFileSync(join(fixturesOf(LATEST_RELEASE), "names.txt"), "utf8")
    .trim()
    .split("\n");
  expect(released.join("\n")).toMatch(/^echomq Queue: add .*^error codes: .*^cli echomq add: .*--delay/ms);
  const current = publicNames(currentBuild(), createProgram);
  expect(unexplainedRemovals({ released, current, changelog: readText("CHANGELOG.md") })).toEqual([]);
});

const NAMES = { released: ["echomq Queue: add retryDead", "cli echomq limit: --way"], current: ["echomq Queue: add"] };
const BOTH = ["echomq Queue: retryDead", "cli echomq limit: --way"];
const ROW = "| `queue.retryDead()` and `--way` are removed. | Use `retryJobs` and `--algorithm`. |";

it.each([
  ["a row of the newest section", `## 2.0.0\n${ROW}\n## 1.0.0\n`, []],
  ["a row of an earlier section", `## 2.0.0\n## 1.0.0\n${ROW}\n`, BOTH],
  ["a row without an upgrade step", "## 2.0.0\n| `retryDead` and `--way` are removed. | |\n", BOTH],
  ["only an upgrade step", "## 2.0.0\n| Retries change. | Use `retryDead` or `--way`. |\n", BOTH],
  ["longer names", "## 2.0.0\n| `retryDeadJobs` and `--way-out` are removed. | Wait. |\n", BOTH],
  ["a sentence outside the table", "## 2.0.0\n- `retryDead` and `--way` are faster.\n", BOTH],
])("a removal that is named in %s", (_, changelog, unexplained) => {
  expect(unexplainedRemovals({ ...NAMES, changelog })).toEqual(unexplained);
});
