/**
 * The builds that upgrade tests compare: this checkout, and releases built from git history.
 *
 * Node loads each through the entry points of its own package.json, as an application does.
 */

import { execFile } from "node:child_process";
import { copyFileSync, existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import type * as Api from "../../../src/index.ts";
import type * as Codec from "../../../src/integrations/codec/index.ts";
import type * as Http from "../../../src/integrations/http/index.ts";
import type * as Testing from "../../../src/integrations/testing/index.ts";
import { buildRelease, COMMITS, type Release } from "../../../tools/release/build-release.ts";
import { MODULE_PATH, TARGET_FOLDER } from "../../../tools/rust/module-path.ts";
import { root } from "../../project/tidy/repository.ts";

export type { Release };

export const RELEASES = Object.keys(COMMITS) as Release[];

/** The only release whose running processes can share a queue with this checkout. */
export const LATEST_RELEASE = RELEASES.at(-1)!;

/** Building a release includes installing its dependencies. */
export const BUILD_MS_MAX = 600_000;

/** The folder with data that a release wrote. See README.md in the parent folder. */
export function fixturesOf(release: Release): string {
  return join(root, "test/servers/upgrade/fixtures", release);
}

export const run = promisify(execFile);

export interface Build {
  readonly folder: string;
  /** Path of the `echomq` command. */
  readonly cli: string;
  readonly load: NodeJS.Require;
  readonly api: typeof Api;
  readonly codec: typeof Codec;
  readonly http: typeof Http;
  readonly testing: typeof Testing;
}

export function currentBuild(): Build {
  return buildIn(root);
}

export async function releasedBuild(release: Release): Promise<Build> {
  return buildIn(await buildRelease(release));
}

/** Builds the release's native module without optimisation, unless it is cached, and returns its path. */
export async function releasedModule(release: Release): Promise<string> {
  const { folder } = await releasedBuild(release);
  const cached = join(folder, basename(MODULE_PATH));
  if (existsSync(cached)) return cached;
  await run(process.execPath, ["tools/rust/generate.mjs"], { cwd: folder });
  // Sharing the target folder reuses compiled dependencies. Another library name keeps the current module intact.
  const cwd = join(folder, "native/trafikey");
  const manifest = join(cwd, "Cargo.toml");
  const name = `released_${release.replaceAll(".", "_")}`;
  writeFileSync(manifest, readFileSync(manifest, "utf8").replace("[lib]\ncrate", `[lib]\nname = "${name}"\ncrate`));
  const profile = "profile.release.package.trafikey.opt-level=0";
  await run("cargo", ["build", "--release", "--locked", "--target-dir", TARGET_FOLDER, "--config", profile], { cwd });
  copyFileSync(join(dirname(MODULE_PATH), basename(MODULE_PATH).replace("trafikey", name)), `${cached}.new`);
  renameSync(`${cached}.new`, cached);
  return cached;
}

function buildIn(folder: string): Build {
  const load = createRequire(join(folder, "package.json"));
  const { bin } = load("echomq/package.json") as { bin: { echomq: string } };
  return {
    folder,
    cli: join(folder, bin.echomq),
    load,
    api: load("echomq") as typeof Api,
    codec: load("echomq/codec") as typeof Codec,
    http: load("echomq/http") as typeof Http,
    testing: load("echomq/testing") as typeof Testing,
  };
}
