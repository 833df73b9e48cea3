/** Every row in the compatibility tables is backed by a test. */

import { expect, it } from "vitest";
import { CONDA_SERVERS, OLDEST_PATCHES } from "../server/conda-server.ts";
import { readJson, readText, trackedFiles } from "../tidy/repository.ts";

/** The manifests that pin the packages of each test file. */
const MANIFESTS: Readonly<Record<string, readonly string[]>> = {
  "test/package/toolchains.long.test.ts": ["test/package/toolchains/package.json"],
  "test/outbox/recipes.long.test.ts": ["test/outbox/libraries/package.json", "test/outbox/libraries/next/package.json"],
};

/** The npm packages of each tool whose name differs from them. */
const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  Drizzle: ["drizzle-orm"],
  Prisma: ["prisma", "@prisma/orm-postgres"],
  "Next.js": ["next"],
  "postgres.js": ["postgres"],
  "OpenTelemetry ioredis instrumentation": ["@opentelemetry/instrumentation-ioredis"],
};

/** The test of each row, by the first pattern that matches `section: row`. */
const TESTS: readonly (readonly [RegExp, string])[] = [
  [/^Runtimes and tools: \| Node\.js/, "test/package/installed.long.test.ts"],
  [/^Runtimes and tools:/, "test/package/toolchains.long.test.ts"],
  [/^Outbox:/, "test/outbox/recipes.long.test.ts"],
  [/^Servers: \| Valkey \| the test server/, "test/conformance/valkey.long.test.ts"],
  [/^Servers: \| Redis \| the test server/, "test/conformance/redis.long.test.ts"],
  [/^Servers: \| Valkey Cluster/, "test/integration/connection/server-versions.long.test.ts"],
  [/^Servers: \| \[Managed services/, "test/integration/connection/managed-services.long.test.ts"],
  [/^Servers: \| (?:Valkey|Redis) \|/, "test/conformance/server-versions.long.test.ts"],
];

const rows = readText("docs/operate/compatibility.md")
  .split("\n## ")
  .flatMap((section) => {
    const [title, ...lines] = section.split("\n");
    // The first two lines of a table are its header.
    const table = lines.filter((line) => line.startsWith("| ")).slice(2);
    return table.map((line) => {
      const [name, version] = line.slice(2, -2).split(" | ");
      const file = TESTS.find(([pattern]) => pattern.test(`${title}: ${line}`))?.[1];
      return { name: name!, version: version!, files: file === undefined ? [] : [file] };
    });
  });

it("every row has a test file", () => {
  const tracked = new Set(trackedFiles());
  expect(rows).not.toEqual([]);
  expect(rows.filter(({ files }) => files.length === 0 || files.some((file) => !tracked.has(file)))).toEqual([]);
});

/** The exact versions of a tool that a test file installs. */
function installedVersions(name: string, file: string): string[] {
  const text = readText(file);
  const manifests = MANIFESTS[file];
  if (manifests !== undefined) {
    expect(text).toMatch(new RegExp(`"${name}(?:",| on )`));
    return manifests.flatMap((manifest) => {
      const { dependencies } = readJson(manifest) as { dependencies: Record<string, string> };
      return (PACKAGES[name] ?? [name.toLowerCase()]).flatMap((known) => dependencies[known] ?? []);
    });
  }
  if (name === "Node.js") return [...(text.match(/(?<=")\d+\.\d+\.\d+(?=")/g) ?? [])];
  const outermost = text.includes("condaServer(") ? Object.values(CONDA_SERVERS) : [];
  const servers = text.includes("OLDEST_PATCHES") ? OLDEST_PATCHES : outermost;
  return servers.filter(({ kind }) => name.toLowerCase().startsWith(kind)).map(({ version }) => version);
}

it.for(rows)("$name is tested in the listed version: $version", ({ name, version, files }) => {
  const listed = version.replaceAll(/\(.*?\)/g, "").match(/\d[\d.]*/g) ?? [];
  const installed = files.flatMap((file) => installedVersions(name, file));
  const shortened = installed.map((exact, at) => exact.split(".", listed[at]?.split(".").length).join("."));
  expect(shortened).toEqual(listed);
});
