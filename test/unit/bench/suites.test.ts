/** A suite that no release runs stops working, and its published figures go out of date. */

import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { expect, it } from "vitest";

const root = new URL("../../../", import.meta.url);

function namesIn(folder: string, extension: string): string[] {
  const files = readdirSync(new URL(folder, root)).filter((file) => file.endsWith(extension));
  return files.map((file) => basename(file, extension)).sort();
}

it("the release steps run every benchmark suite", () => {
  const steps = readFileSync(new URL("docs/internals/releasing.md", root), "utf8");
  const listed = /for suite in ([^;]+); do npm run bench -- \$suite --save/.exec(steps)?.[1]?.match(/[\w-]+/g);
  expect(listed?.sort()).toEqual(namesIn("bench/suite", ".mjs"));
});

it("every benchmark suite has a saved result, and every saved result has its suite", () => {
  expect(namesIn("bench/results", ".txt")).toEqual(namesIn("bench/suite", ".mjs"));
});
