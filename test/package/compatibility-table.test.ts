/** Every row in the compatibility tables is backed by a test. */

import { expect, it } from "vitest";
import { CONDA_SERVERS } from "../server/conda-server.ts";
import { readJson, readText, trackedFiles } from "../tidy/repository.ts";

/** The manifest that pins the packages of each test file. */
const MANIFESTS: Readonly<Record<string, string>> = {
  "test/package/toolchains.long.test.ts": "test/package/toolchains/package.json",
  "test/outbox/recipes.long.test.ts": "test/outbox/libraries/package.json",
};

/** The npm package of each tool whose name differs from it. */
const PACKAGES: Readonly<Record<string, string>> = {
  Drizzle: "drizzle-orm",
  "Next.js": "next",
  "postgres.js": "postgres",
  "OpenTelemetry ioredis instrumentation": "@opentelemetry/instrumentation-ioredis",
};

const rows = readText("docs/operate/compatibility.md")
  .split("\n")
  .filter((line) => line.startsWith("| ") && !/\| (?:Test|---) \|$/.test(line))
  .map((line) => line.slice(2, -2).split(" | "))
  .map((cells) => ({
    name: cells[0]!,
    version: cells[1]!,
    files: [...(cells.at(-1)!.match(/test\/[\w./-]+\.test\.ts/g) ?? [])],
  }));

it("every row names test files that exist", () => {
  const tracked = new Set(trackedFiles());
  expect(rows).not.toEqual([]);
  expect(rows.filter(({ files }) => files.length === 0 || files.some((file) => !tracked.has(file)))).toEqual([]);
});

/** The exact versions of a tool that a test file installs. */
function installedVersions(name: string, file: string): string[] {
  const text = readText(file);
  const manifest = MANIFESTS[file];
  if (manifest !== undefined) {
    expect(text).toMatch(new RegExp(`"${name}(?:",| on )`));
    const { dependencies } = readJson(manifest) as { dependencies: Record<string, string> };
    return [dependencies[PACKAGES[name] ?? name.toLowerCase()] ?? []].flat();
  }
  if (name === "Node.js") return [...(text.match(/(?<=")\d+\.\d+\.\d+(?=")/g) ?? [])];
  const servers = text.includes("condaServer(") ? Object.values(CONDA_SERVERS) : [];
  return servers.filter(({ kind }) => name.toLowerCase().startsWith(kind)).map(({ version }) => version);
}

it.for(rows)("$name is tested in the listed version: $version", ({ name, version, files }) => {
  const listed = version.replaceAll(/\(.*?\)/g, "").match(/\d[\d.]*/g) ?? [];
  const installed = files.flatMap((file) => installedVersions(name, file));
  const shortened = installed.map((exact, at) => exact.split(".", listed[at]?.split(".").length).join("."));
  expect(shortened).toEqual(listed);
});
