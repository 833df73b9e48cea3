/** The override and the start command of docs/guide/bullmq-backend.md, under the newest npm, pnpm and Yarn. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { packedOf } from "../../../tools/release/npm-pack.ts";
import { ConsumerProject } from "../../project/package/consumer-project.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { useServer } from "../../support/server/use-server.ts";
import { suiteFolder, tempFolder } from "../../support/temp-folder.ts";

const GUIDE = readText("docs/guide/bullmq-backend.md");
const INSTALL_MS_MAX = 600_000;

/** A package that asks for BullMQ 5, and adds a job with the copy that it gets. */
const FRAMEWORK = { name: "framework", version: "1.0.0", dependencies: { bullmq: "^5", ioredis: "*" } };
const FRAMEWORK_CODE = `module.exports = async (port) => {
  const queue = new (require("bullmq").Queue)("mail", { connection: { host: "127.0.0.1", port } });
  await queue.add("send", {});
  await queue.close();
};`;

const server = useServer({ tcp: true });
const tools = suiteFolder();
const dependencies: Record<string, string> = { bullmq: "^6", ioredis: "*" };
let registry: string;

beforeAll(async () => {
  const project = new ConsumerProject(tools, { url: server().url });
  registry = (await project.run("npm", "config", "get", "registry")).trim();
  await project.run("npm", "install", "--ignore-scripts", "--no-prefer-offline", "pnpm", "yarn", "@yarnpkg/cli-dist");
  mkdirSync(join(tools, "framework"));
  project.write("framework/package.json", JSON.stringify(FRAMEWORK));
  project.write("framework/index.js", FRAMEWORK_CODE);
  for (const [name, folder] of Object.entries({ echomq: root, framework: "./framework" })) {
    const { filename } = packedOf(await project.run("npm", "pack", folder, "--ignore-scripts", "--json"));
    dependencies[name] = `file:${join(tools, filename)}`;
  }
}, INSTALL_MS_MAX);

/** Each uses npm's registry, and has its install scripts, telemetry and update checks off. */
const MANAGERS: [name: string, script: string | undefined, env: () => Record<string, string>][] = [
  ["npm", undefined, () => ({ npm_config_ignore_scripts: "true" })],
  [
    "pnpm",
    "pnpm/bin/pnpm.mjs",
    () => ({
      pnpm_config_registry: registry,
      pnpm_config_ignore_scripts: "true",
      pnpm_config_update_notifier: "false",
    }),
  ],
  [
    "Yarn Classic",
    "yarn/bin/yarn.js",
    () => ({ YARN_REGISTRY: registry, YARN_IGNORE_SCRIPTS: "true", YARN_DISABLE_SELF_UPDATE_CHECK: "true" }),
  ],
  [
    "Yarn with Plug'n'Play",
    "@yarnpkg/cli-dist/bin/yarn.js",
    () => ({
      YARN_NPM_REGISTRY_SERVER: registry,
      YARN_ENABLE_SCRIPTS: "false",
      YARN_ENABLE_TELEMETRY: "false",
      YARN_ENABLE_IMMUTABLE_INSTALLS: "false",
    }),
  ],
];

it.each(MANAGERS)("%s switches a framework's BullMQ too", { timeout: INSTALL_MS_MAX }, async (name, script, env) => {
  const project = new ConsumerProject(tempFolder(), { url: server().url });
  Object.assign(project.env, env(), {
    CI: "true",
    XDG_CACHE_HOME: join(tools, "cache"),
    XDG_DATA_HOME: join(tools, "data"),
  });
  const [, file, setting] = new RegExp(`^\\| ${name.split(" ")[0]} \\| \`(.+?)\` \\| \`(.+?)\``, "m").exec(GUIDE)!;
  const scripts = { start: /`(NODE_OPTIONS=.+ node app\.js)`/.exec(GUIDE)![1] };
  const override = file === "package.json" ? JSON.parse(`{${setting}}`) : {};
  if (file !== "package.json") project.write(file!, setting!);
  project.write("package.json", JSON.stringify({ name: "app", private: true, scripts, dependencies, ...override }));
  project.write("use-echomq.cjs", /^require\("bullmq"\).*$/m.exec(GUIDE)![0]);
  project.write("app.js", `require("framework")(${server().port});`);

  await server().command("FLUSHALL");
  for (const command of ["install", "start"])
    await (script
      ? project.run(process.execPath, join(tools, "node_modules", script), command)
      : project.run("npm", command));
  expect(await server().command("KEYS", "bull:*")).toEqual([]);
  expect(await server().command("ZCARD", "emq:{mail}:pending")).toBe(1);
});
