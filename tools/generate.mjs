/**
 * Generates types, tables, checks, decoders and reference pages from `spec/`, and the claim path from its list of
 * features. Then runs the generators of the swept keys and of Lua.
 *
 * `--check` changes no generated file, and exits with 1 if one is stale.
 */

import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import * as featureList from "../src/transition/logic/claim/feature-list.ts";
import { claimModules } from "./claim/modules.mjs";
import { checkFile } from "./spec/check.mjs";
import { classesModule } from "./spec/classes.mjs";
import { formatted } from "./spec/format.mjs";
import { commandsPage, errorsPage, keysPage, recordPage } from "./spec/pages.mjs";
import { positionsModule } from "./spec/positions.ts";
import { readCommands } from "./spec/read-spec.ts";
import { decoderFile } from "./spec/reply-decoders.mjs";
import { namesModule } from "./spec/reply-names.mjs";
import {
  commandTable,
  derivedKeysTable,
  errorTable,
  registryTable,
  replyTable,
  transitionTable,
} from "./spec/tables.mjs";
import { recordGenerated } from "./test/stale-generated.ts";

const root = join(dirname(fileURLToPath(import.meta.url)), "..");

/** Reads `spec/`, with commands sorted by group and name. */
function readSpec() {
  const json = (path) => JSON.parse(readFileSync(join(root, path), "utf8"));
  return {
    commands: readCommands(),
    errors: json("spec/errors.json"),
    keys: json("spec/keys.json"),
    record: json("spec/record.json"),
  };
}

function versionModule() {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  return `/**
 * Generated from \`package.json\` by \`npm run generate\`. Do not edit: a test fails when this file is stale.
 */

/** The version of this package, for code that cannot read files. */
export const PACKAGE_VERSION: string = "${version}";
`;
}

function jobFieldModule({ fields }) {
  return `/**
 * Generated from \`spec/record.json\` by \`npm run generate\`. Do not edit: a test fails when this file is stale.
 */

/** The fields of a job hash. */
export type JobField = ${fields.map(({ name }) => `"${name}"`).join(" | ")};
`;
}

/** Returns the files in `src/features/command/reply/` that a source imports. */
function importedDecoders() {
  const paths = readdirSync(join(root, "src"), { recursive: true }).filter((path) => path.endsWith(".ts"));
  const imports = /(?<=\/reply\/)\w+\/\w+\.generated\.ts(?=")/g;
  return new Set(paths.flatMap((path) => readFileSync(join(root, "src", path), "utf8").match(imports) ?? []));
}

/** Returns the content of every generated file, by path. */
export async function generated(spec = readSpec()) {
  const files = new Map();
  files.set("src/protocol/verbs.generated.ts", commandTable(spec.commands));
  files.set("src/protocol/command-classes.generated.ts", classesModule(spec.commands));
  files.set("src/protocol/derived-keys.generated.ts", derivedKeysTable(spec.commands));
  files.set("src/protocol/error-codes.generated.ts", errorTable(spec.errors));
  files.set("src/protocol/registry.generated.ts", registryTable(spec));
  files.set("src/protocol/version.generated.ts", versionModule());
  files.set("src/transition/transitions.generated.ts", transitionTable(spec.commands));
  files.set("src/transition/store/jobs/job-field.generated.ts", jobFieldModule(spec.record));
  files.set("conformance/replies.generated.ts", replyTable(spec.commands));
  files.set("src/transition/spec-names.generated.ts", namesModule(spec.commands));
  files.set("src/transition/positions.generated.ts", positionsModule(spec.commands));
  const imported = importedDecoders();
  for (const command of spec.commands) {
    const file = `${command.plane}/${command.verb.toLowerCase()}.generated.ts`;
    files.set(`src/transition/check/${file}`, checkFile(command));
    const decoders = imported.has(file) ? decoderFile(command) : undefined;
    if (decoders !== undefined) files.set(`src/features/command/reply/${file}`, decoders);
  }
  for (const [path, text] of claimModules(featureList, spec)) files.set(path, text);
  files.set("docs/protocol/command-reference.md", commandsPage(spec.commands));
  files.set("docs/reference/errors.md", errorsPage(spec.errors));
  files.set("docs/protocol/key-reference.md", keysPage(spec.keys));
  files.set("docs/protocol/field-reference.md", recordPage(spec.record));
  return formatted(files);
}

/** Returns the paths whose content on disk differs from `files`. */
export function staleFiles(files, base = root) {
  return [...files].filter(([path, text]) => readOrEmpty(join(base, path)) !== text).map(([path]) => path);
}

function readOrEmpty(path) {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** Runs another generator and returns whether it succeeded. */
function runScript(script, check) {
  const { status } = spawnSync(process.execPath, [script, ...(check ? ["--check"] : [])], {
    cwd: root,
    stdio: "inherit",
  });
  return status === 0;
}

async function main(check) {
  const files = await generated();
  const stale = staleFiles(files);
  for (const path of stale) {
    if (!check) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), files.get(path));
    }
    console.log(`${check ? "stale" : "wrote"} ${path}`);
  }
  const areDone = runScript("tools/sweep/build.mjs", check) && runScript("tools/lua/build.mjs", check);
  if (!areDone || (check && stale.length > 0)) process.exitCode = 1;
  else recordGenerated(root);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await main(process.argv.includes("--check"));
