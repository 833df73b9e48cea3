/** The parts of `npm run test:mutation` that choose mutants and tests, judge a failure, and report. */

import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Outcome, Request } from "../../../tools/mutation/batches.ts";
import { changesSince, isChanged } from "../../../tools/mutation/changes.ts";
import { optionsOf } from "../../../tools/mutation/options.ts";
import { reportOf } from "../../../tools/mutation/report.ts";
import { type Mutant, shuffled } from "../../../tools/mutation/sample.ts";
import { nearFiles, testsFor } from "../../../tools/mutation/test-order.ts";
import { tryMutant } from "../../../tools/mutation/try-mutant.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const LANE = "src/features/lane/lane.ts";

/** Lines count from 1, and the first is also the ID. */
function mutant(line: number, { fileName = LANE, mutatorName = "BlockStatement", lastLine = line } = {}): Mutant {
  const location = { start: { line: line - 1, column: 2 }, end: { line: lastLine - 1, column: 9 } };
  return { id: String(line), fileName, mutatorName, location, original: "{\n  run();\n}", replacement: "{}" };
}

describe("the changed lines", () => {
  it("include later commits, edits and new files, but nothing that was only moved or deleted", () => {
    const cwd = tempFolder();
    const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
    const git = (...args: string[]) => execFileSync("git", [...identity, ...args], { cwd, stdio: "pipe" });
    const write = (name: string, lines: string) =>
      writeFileSync(join(cwd, "src", name), [...lines].map((line) => `${line.repeat(40)}\n`).join(""));
    mkdirSync(join(cwd, "src"));
    git("init");
    git("config", "diff.mnemonicPrefix", "true");
    git("config", "diff.interHunkContext", "9");
    const files = { "é d.ts": "abcdef", "moved.ts": "ghi", "renamed.ts": "jklmn", "cut.ts": "opq", "gone.ts": "r" };
    for (const [name, lines] of Object.entries(files)) write(name, lines);
    git("add", ".");
    git("commit", "--message=Start");
    write("é d.ts", "aXcdef");
    git("mv", "src/moved.ts", "src/there.ts");
    git("mv", "src/renamed.ts", "src/other.ts");
    git("commit", "--all", "--message=Edit");
    write("é d.ts", "aXcdYZef");
    write("other.ts", "jklmX");
    write("cut.ts", "oq");
    write("new.ts", "s");
    rmSync(join(cwd, "src/gone.ts"));
    expect(Object.fromEntries(changesSince(cwd, "HEAD~1"))).toEqual({
      "src/é d.ts": [
        [2, 2],
        [5, 6],
      ],
      "src/other.ts": [[5, 5]],
      "src/new.ts": [[1, Number.MAX_SAFE_INTEGER]],
    });
  });

  it.each([
    ["a mutant before them", mutant(4), false],
    ["one on the first", mutant(5), true],
    ["one on the last", mutant(6, { lastLine: 9 }), true],
    ["one after them", mutant(7), false],
    ["one in another file", mutant(5, { fileName: "src/other.ts" }), false],
    ["a block around them", mutant(1, { lastLine: 9 }), false],
    ["a condition that ends in them", mutant(3, { lastLine: 5, mutatorName: "LogicalOperator" }), true],
    ["a condition that ends before them", mutant(3, { lastLine: 4, mutatorName: "LogicalOperator" }), false],
  ])("select %s", (_name, candidate, expected) => {
    expect(isChanged(candidate, new Map([[LANE, [[5, 6]]]]))).toBe(expected);
  });
});

it("the order of a sample depends on the seed, and not on the order of the files", () => {
  const mutants = Array.from({ length: 20 }, (_, at) => mutant(at + 1));
  expect(shuffled(mutants.toReversed(), "1")).toEqual(shuffled(mutants, "1"));
  expect(shuffled(mutants, "2")).not.toEqual(shuffled(mutants, "1"));
  expect(new Set(shuffled(mutants, "2"))).toEqual(new Set(mutants));
});

describe("the command line", () => {
  it.each([
    [["--since=main"], { paths: ["src"], sample: { since: "main", minutes: 10, seed: "1" } }],
    [["--since", "main", "--minutes=2", "a,b", "c"], { paths: ["a", "b"], tests: ["c"], sample: { minutes: 2 } }],
    [["--sample=150", "--seed=2"], { sample: { size: 150, seed: "2", since: undefined, minutes: undefined } }],
    [["a", "--incremental"], { paths: ["a"], sample: undefined, strykerFlags: ["--incremental"] }],
  ])("%j is read", (args, expected) => {
    expect(optionsOf(args)).toMatchObject(expected);
  });

  it.each([
    [[], "Name a commit"],
    [["--since="], "Give the commit"],
    [["--sample=0"], "Give the sample's size"],
    [["--sample=1", "--seed="], "Give the seed"],
    [["--since=main", "--minutes=soon"], "Give the time limit"],
    [["--since=main", "--incremental"], "--incremental"],
  ])("%j is rejected", (args, message) => {
    expect(() => optionsOf(args)).toThrow(message);
  });
});

