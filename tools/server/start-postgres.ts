/** Starts a PostgreSQL server on a Unix socket, for tests and benchmarks. */

import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

export interface Postgres {
  readonly url: string;
  /** Stops without a checkpoint, so that `start` runs crash recovery. */
  readonly crash: () => Promise<unknown>;
  readonly start: () => Promise<unknown>;
  readonly stop: () => Promise<void>;
}

const exec = promisify(execFile);
const DEBIAN = "/usr/lib/postgresql";

/** Uses an installed server, or installs one from conda-forge where an unprivileged user can run it. */
async function findBinaries(): Promise<string> {
  const prefix = join(tmpdir(), "echomq-postgresql");
  const debian = existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, "bin")) : [];
  const folders = [...debian.toReversed(), ...(process.env.PATH ?? "").split(delimiter), join(prefix, "bin")];
  const found = folders.find((folder) => existsSync(join(folder, "initdb")));
  if (found !== undefined) return found;
  await exec("micromamba", ["create", "-y", "-q", "-p", prefix, "-c", "conda-forge", "postgresql"]);
  return join(prefix, "bin");
}

/** PostgreSQL does not run as root. */
function serverUser(): { uid: number; gid: number } | undefined {
  const id = (flag: string) => Number(execFileSync("id", [flag, "nobody"], { encoding: "utf8" }));
  return process.getuid?.() === 0 ? { uid: id("-u"), gid: id("-g") } : undefined;
}

/**
 * Starts a server that never waits for the disk. Crash recovery otherwise syncs every file of every database, which
 * takes minutes on a slow disk. `crash` loses the same commits either way, because the operating system keeps running.
 */
export function startTestPostgres(): Promise<Postgres> {
  return startPostgres(undefined, "-c fsync=off");
}

/**
 * Benchmarks leave the settings at their defaults. The data is deleted when the server stops, unless it is in
 * `keptFolder`: an absolute path that any user can reach.
 */
export async function startPostgres(keptFolder?: string, settings = ""): Promise<Postgres> {
  const bin = await findBinaries();
  const folder = keptFolder ?? mkdtempSync(join(tmpdir(), "echomq-pg-"));
  mkdirSync(folder, { recursive: true });
  const env = { PATH: `${bin}${delimiter}${process.env.PATH}`, PGDATA: join(folder, "data"), LC_ALL: "C" };
  const user = serverUser();
  const options = { ...user, cwd: "/", env };
  if (user !== undefined) chownSync(folder, user.uid, user.gid);
  // Cleans up when its stdin closes, which also happens if this process is killed.
  const script = `read -r _; ${keptFolder === undefined ? 'pg_ctl stop -m immediate; rm -rf "$1"' : "pg_ctl stop"}`;
  const watcher = spawn("sh", ["-c", script, "watch", folder], {
    ...options,
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  const flags = `-h '' -k '${folder}' ${settings}`;
  const start = () => exec("pg_ctl", ["start", "-l", join(folder, "log"), "-o", flags], options);
  const stop = async () => {
    watcher.stdin.end();
    await once(watcher, "exit");
  };
  try {
    if (!existsSync(env.PGDATA))
      await exec("initdb", ["-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync"], options);
    await start();
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    url: `postgres://postgres@${encodeURIComponent(folder)}:5432/postgres`,
    crash: () => exec("pg_ctl", ["stop", "-m", "immediate"], options),
    start,
    stop,
  };
}
