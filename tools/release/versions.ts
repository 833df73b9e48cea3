/** Checks that every file names the version in package.json, and that the version is new and described. */

const PLACES = {
  "package-lock.json": /"version": "(.+?)"/,
  "src/protocol/version.generated.ts": /PACKAGE_VERSION: string = "(.+?)"/,
  "native/trafikey/Cargo.toml": /^version = "(.+?)"/m,
  "native/trafikey/Cargo.lock": /name = "trafikey"\nversion = "(.+?)"/,
  "clients/python/echomq/version.py": /^VERSION = "(.+?)"/m,
  "clients/python/pyproject.toml": /^version = "(.+?)"/m,
  "docs/start/getting-started.md": /echomq-(\d[^\s/]*)\.tgz/,
  "docs/operate/native-module.md": /-(\d+\.\d+\.[^\s/]*)\.tgz/,
  "CHANGELOG.md": /^## (\S+)/m,
};

interface Verdict {
  readonly version: string;
  readonly isDated: boolean;
  readonly problems: string[];
}

/** @param read returns a file of the repository, or `""` if it is missing. */
export function checkVersions(read: (path: string) => string): Verdict {
  const { version } = JSON.parse(read("package.json")) as { version: string };
  const problems = Object.entries(PLACES).flatMap(([path, pattern]) => {
    const found = pattern.exec(read(path))?.[1] ?? "no version";
    return found === version ? [] : [`${path} has ${found}, but package.json has ${version}`];
  });
  const [, newest = ""] = read("CHANGELOG.md").split(/^## /m);
  const date = /^\S+ - (\d{4}-\d\d-\d\d|Unreleased)\n/.exec(newest)?.[1];
  if (date === undefined) problems.push(`The changelog's first heading must be "${version} - YYYY-MM-DD"`);
  if (date !== "Unreleased" && !/^- /m.test(newest)) problems.push(`The changelog lists no changes for ${version}`);
  const series = version.split(".", 2).join(".");
  const notes = "docs/operate/upgrading.md";
  if (!read(notes).includes(`# Upgrading to ${series}\n`)) problems.push(`${notes} has no steps for ${series}`);
  if (read(`test/servers/upgrade/fixtures/${version}/valkey-keys.txt`) !== "") {
    problems.push(`${version} is already released: test/servers/upgrade has its fixtures`);
  }
  return { version, isDated: date !== "Unreleased", problems };
}
