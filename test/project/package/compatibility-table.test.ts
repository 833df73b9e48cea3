/** Every row in the compatibility tables is backed by a test. */

import { expect, it } from "vitest";
import { CONDA_SERVERS, OLDEST_PATCHES } from "../../support/server/conda-server.ts";
import { readJson, readText, trackedFiles } from "../tidy/repository.ts";

const TOOLCHAINS = "test/project/package/toolchains/package.json";

/** The manifests that pin the packages of each test file. */
const MANIFESTS: Readonly<Record<string, readonly string[]>> = {
  "test/project/package/toolchains.long.test.ts": [TOOLCHAINS],
  "test/ecosystem/outbox/recipes.long.test.ts": [
    "test/ecosystem/outbox/libraries/package.json",
    "test/ecosystem/outbox/libraries/next/package.json",
  ],
};

/** The npm packages of each tool whose name differs from them. */
const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  Drizzle: ["drizzle-orm"],
  Prisma: ["prisma", "@prisma/orm-postgres"],
  "Next.js": ["next"],
  "postgres.js": ["postgres"],
  "OpenTelemetry ioredis instrumentation": ["@opentelemetry/instrumentation-ioredis"],
};

const WEB = "test/ecosystem/web/frameworks/package.json";
const TOOLS = "test/ecosystem/observability/packages/package.json";
const AI = "test/ecosystem/ai/packages/package.json";
const BULLMQ = "test/ecosystem/bullmq/ecosystem/package.json";

/** The package of each framework, and the manifests that pin it. */
const FRAMEWORKS: Readonly<Record<string, readonly [name: string, ...manifests: string[]]>> = {
  Express: ["express", WEB],
  Fastify: ["fastify", WEB],
  Hono: ["hono", WEB],
  NestJS: ["@nestjs/core", "test/ecosystem/web/nestjs-11/package.json", WEB],
  pino: ["pino", TOOLS],
  winston: ["winston", TOOLS],
  Sentry: ["@sentry/node", TOOLS],
  "OpenTelemetry SDK": ["@opentelemetry/sdk-trace", TOOLS],
  Effect: ["effect", TOOLS],
  "`@prometheus-io/client`": ["@prometheus-io/client", TOOLCHAINS],
  "`prom-client`": ["prom-client", TOOLCHAINS],
  "AI SDK": ["ai", AI],
  "`@ai-sdk/openai`": ["@ai-sdk/openai", AI],
  "`@ai-sdk/anthropic`": ["@ai-sdk/anthropic", AI],
  "`@ai-sdk/google`": ["@ai-sdk/google", AI],
  BullMQ: ["bullmq", BULLMQ],
  "`@nestjs/bullmq`": ["@nestjs/bullmq", BULLMQ],
  "`bullmq-otel`": ["bullmq-otel", BULLMQ],
  "Bull Board": ["@bull-board/api", BULLMQ],
};

/** The test of each row, by the first pattern that matches `section: row`. */
const TESTS: readonly (readonly [RegExp, string])[] = [
  [/^Frameworks and clients: \| (?:Express|Fastify|Hono) /, "test/ecosystem/web/frameworks.long.test.ts"],
  [/^Frameworks and clients: \| Next\.js /, "test/project/package/toolchains.long.test.ts"],
  [/^Frameworks and clients: \| NestJS /, "test/ecosystem/web/recipes.long.test.ts"],
  [/^Frameworks and clients: \| (?:AI SDK|`@ai-sdk)/, "test/ecosystem/ai/providers.long.test.ts"],
  [
    /^Frameworks and clients: \| (?:pino|winston|Sentry|OpenTelemetry SDK|Effect) \|/,
    "test/ecosystem/observability/tools.long.test.ts",
  ],
  [/^Frameworks and clients: \| openapi-/, "test/ecosystem/newest/clients.long.test.ts"],
  [/^Frameworks and clients: \| Medusa /, "test/ecosystem/newest/medusa.long.test.ts"],
  [/^Frameworks and clients: \| npm /, "test/ecosystem/newest/npm.long.test.ts"],
  [/^Runtimes and tools: \| Node\.js/, "test/project/package/installed.long.test.ts"],
  [/^Runtimes and tools:/, "test/project/package/toolchains.long.test.ts"],
  [/^BullMQ backend:/, "test/ecosystem/bullmq/ecosystem.long.test.ts"],
  [/^Outbox:/, "test/ecosystem/outbox/recipes.long.test.ts"],
  [/^Servers: \| Valkey \| the test server/, "test/servers/conformance/valkey.long.test.ts"],
  [/^Servers: \| Redis \| the test server/, "test/servers/conformance/redis.long.test.ts"],
  [/^Servers: \| Valkey Cluster/, "test/servers/integration/connection/server-versions.long.test.ts"],
  [/^Servers: \| \[Managed services/, "test/servers/integration/connection/managed-services.long.test.ts"],
  [/^Servers: \| (?:Valkey|Redis) \|/, "test/servers/conformance/server-versions.long.test.ts"],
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

const dependenciesOf = (manifest: string) =>
  (readJson(manifest) as { dependencies: Record<string, string> }).dependencies;

/** The exact versions of a tool that a test file installs. */
function installedVersions(name: string, file: string): string[] {
  const [framework, ...pinnedIn] = FRAMEWORKS[name] ?? [];
  if (framework !== undefined) return pinnedIn.flatMap((manifest) => dependenciesOf(manifest)[framework] ?? []);
  const text = readText(file);
  const manifests = MANIFESTS[file];
  if (manifests !== undefined) {
    expect(text).toMatch(new RegExp(`"${name}(?:",| on )`));
    return manifests.flatMap((manifest) => {
      const dependencies = dependenciesOf(manifest);
      return (PACKAGES[name] ?? [name.toLowerCase()]).flatMap((known) => dependencies[known] ?? []);
    });
  }
  if (name === "Node.js") return [(readJson("package.json") as { engines: { node: string } }).engines.node.slice(2)];
  const outermost = text.includes("condaServer(") ? Object.values(CONDA_SERVERS) : [];
  const servers = text.includes("OLDEST_PATCHES") ? OLDEST_PATCHES : outermost;
  return servers.filter(({ kind }) => name.toLowerCase().startsWith(kind)).map(({ version }) => version);
}

/** These tests install the newest release, so the table has the version of their last recorded run. */
const isUnpinned = ({ files }: (typeof rows)[number]) => files[0]?.startsWith("test/ecosystem/newest/") === true;

it.for(rows.filter(isUnpinned))("$name is tested at its newest release", ({ name, files }) => {
  expect(readText(files[0]!)).toContain(name);
});

it.for(rows.filter((row) => !isUnpinned(row)))(
  "$name is tested in the listed version: $version",
  ({ name, version, files }) => {
    const listed = version.replaceAll(/\(.*?\)/g, "").match(/\d[\d.]*/g) ?? [];
    const installed = files.flatMap((file) => installedVersions(name, file));
    const shortened = installed.map((exact, at) => exact.split(".", listed[at]?.split(".").length).join("."));
    expect(shortened).toEqual(listed);
  },
);
