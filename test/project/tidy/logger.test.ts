/**
 * An application's logger is reached only through `checkedLogger`. The compiler proves that on a copy of the source in
 * which every `logger` option is an opaque object, which can be neither called nor passed on as a `Logger`.
 */

import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { tempFolder } from "../../support/temp-folder.ts";
import { readText, root, trackedFiles } from "./repository.ts";

/** The files whose optional logger comes from other code in `src/`, and so is guarded already. */
const INTERNAL = [
  "src/cli/connection/server-command.ts",
  "src/features/flow/add/flow-child-adder.ts",
  "src/features/job/job-options.ts",
  "src/features/lane/lane.ts",
  "src/features/worker/attempt/worker-commands.ts",
];

const OPTION = /(?<=readonly logger\?: )Logger\b/g;

it("only checkedLogger can use a logger option", { tags: "slow", timeout: 180_000 }, () => {
  const folder = tempFolder();
  for (const path of ["src", "package.json"]) cpSync(join(root, path), join(folder, path), { recursive: true });
  for (const path of ["node_modules", "dist"]) symlinkSync(join(root, path), join(folder, path));
  const files = trackedFiles().filter((path) => /^src\/.*\.ts$/.test(path) && !INTERNAL.includes(path));
  for (const path of files) {
    const code = readText(path);
    // Files that handle no options would take most of the time, and transitions have other compiler settings.
    const isUnrelated = path.startsWith("src/transition/") || !/logger|options|^#!/i.test(code);
    writeFileSync(join(folder, path), isUnrelated ? `// @ts-nocheck\n${code}` : code.replace(OPTION, "object"));
  }
  // A use without the guard, which shows that the compiler finds one.
  const bypass =
    'import type { QueueOptions } from "./index.ts";\nexport const use = (o: QueueOptions) => o.logger?.warn;';
  writeFileSync(join(folder, "src/bypass.ts"), bypass);
  const { compilerOptions } = JSON.parse(readFileSync(join(root, "tsconfig.base.json"), "utf8")) as Record<
    string,
    object
  >;
  const overrides = { types: ["node"], allowJs: true, composite: false, noEmit: true, noUnusedLocals: false };
  const config = {
    compilerOptions: { ...compilerOptions, ...overrides },
    include: ["src"],
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));

  const { stdout } = spawnSync(join(root, "node_modules/.bin/tsc"), ["--pretty", "false"], {
    cwd: folder,
    encoding: "utf8",
  });
  expect(stdout.match(/^\S.*/gm)).toEqual([expect.stringMatching(/^src\/bypass\.ts.*'warn' does not exist/)]);
});
