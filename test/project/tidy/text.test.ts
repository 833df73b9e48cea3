/**
 * Text rules that the formatter and linters do not cover.
 */

import { describe, expect, it } from "vitest";
import { hits, isText, readJson, readText, trackedFiles } from "./repository.ts";

/** Columns of a line of code. */
const COLUMNS_MAX = 120;

/** This file contains the patterns it bans, and we do not write the license or the lock files. */
const EXEMPT = /^test\/project\/tidy\/text\.test\.ts$|^LICENSE$|package-lock\.json$|Cargo\.lock$/;

const texts = trackedFiles().filter((path) => !EXEMPT.test(path) && isText(path));
const sources = texts.filter((path) => /^(?:src|test|tools|bench)\/.+\.(?:ts|mts|mjs)$/.test(path));

/** The formatter breaks code and leaves literals whole, so a line of code that is too long has one that must be. */
function isTooLong(line: string): boolean {
  const isComment = /^\s*(?:\/\*|\*|\/\/)/.test(line);
  return line.length > COLUMNS_MAX && (isComment || !/["'`/]/.test(line));
}

describe("no tracked file", () => {
  it("has a TODO or FIXME comment", () => {
    expect(texts.flatMap((path) => hits(path, readText(path), /\b(?:TODO|FIXME)\b/))).toEqual([]);
  });

  it("names a registry host in a lock file", () => {
    const locks = trackedFiles().filter((path) => path.endsWith("package-lock.json"));
    const resolved = locks.flatMap((path) => {
      const { packages } = readJson(path) as { packages: Record<string, { resolved?: string }> };
      return Object.values(packages).flatMap((entry) => (entry.resolved?.includes("//") ? [entry.resolved] : []));
    });
    expect(resolved).toEqual([]);
  });
});

describe("every source", () => {
  it("opens with a block comment that says what it is for", () => {
    const opening = /^(?:#!.*\n|\/\/\/ <reference .*\n)*\/\*\*(?: \S|\n \* \S)/;
    const named = sources.filter((path) => !path.startsWith("test/") || path.startsWith("test/support/server/"));
    expect(named.filter((path) => !opening.test(readText(path)))).toEqual([]);
  });

  it(`has lines of at most ${COLUMNS_MAX} columns`, () => {
    const written = sources.filter((path) => !path.endsWith(".generated.ts"));
    const long = written.flatMap((path) =>
      readText(path)
        .split("\n")
        .flatMap((line, at) => (isTooLong(line) ? [`${path}:${at + 1}: ${line.length} columns`] : [])),
    );
    expect(long).toEqual([]);
  });

  it("ends with one line feed and has no carriage return", () => {
    const wrong = sources.filter((path) => !readText(path).endsWith("\n") || /\r|\n\n$/.test(readText(path)));
    expect(wrong).toEqual([]);
  });
});
