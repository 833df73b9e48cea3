/**
 * File names describe their contents, and unit tests mirror the source tree.
 */

import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect, it } from "vitest";
import { root, trackedFiles } from "./repository.ts";

const ENTRY_POINTS = /^(?:src|test\/unit)\/(?:integrations\/)?(?:[a-z]+\/)?index(?:\.test)?\.ts$/;

/** VitePress looks for this name. */
const SITE_THEME = "tools/site/.vitepress/theme/index.mjs";

const code = trackedFiles().filter((path) => /^(?:src|test|tools|bench)\/.+\.(?:ts|mts|mjs|js)$/.test(path));

it("no file has a generic name such as utils", () => {
  const drawer =
    /^(?:utils?|common|helpers?|misc|shared|managers?|base|index)$|(?:^|-)(?:utils?|helpers?|misc|manager)$/;
  const isDrawer = (path: string) => drawer.test(basename(path).replace(/\..*$/, ""));
  expect(code.filter((path) => isDrawer(path) && !ENTRY_POINTS.test(path) && path !== SITE_THEME)).toEqual([]);
});

it("folders of src have kebab-case names", () => {
  const folders = new Set(code.filter((path) => path.startsWith("src/")).flatMap((path) => dirname(path).split("/")));
  expect([...folders].filter((folder) => !/^[a-z]+(?:-[a-z]+)*$/.test(folder))).toEqual([]);
});

it("unit test folders mirror source folders, apart from those for scenarios that cross several", () => {
  const tests = code.filter((path) => path.startsWith("test/unit/"));
  const mirrored = (path: string) =>
    dirname(path)
      .slice("test/unit/".length)
      .replace(/\/scenarios$/, "");
  const isMirror = (path: string) => ["src", "."].some((top) => existsSync(join(root, top, mirrored(path))));
  const lost = tests.filter((path) => !isMirror(path));
  expect(lost).toEqual([]);
});

it("tests end in .test.ts, .prop.test.ts, .long.test.ts or .test-d.ts", () => {
  const odd = code.filter((path) => /\.(?:spec|tests|bench\.test)\.ts$/.test(path) || /^src\/.*\.test\.ts$/.test(path));
  expect(odd).toEqual([]);
});
