/** Transitions read the fields of a hash by name. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "./repository.ts";

const HASH_READ = /const (\w+) = (?:(?:s\.)?call\(\s*"HMGET"|read(?:Fields|Settings|RecordFields)\()/g;

it("no transition indexes an HMGET reply with a number", () => {
  const transitions = trackedFiles().filter((path) => path.startsWith("src/transition/"));
  const hits = transitions.flatMap((path) => {
    const text = readText(path);
    const names = new Set([...text.matchAll(HASH_READ)].map(([, name]) => name));
    const reads = [...text.matchAll(/\b(\w+)\[\d+\](?! = )/g)].filter(([, name]) => names.has(name));
    return reads.map(([read]) => `${path}: ${read}`);
  });
  expect(hits, "name the position with a constant, which the build inlines").toEqual([]);
});