describe("the order of tests", () => {
  it("starts with changed files and the rule's own, and leaves out those that are far away", () => {
    const all = ["far.test.ts", "importer.test.ts", "folder.test.ts", "new.test.ts", "x/lane.test.ts"];
    const groupsOf = () => [["folder.test.ts", "x/lane.test.ts"], ["importer.test.ts"], all];
    expect(nearFiles([mutant(1)], ["new.test.ts", LANE], groupsOf)).toEqual(all.slice(1).toReversed());
  });

  const tests = [
    { id: "unrelated", fileName: "test/unit/lane/a.test.ts", timeSpentMs: 0, reaches: ["2"] },
    { id: "differential", fileName: "test/checkers/differential/b.test.ts", timeSpentMs: 90, reaches: ["1"] },
    { id: "quick", fileName: "test/unit/c.test.ts", timeSpentMs: 1, reaches: ["1"] },
    { id: "near", fileName: "test/unit/lane/d.test.ts", timeSpentMs: 100, reaches: ["1"] },
    { id: "changed", fileName: "test/unit/e.test.ts", timeSpentMs: 100, reaches: ["1"] },
  ];

  it.each([
    { fileName: LANE, isStatic: false, ids: ["changed", "near", "quick", "differential"] },
    { fileName: LANE, isStatic: true, ids: ["changed", "near", "quick", "differential", "unrelated"] },
    { fileName: "src/transition/lane/lane.ts", isStatic: false, ids: ["changed", "near", "quick"] },
  ])("for $fileName with isStatic: $isStatic is $ids", ({ fileName, isStatic, ids }) => {
    const chosen = testsFor(mutant(1, { fileName }), tests, { isStatic, changedFiles: ["test/unit/e.test.ts"] });
    expect(chosen.map(({ id }) => id)).toEqual(ids);
  });
});

describe("a mutant", () => {
  const tests = ["a", "b"].map((id) => ({ id, fileName: `${id}.test.ts`, timeSpentMs: 100 }));
  const PASS: Outcome = { hangs: false, tests: [] };
  const FAIL: Outcome = { ...PASS, failure: { testId: "b", message: "wrong\nat line 1" } };
  const HANG: Outcome = { ...PASS, hangs: true };
  const caught = (message: string) => ({ caughtBy: `b.test.ts: ${message}`, missedBy: ["a"] });
  const SURVIVED = { caughtBy: undefined, missedBy: ["a", "b"] };

  it.each([
    { name: "is caught by a failure", withIt: [FAIL, FAIL], without: PASS, expected: caught("wrong") },
    { name: "is caught by a hang", withIt: [HANG, HANG], without: PASS, expected: caught("timeout") },
    { name: "survives a test that passes", withIt: [PASS], without: PASS, expected: SURVIVED },
    { name: "survives a test that fails once", withIt: [FAIL, PASS], without: PASS, expected: SURVIVED },
    { name: "survives a test that always fails", withIt: [FAIL, FAIL], without: FAIL, expected: SURVIVED },
    { name: "survives a test without time", withIt: [FAIL, FAIL], budgetMs: 99, expected: { missedBy: ["a"] } },
  ])("$name", async ({ withIt, without = PASS, budgetMs = 1000, expected }) => {
    const run = async ({ file, mutant }: Request) =>
      file === "a.test.ts" ? PASS : mutant === "1" ? withIt.shift()! : without;
    const trial = { id: "1", isStatic: false, budgetMs };
    expect(await tryMutant({ run, endWorker: async () => {} }, tests, trial)).toEqual(expected);
  });

  it("that runs while its module loads is switched off only with a new worker", async () => {
    let loaded: { mutant: string | undefined } | undefined = { mutant: undefined };
    const run = async ({ file, mutant }: Request) => {
      loaded ??= { mutant };
      return file === "b.test.ts" && loaded.mutant === "1" ? FAIL : PASS;
    };
    const tester = { run, endWorker: async () => (loaded = undefined) };
    expect(await tryMutant(tester, tests, { id: "1", isStatic: true, budgetMs: 1000 })).toEqual(caught("wrong"));
    expect(loaded).toBeUndefined();
  });
});

describe("the report", () => {
  const mutants = [mutant(30), mutant(9), mutant(1, { fileName: "src/transition/job/add.ts" }), mutant(12), mutant(5)];
  const CHANGE = "`{ run(); }` → `{}`";
  const CAUGHT = { isCaught: true, missed: 0, left: 0 };

  it("lists the survivors by place, and counts no untried mutant as caught", () => {
    const verdicts = new Map([
      ["30", { isCaught: false, missed: 2, left: 7 }],
      ["9", { isCaught: false, missed: 0, left: 0 }],
      ["1", CAUGHT],
      ["12", { isCaught: false, missed: 1, left: 0 }],
    ]);
    expect(reportOf({ mutants, total: 50, seed: "3" }, verdicts, { run: 4, total: 8 })).toEqual([
      `Survived: ${LANE}:9:3 ${CHANGE} (no test reached it)`,
      `Survived: ${LANE}:12:3 ${CHANGE} (passed 1 test)`,
      `Survived: ${LANE}:30:3 ${CHANGE} (passed 2 tests, no time for 7 more)`,
      "src/features/lane: 0 of 3 caught (0%)",
      "src/transition/job: 1 of 1 caught (100%)",
      "This is a sample of 4 of 50 mutants, with --seed=3.",
      "There was time for the nearest 4 of 8 test files.",
      "1 caught, 3 survived, 46 not tried",
    ]);
  });

  it("speaks of no sample if every mutant was tried", () => {
    const sample = { mutants: [mutant(1)], total: 1, seed: "1" };
    expect(reportOf(sample, new Map([["1", CAUGHT]]), { run: 4, total: 8 })).toEqual([
      "src/features/lane: 1 of 1 caught (100%)",
      "1 caught, 0 survived, 0 not tried",
    ]);
  });
});
