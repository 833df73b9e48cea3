/** What each test command runs. A mistake here would leave tests out without any failure. */

import { describe, expect, it } from "vitest";
import { planOf } from "../../../tools/test/plan.ts";
import { readText, root, trackedFiles } from "../../project/tidy/repository.ts";

const FILES = trackedFiles().filter((path) => path.startsWith("test/") && path.endsWith(".ts"));
const LONG = FILES.filter((path) => path.endsWith(".long.test.ts") && !path.includes("/newest/"));

const filesOf = (...args: string[]) => planOf(root, args).runs[0]!.filters;
const stepsOf = (...args: string[]) => planOf(root, args).steps;

describe("the core", () => {
  it("names only long files that exist, each once", () => {
    const core = filesOf("--suite=core");
    expect(core).toEqual(LONG.filter((path) => core.includes(path)));
  });

  it("runs every static check", () => {
    const checks = /--only=([\w,]+)/.exec(readText("package.json"))![1]!.split(",");
    const rustChecks = ["native-form", "native-lint", "native-units"];
    expect(stepsOf("--suite=core")).toEqual(expect.arrayContaining([...checks, ...rustChecks]));
  });
});

describe("the long suite", () => {
  const shards = [1, 2, 3, 4, 5, 6].map((index) => ["--suite=long", `--shard=${index}/6`]);

  it("runs every long file once, whole or in shards", () => {
    expect(filesOf("--suite=long")).toEqual(LONG);
    expect(shards.flatMap((args) => filesOf(...args)).sort()).toEqual(LONG);
  });

  it("runs the static checks in the first shard only", () => {
    expect(shards.filter((args) => stepsOf(...args).includes("lint"))).toEqual([shards[0]]);
  });

  it("takes a folder in any usual spelling, and then leaves out the static checks", () => {
    const wanted = LONG.filter((path) => path.startsWith("test/servers/crash/"));
    for (const folder of [
      "servers/crash",
      "test/servers/crash/",
      "./test/servers/crash",
      `${root}test/servers/crash`,
    ]) {
      expect(filesOf("--suite=long", folder), folder).toEqual(wanted);
    }
    expect(stepsOf("--suite=long", "servers/crash")).toEqual(["server", "build", "native", "vitest"]);
  });

  it.each([
    ["servers/crash servers/crahs", 'No file of the long suite matches "servers/crahs"'],
    ["--shard=7/6", "as in --shard=2/6"],
    ["--shard=0/6", "as in --shard=2/6"],
    ["--shard=2", "as in --shard=2/6"],
    ["crash/kill-worker --shard=2/2", "Shard 2/2 has no test file"],
    ["--only=vitset", 'There is no step "vitset"'],
    ["--suite=lnog", 'There is no suite "lnog"'],
    ["--shards=2/6", "Unknown option '--shards'"],
  ])("rejects %s", (line, message) => {
    expect(() => filesOf("--suite=long", ...line.split(" "))).toThrow(message);
  });
});
