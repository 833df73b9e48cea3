/**
 * Packs the native module for this platform: `npm run pack:native [-- --out <folder> --repository <url>]`.
 *
 * Writes `echomq-trafikey-<platform>-<arch>[-<libc>]-<version>.tgz` to `--out` or the current folder. The package has
 * no scripts, and npm rejects it on other platforms. The module is built first unless you pass `--as-built`.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { packedOf } from "../release/npm-pack.ts";
import { repositoryFields, repositoryUrl } from "../release/published-page.ts";
import { MODULE_PATH } from "./module-path.ts";

const root = join(fileURLToPath(import.meta.url), "../../..");

function main() {
  const { values } = parseArgs({
    options: { out: { type: "string", default: "." }, repository: { type: "string" }, "as-built": { type: "boolean" } },
  });
  const links = values.repository === undefined ? {} : repositoryFields(repositoryUrl(values.repository));
  const isBuilt =
    values["as-built"] === true ||
    spawnSync(process.execPath, [join(root, "tools/rust/build.mjs")], { stdio: ["ignore", 2, 2] }).status === 0;
  if (!isBuilt || !existsSync(MODULE_PATH))
    throw new Error("there is no module to pack; npm run build:native builds it");
  const folder = mkdtempSync(join(tmpdir(), "echomq-native-"));
  try {
    const manifest = { ...manifestOf(), ...links };
    cpSync(MODULE_PATH, join(folder, manifest.main));
    copyFileSync(join(root, "LICENSE"), join(folder, "LICENSE"));
    writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
    writeFileSync(join(folder, "README.md"), readmeOf(manifest));
    const out = resolve(values.out);
    const output = execFileSync("npm", ["pack", "--json", `--pack-destination=${out}`], {
      cwd: folder,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "inherit"],
    });
    console.log(join(out, packedOf(output).filename));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function manifestOf() {
  const { version, license } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const { platform, arch } = process;
  // The module is linked against the C library of the machine that builds it.
  const libc = process.report.getReport().header.glibcVersionRuntime === undefined ? "musl" : "gnu";
  const file = basename(MODULE_PATH);
  return {
    name: `echomq-trafikey-${platform}-${arch}${platform === "linux" ? `-${libc}` : ""}`,
    version,
    description: `EchoMQ's native Valkey module, built for ${platform} on ${arch}.`,
    license,
    os: [platform],
    cpu: [arch],
    ...(platform === "linux" ? { libc: [libc === "gnu" ? "glibc" : "musl"] } : {}),
    main: file,
    files: [file],
  };
}

function readmeOf({ name, version, main }) {
  return [
    `# ${name}`,
    "",
    `The prebuilt native module of EchoMQ ${version}. Load \`${main}\` into Valkey 8.0 or later:`,
    "",
    "```sh",
    'valkey-server --loadmodule "$(npx --no echomq native)"',
    "```",
    "",
    "Use the same version as your `echomq` package. See docs/operate/native-module.md in that package.",
    "",
  ].join("\n");
}

try {
  main();
} catch (error) {
  console.error(`pack:native: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
