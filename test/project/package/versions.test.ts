import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { checkVersions } from "../../../tools/release/versions.ts";
import { readJson, readText, root } from "../tidy/repository.ts";

const read = (path: string) => (existsSync(join(root, path)) ? readText(path) : "");
const { version, dependencies } = readJson("package.json") as { version: string; dependencies: object };

it("every file names the version in package.json", () => {
  expect(checkVersions(read).problems).toEqual([]);
});

it.each([
  ["clients/python/pyproject.toml", 'version = "0.0.1"', "pyproject.toml has 0.0.1"],
  ["CHANGELOG.md", `## ${version} - 2030-01-01\n\n## 0.0.1 - 2020-01-01\n\n- Old.`, "lists no changes"],
  ["CHANGELOG.md", `## ${version}\n\n- New.`, "YYYY-MM-DD"],
  [`test/servers/upgrade/fixtures/${version}/valkey-keys.txt`, "emq:{mail}:pending", "already released"],
])("the release check reports a wrong %s (%#)", (changed, text, problem) => {
  const { problems } = checkVersions((path) => (path === changed ? text : read(path)));
  expect(problems).toEqual([expect.stringContaining(problem)]);
});

it("runtime dependencies other than iovalkey accept patches", () => {
  expect(Object.entries(dependencies).filter(([, range]) => !String(range).startsWith("^"))).toEqual([
    ["iovalkey", expect.any(String)],
  ]);
});
