/** The feature table is complete, and the checker is independent of the code that it checks. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "../../project/tidy/repository.ts";
import { SETTINGS } from "./failover/table.ts";
import { FEATURES } from "./features.ts";
import { publicOptions } from "./public-options.ts";
import { UNRELATED_OPTIONS } from "./unrelated-options.ts";

const durability = Object.values(SETTINGS).flatMap((setting) => Object.keys(setting ?? {}));
const lists = [
  ...durability.map((option) => `DurabilityOptions.${option}`),
  ...Object.values(FEATURES).map(({ covers = "" }) => covers),
  ...Object.values(UNRELATED_OPTIONS),
];
const patterns = lists.flatMap((list) => list.split(/\s+/)).filter(Boolean);

function matches(pattern: string, option: string): boolean {
  const [type, name] = option.split(".");
  return [option, `${type}.*`, `*.${name}`].includes(pattern);
}

it("every public option is in features.ts, or in unrelated-options.ts with a reason", () => {
  const options = publicOptions();
  const isListed = (option: string) => patterns.some((pattern) => matches(pattern, option));
  expect(options.filter((names) => !names.some(isListed)).map(([name]) => name)).toEqual([]);
  expect(patterns.filter((pattern) => !options.flat().some((option) => matches(pattern, option)))).toEqual([]);
});

it("the checker imports only types from src", () => {
  const files = trackedFiles().filter((path) => /^test\/checkers\/guarantees\/.+\.ts$/.test(path));
  expect(files.flatMap((path) => hits(path, readText(path), /^(?!import type ).* from "[./]+\/src\//))).toEqual([]);
});
