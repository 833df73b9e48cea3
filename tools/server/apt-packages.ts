/**
 * Unpacks a server from the distribution's apt packages without installing it.
 *
 * It uses apt's configured mirror, needs no root access, starts no service and writes only to its own folders.
 * Concurrent callers share a lock, and the finished folder appears in one atomic rename.
 */

import { execFileSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { stderrOf } from "./error-text.ts";

/** A major and a minor version. */
type Version = readonly [number, number];

interface PackageRequest {
  readonly binary: string;
  readonly client: string;
  readonly min: Version;
  /** The first one determines the version of all. */
  readonly packages: readonly [string, ...string[]];
  readonly backports: boolean;
  readonly target: string;
  readonly cache: string;
  /** Returns whether the target is already complete. */
  readonly isGood: () => boolean;
}

interface Mirror {
  readonly uri: string;
  readonly codename: string;
  readonly components: readonly string[];
}

interface Apt {
  readonly work: string;
  readonly mirror: Mirror;
  readonly run: (program: string, args: readonly string[]) => string;
  /** Replaces the sources with these suites of the mirror, and reads their lists. */
  readonly use: (suites: readonly string[]) => void;
}

/** The time limit for one apt step. */
const STEP_MS = 180_000;

/** The time limit for waiting on another process that is unpacking the same server. */
const LOCK_MS = 400_000;

/** How many levels of shared library dependencies to fetch. */
const LIBRARY_ROUNDS = 5;

/** Blocking the thread is fine, because nothing else runs here. */
const pause = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

/**
 * Fetches and unpacks `packages`, so that `<target>/bin/<binary>` can be run as it is.
 *
 * @throws {Error} when the machine has no apt, no such package, or no network.
 */
export function fetchPackages(request: PackageRequest): void {
  for (const program of ["apt-get", "apt-cache", "dpkg", "dpkg-deb", "ldd"]) requireProgram(program);
  mkdirSync(request.cache, { recursive: true });
  withLock(join(request.cache, `${request.binary}.lock`), () => {
    if (!request.isGood()) unpackAll(request);
  });
}

function requireProgram(program: string): void {
  try {
    execFileSync(program, ["--version"], { stdio: "ignore", timeout: STEP_MS });
  } catch {
    throw new Error(`${program} is not installed`);
  }
}

/** Runs `action` under a lock. A lock left by a dead process is broken. */
function withLock(path: string, action: () => void): void {
  const deadline = Date.now() + LOCK_MS;
  while (!takeLock(path)) {
    if (Date.now() > deadline) throw new Error(`${path} has been locked for too long; remove it if nothing is running`);
    pause(100);
  }
  try {
    action();
  } finally {
    rmSync(path, { force: true });
  }
}

function takeLock(path: string): boolean {
  try {
    writeFileSync(path, String(process.pid), { flag: "wx" });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
  const holder = Number(readOr(path, ""));
  if (holder > 0 && !isAlive(holder)) rmSync(path, { force: true });
  return false;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

function readOr(path: string, otherwise: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return otherwise;
  }
}

function unpackAll(request: PackageRequest): void {
  const work = mkdtempSync(join(request.cache, "apt-"));
  try {
    const apt = openApt(work);
    const version = chooseVersion(apt, request);
    const tree = join(work, "tree");
    unpack(
      apt,
      tree,
      request.packages.map((name) => `${name}=${version}`),
    );
    addLibraries(apt, tree, request);
    writePrograms(tree, request);
    publish(tree, request);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Moves the finished tree into place, unless another process did so first. */
function publish(tree: string, { target, isGood }: PackageRequest): void {
  if (isGood()) return;
  rmSync(target, { recursive: true, force: true });
  try {
    renameSync(tree, target);
  } catch (error) {
    if (!isGood()) throw error;
  }
}

/** Runs apt with private lists, archives and sources, and otherwise the system's configuration. */
function openApt(work: string): Apt {
  const mirror = findMirror();
  const config = join(work, "apt.conf");
  for (const folder of ["lists/partial", "archives/partial", "empty"])
    mkdirSync(join(work, folder), { recursive: true });
  writeFileSync(config, configText(work));
  const apt: Apt = {
    work,
    mirror,
    run: (program, args) => run(program, ["-c", config, ...args], join(work, "archives")),
    use: (suites) => {
      writeFileSync(join(work, "sources.list"), suites.map((suite) => sourceLine(mirror, suite)).join("\n"));
      apt.run("apt-get", ["update", "-qq"]);
    },
  };
  return apt;
}

/** Clear the system's apt hooks, which would modify its caches. */
function configText(work: string): string {
  const paths = [
    ["Dir::Etc::sourcelist", "sources.list"],
    ["Dir::Etc::sourceparts", "empty"],
    ["Dir::Etc::preferences", "preferences"],
    ["Dir::Etc::preferencesparts", "empty"],
    ["Dir::State::lists", "lists"],
    ["Dir::Cache", "."],
    ["Dir::Cache::archives", "archives"],
  ] as const;
  return [
    ...["APT::Update::Pre-Invoke", "APT::Update::Post-Invoke", "APT::Update::Post-Invoke-Success"].map(
      (name) => `#clear ${name};`,
    ),
    ...["DPkg::Pre-Invoke", "DPkg::Post-Invoke"].map((name) => `#clear ${name};`),
    ...paths.map(([name, path]) => `${name} "${join(work, path)}";`),
    'Dir::Cache::pkgcache "";',
    'Dir::Cache::srcpkgcache "";',
    'Debug::NoLocking "1";',
    'APT::Sandbox::User "root";',
    // Without a network, an update would only warn, and the package would then seem not to exist.
    'APT::Update::Error-Mode "any";',
    'Acquire::Languages "none";',
    'Acquire::Retries "3";',
    'Acquire::http::Timeout "30";',
    'Acquire::https::Timeout "30";',
  ].join("\n");
}

/** The system's apt source for its release: URL, release and components. */
function findMirror(): Mirror {
  const codename = /^VERSION_CODENAME="?([\w-]+)"?$/m.exec(readOr("/etc/os-release", ""))?.[1];
  if (codename === undefined) throw new Error("/etc/os-release names no release");
  const format = "$(REPO_URI)|$(RELEASE)|$(COMPONENT)";
  const text = run("apt-get", ["indextargets", "--no-release-info", "--format", format, "Created-By: Packages"]);
  const rows = text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => line.split("|") as [uri: string, release: string, component: string]);
  const own = rows.filter(([, release]) => release === codename || /^(?:old)*stable$|^testing$|^sid$/.test(release));
  const uri = own[0]?.[0];
  if (uri === undefined) throw new Error(`apt has no source for ${codename}`);
  const components = [...new Set(own.filter((row) => row[0] === uri).map((row) => row[2]))];
  return { uri, codename, components };
}

function sourceLine({ uri, components }: Mirror, suite: string): string {
  const id = /^ID="?(\w+)"?$/m.exec(readOr("/etc/os-release", ""))?.[1] ?? "debian";
  const keyring = `/usr/share/keyrings/${id}-archive-keyring.gpg`;
  const signed = existsSync(keyring) ? `[signed-by=${keyring}] ` : "";
  return `deb ${signed}${uri} ${suite} ${components.join(" ")}`;
}

/** Returns the newest suitable version from the release, or else from its backports. */
function chooseVersion(apt: Apt, { packages, min, backports }: PackageRequest): string {
  const { codename } = apt.mirror;
  const suites = backports ? [[codename], [codename, `${codename}-backports`]] : [[codename]];
  for (const suite of suites) {
    apt.use(suite);
    const lines = apt.run("apt-cache", ["madison", packages[0]]).split("\n");
    const versions = lines.map((line) => line.split("|")[1]?.trim() ?? "");
    const version = versions.find((offered) => isEnough(offered, min));
    if (version !== undefined) return version;
  }
  throw new Error(`${codename} offers no ${packages[0]} ${min.join(".")} or later`);
}

/** Compares the upstream part of a Debian version (`5:7.0.15-1`) with major and minor. */
function isEnough(version: string, [major, minor]: Version): boolean {
  const match = /^(?:\d+:)?(\d+)\.(\d+)/.exec(version);
  if (match === null) return false;
  return Number(match[1]) > major || (Number(match[1]) === major && Number(match[2]) >= minor);
}

function unpack(apt: Apt, tree: string, specs: readonly string[]): void {
  const folder = join(apt.work, "archives");
  const before = new Set(readdirSync(folder));
  apt.run("apt-get", ["download", "-qq", ...specs]);
  const fresh = readdirSync(folder).filter((file) => file.endsWith(".deb") && !before.has(file));
  for (const file of fresh) run("dpkg", ["-x", join(folder, file), tree]);
}

/** Fetches missing shared libraries from the packages' declared dependencies. */
function addLibraries(apt: Apt, tree: string, { binary }: PackageRequest): void {
  for (let round = 0; round < LIBRARY_ROUNDS; round++) {
    const lacking = lackingLibraries(tree, binary);
    if (lacking.length === 0) return;
    const depends = dependsOf(join(apt.work, "archives"));
    // libjemalloc.so.2 is in libjemalloc2, possibly with a suffix. If no name matches, fetch all dependencies.
    const stems = lacking.map((file) => file.replace(".so.", ""));
    const fitting = depends.filter((name) => stems.some((stem) => name.startsWith(stem)));
    unpack(apt, tree, fitting.length > 0 ? fitting : depends);
  }
  const still = lackingLibraries(tree, binary);
  if (still.length > 0) throw new Error(`no package provides ${still.join(", ")}`);
}

function lackingLibraries(tree: string, binary: string): string[] {
  const env = {
    ...process.env,
    LD_LIBRARY_PATH: libraryFolders(tree)
      .map((folder) => join(tree, folder))
      .join(":"),
  };
  const text = execFileSync("ldd", [join(tree, "usr", "bin", binary)], { encoding: "utf8", env, timeout: STEP_MS });
  return text.match(/\S+(?= => not found$)/gm) ?? [];
}

/** Folders of the unpacked tree that hold libraries, relative to it. */
function libraryFolders(tree: string): string[] {
  return ["usr/lib", "lib"]
    .filter((folder) => existsSync(join(tree, folder)))
    .flatMap((folder) => [folder, ...readdirSync(join(tree, folder)).map((name) => join(folder, name))])
    .filter((folder) => folder === "usr/lib" || folder === "lib" || folder.includes("-linux-"));
}

/** Names of all packages that the fetched archives depend on, first alternatives only. */
function dependsOf(folder: string): string[] {
  const archives = readdirSync(folder).filter((file) => file.endsWith(".deb"));
  const fields = archives.map((file) => run("dpkg-deb", ["-f", join(folder, file), "Depends"]));
  const names = fields.flatMap((field) => field.split(",")).map((part) => /^\s*([a-z0-9.+-]+)/.exec(part)?.[1]);
  return [...new Set(names.filter((name) => name !== undefined))];
}

/** Writes wrapper scripts to `bin/` that set the library path. They use `exec` to keep the process ID. */
function writePrograms(tree: string, { binary, client }: PackageRequest): void {
  mkdirSync(join(tree, "bin"), { recursive: true });
  const folders = libraryFolders(tree)
    .map((folder) => `$tree/${folder}`)
    .join(":");
  for (const name of [binary, client]) {
    const lines = [
      "#!/bin/sh",
      'tree=$(dirname "$(dirname "$(readlink -f "$0")")")',
      `export LD_LIBRARY_PATH="${folders}\${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"`,
      `exec "$tree/usr/bin/${name}" "$@"`,
      "",
    ];
    writeFileSync(join(tree, "bin", name), lines.join("\n"));
    chmodSync(join(tree, "bin", name), 0o755);
  }
}

function run(program: string, args: readonly string[], cwd?: string): string {
  try {
    return execFileSync(program, args, {
      cwd,
      encoding: "utf8",
      timeout: STEP_MS,
      stdio: ["ignore", "pipe", "pipe"],
      env: { ...process.env, LC_ALL: "C", DEBIAN_FRONTEND: "noninteractive" },
    });
  } catch (error) {
    throw new Error(`${program} ${args.slice(-2).join(" ")} failed: ${stderrOf(error)}`, { cause: error });
  }
}
