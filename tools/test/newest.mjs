/**
 * `npm run test:newest`: runs the host recipes, the generated clients, the AI tests, Medusa and the release scripts
 * against the newest release of each outside package, and of npm. It also checks what the newest Valkey and Redis
 * refuse when they are full. Arguments replace the list of test files.
 *
 * It needs Chromium, PostgreSQL, Python, Go, Java, Maven and `micromamba`. The release test also needs
 * `npm run build:native`.
 */

import { execFileSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { runVitest } from "./vitest.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));

const FILES = [
  "test/ecosystem/newest/",
  "test/ecosystem/ai/",
  "test/ecosystem/logs/",
  "test/ecosystem/providers/",
  "test/ecosystem/observability/tools",
  "test/project/examples/project",
  "test/ecosystem/schemas/",
  "test/ecosystem/web/examples",
  "test/ecosystem/web/frameworks",
  "test/ecosystem/web/recipes",
  "test/ecosystem/web/send-watch",
  "test/project/package/release",
  "test/servers/python/readme.long",
];

const prefix = join(root, "node_modules/.cache/echomq/newest-npm");
const flags = ["--no-save", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-online"];
execFileSync("npm", ["install", `--prefix=${prefix}`, ...flags, "npm@latest"], { stdio: "inherit" });
const env = { ECHOMQ_NEWEST: "1", PATH: join(prefix, "node_modules/.bin") + delimiter + process.env.PATH };
const version = execFileSync("npm", ["--version"], { env: { ...process.env, ...env }, encoding: "utf8" });
console.log(`Node.js ${process.version}, npm ${version}`);

const filters = process.argv.length > 2 ? process.argv.slice(2) : FILES;
const { passed, failed, skipped, failures, skips } = await runVitest({ root, isLong: true, filters, env });
for (const line of [...skips.map((name) => `skip ${name}`), ...failures.map((name) => `FAIL ${name}`)])
  console.log(line);
console.log(`${passed} passed, ${failed} failed, ${skipped} skipped`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
