/** Installs further versions of servers and Node.js from conda-forge for the long suite. Requires `micromamba`. */

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { ServerOptions } from "./start-server.ts";

const CACHE = fileURLToPath(new URL("../../../node_modules/.cache/echomq/", import.meta.url));

/** The oldest patch on conda-forge of each supported minor version. It has no Valkey 8, or Redis 8.0 to 8.4. */
export const OLDEST_PATCHES = [
  { kind: "redis", version: "6.2.5" },
  { kind: "redis", version: "7.0.0" },
  { kind: "redis", version: "7.2.0" },
  { kind: "redis", version: "7.4.0" },
  { kind: "redis", version: "8.6.0" },
  { kind: "redis", version: "8.8.0" },
  { kind: "valkey", version: "9.0.3" },
  { kind: "valkey", version: "9.1.0" },
] as const;

/** The oldest and newest supported servers. */
export const CONDA_SERVERS = {
  "Redis 6.2": { kind: "redis", version: "6.2.5" },
  "Redis 8": { kind: "redis", version: "8.8.0" },
  "Valkey 9": { kind: "valkey", version: "9.1.0" },
} as const;

/** Returns the options that start this server, installing it on first use. */
export async function condaServer(name: keyof typeof CONDA_SERVERS): Promise<ServerOptions> {
  const { kind, version } = CONDA_SERVERS[name];
  return { kind, program: await condaProgram({ name: `${kind}-server`, version }) };
}

/** The same for the newest release on conda-forge. */
export async function newestCondaServer(kind: "valkey" | "redis"): Promise<ServerOptions> {
  const name = `${kind}-server`;
  const { stdout } = await promisify(execFile)("micromamba", ["search", "--json", "-c", "conda-forge", name]);
  const { pkgs } = (JSON.parse(stdout) as { result: { pkgs: { version: string }[] } }).result;
  const versions = pkgs.map(({ version }) => version).sort((a, b) => b.localeCompare(a, "en", { numeric: true }));
  return { kind, program: await condaProgram({ name, version: versions[0]! }) };
}

/** Returns the path of a package's program, installing it on first use. */
export async function condaProgram(wanted: { name: string; version: string; program?: string }): Promise<string> {
  const { name, version } = wanted;
  const folder = join(CACHE, `${name.replace(/-server$/, "")}-${version}`);
  const program = join(folder, "bin", wanted.program ?? name);
  if (existsSync(program)) return program;
  mkdirSync(CACHE, { recursive: true });
  const staging = mkdtempSync(`${folder}-`);
  try {
    const prefix = join(staging, "env");
    const spec = `${name}=${version}`;
    await promisify(execFile)("micromamba", ["create", "-qy", "-p", prefix, "-c", "conda-forge", spec]);
    renameSync(prefix, folder);
  } catch (cause) {
    // Another test file may have finished the same installation first.
    if (!existsSync(program)) throw new Error(`Could not install ${name} with micromamba`, { cause });
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return program;
}
