/**
 * Runs the test commands in a small project with this repository's tools.
 *
 * @module-tag slow
 */

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, it } from "vitest";
import { root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../temp-folder.ts";

const COPIED = [
  "package.json",
  "package-lock.json",
  "vitest.config.ts",
  "tools/server",
  "tools/test",
  "test/support/suite",
  "test/support/random",
];

const compilerOptions = {
  rootDir: ".",
  outDir: "../dist",
  module: "nodenext",
  lib: ["es5"],
  types: [],
  rewriteRelativeImportExtensions: true,
};

function testFile(source: string, body: string): string {
  return `import { expect, it } from "vitest";\nimport * as source from "${source}";\n${body}`;
}

const LONG_TEST = testFile("node:path", 'it("joins", () => expect(source.join("a", "b")).toBe("a/b"));');

/** The tests beside `count.ts` load it, but only a test in another folder calls it. */
const FILES = {
  ".gitignore": "node_modules\ndist\n",
  "tools/package/build.mjs": "",
  "test/support/server/global-setup.ts": "export function setup() {}",
  "src/tsconfig.json": JSON.stringify({ compilerOptions }),
  "src/features/lane/count.ts": "export const ones = [0].map(() => 1);\nexport const next = (n: number) => n + 1;",
  "src/features/lane/lane.ts":
    'export * from "./count.ts";\nexport * from "./limits.ts";\nexport const name = () => "lane";',
  "src/features/lane/types.ts": "/** A name. */\nexport type Name = string;",
  "src/features/lane/unused.ts": "export const unused = () => 1;",
  "test/unit/features/lane/lane.test.ts": testFile(
    "../../../../src/features/lane/lane.ts",
    `it("has a name", async () => {
       await import("../../../../src/features/lane/unused.ts");
       expect(source.name()).toBe("lane");
     });`,
  ),
  "src/features/lane/limits.ts": "export const LIMIT = 1;",
  "src/features/queue/queue.ts": 'import { LIMIT } from "../lane/limits.ts";\nexport const limit = () => LIMIT;',
  "test/unit/features/queue/queue.test.ts": testFile(
    "../../../../src/features/queue/queue.ts",
    'it("has a limit", { tags: "slow" }, () => expect(source.limit()).toBe(1));',
  ),
  "test/support/suite/core.txt":
    "# One file that computes, and one in real time.\ncheckers/lanes/memory\nservers/kill\n",
  "test/checkers/lanes/memory.long.test.ts": LONG_TEST,
  "test/servers/kill.long.test.ts": LONG_TEST,
  "test/servers/soak.long.test.ts": LONG_TEST,
  "test/servers/world.ts": 'export { next } from "../../src/features/lane/lane.ts";',
  "test/servers/far.test.ts": testFile(
    "./world.ts",
    `it("exists", () => expect(source.next).toBeDefined());
     it("counts", { tags: "slow" }, () => expect(source.next(1)).toBe(2));
     it.skip("is skipped");`,
  ),
};

function setup() {
  const cwd = join(tempFolder(), "echomq main (1)");
  const filter = (path: string) => !path.endsWith(".test.ts");
  for (const path of COPIED) cpSync(join(root, path), join(cwd, path), { recursive: true, filter });
  symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"));
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const env = { PATH: process.env["PATH"], NO_COLOR: "1" };
  const commit = ["-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--message=Start"];
  for (const args of [["init"], ["add", "."], commit]) execFileSync("git", args, { cwd, env, stdio: "pipe" });
  const run = (...args: string[]) => {
    const { status, stdout } = spawnSync(process.execPath, args, { cwd, env, encoding: "utf8" });
    return { status, stdout, lastLine: stdout.trimEnd().split("\n").at(-1) };
  };
  const edit = (path: string, from: string, to: string) =>
    writeFileSync(join(cwd, path), readFileSync(join(cwd, path), "utf8").replace(from, to));
  return { cwd, env, run, edit };
}

it("npm test says that it left out the slow tests, which test:slow runs", () => {
  const { run, edit } = setup();
  edit("src/features/lane/count.ts", "n + 1", "n + 2");
  const quick = run("tools/test/main.mjs", "--only=vitest");
  expect(quick).toMatchObject({ status: 0, lastLine: "2 passed, 0 failed, 1 skipped" });
  expect(quick.stdout).toContain("Left out: 2 slow tests (npm run test:slow)");
  const slow = run("tools/test/main.mjs", "--suite=slow", "--only=vitest");
  expect(slow).toMatchObject({ status: 1, lastLine: "1 passed, 1 failed" });
});

it("npm test fails if it has left out every test that was asked for", () => {
  const { status, stdout } = setup().run("tools/test/main.mjs", "--only=vitest", "features/queue");
  expect(stdout).toContain("FAIL vitest: no test ran");
  expect(status).toBe(1);
});

it.each([
  { suite: "core", lastLine: "2 passed, 0 failed" },
  { suite: "long", lastLine: "3 passed, 0 failed" },
])("test:$suite runs each of its files once", ({ suite, lastLine }) => {
  expect(setup().run("tools/test/main.mjs", `--suite=${suite}`, "--only=vitest")).toMatchObject({
    status: 0,
    lastLine,
  });
});

it("npm test prints its progress into a pipe, and names a file that runs for long", async () => {
  const { cwd, env, edit } = setup();
  edit("tools/test/progress-reporter.mjs", "10_000", "50");
  edit("tools/test/progress-reporter.mjs", "120_000", "0");
  // The other files can take more than the poll's default second on a busy machine.
  const waiting = 'it("waits", () => expect.poll(() => existsSync("seen"), { timeout: 20_000 }).toBe(true), 30_000)';
  // It goes first, because Vitest's throttle can hold back a file's earlier results until its next test ends.
  edit("test/servers/far.test.ts", 'it("exists"', `import { existsSync } from "node:fs";\n${waiting};\nit("exists"`);
  const child = spawn(process.execPath, ["tools/test/main.mjs", "--only=vitest"], { cwd, env });
  createInterface(child.stdout).on("line", (line) => {
    if (line.includes("2 of 3 files done (1 tests passed, 0 failed); still running: test/servers/far.test.ts"))
      writeFileSync(join(cwd, "seen"), "");
  });
  await once(child, "close");
  expect(child.exitCode).toBe(0);
});

describe("test:fast", () => {
  it("stops after the nearest tests if they run the edited code", () => {
    const { run, edit } = setup();
    edit("src/features/lane/lane.ts", '"lane"', "`lane`");
    edit("src/features/lane/types.ts", "string", "number");
    expect(run("tools/test/fast.mjs")).toMatchObject({ status: 0, lastLine: "1 passed, 0 failed" });
  });

  it("finds an off-by-one in a file that the nearest tests only load", () => {
    const { run, edit } = setup();
    edit("src/features/lane/count.ts", "n + 1", "n + 2");
    const { status, stdout } = run("tools/test/fast.mjs");
    expect(stdout).toContain("FAIL test/servers/far.test.ts > counts");
    expect(status).toBe(1);
  });

  it("finds an off-by-one in a constant that another folder uses", () => {
    const { run, edit } = setup();
    edit("src/features/lane/limits.ts", "1", "2");
    expect(run("tools/test/fast.mjs").stdout).toContain("FAIL test/unit/features/queue/queue.test.ts > has a limit");
  });

  it("fails if no test runs an edited or a new file", () => {
    const { cwd, run, edit } = setup();
    edit("src/features/lane/unused.ts", "1", "2");
    cpSync(join(cwd, "src/features/lane/unused.ts"), join(cwd, "src/features/lane/new.ts"));
    const { status, stdout } = run("tools/test/fast.mjs");
    expect(stdout).toContain("FAIL src/features/lane/unused.ts: no quick test runs its code");
    expect(stdout).toContain("FAIL src/features/lane/new.ts: no quick test runs its code");
    expect(status).toBe(1);
  });

  it("runs the tests that use a helper, also after it has been renamed", () => {
    const { cwd, env, run } = setup();
    execFileSync("git", ["mv", "test/servers/world.ts", "test/servers/other.ts"], { cwd, env });
    expect(run("tools/test/fast.mjs").stdout).toContain("FAIL test/servers/far.test.ts");
  });
});
