/** Transitions read the fields of a hash by name, and clients the items of a reply. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "./repository.ts";

const HASH_READ = /const (\w+) = (?:(?:s\.)?call\(\s*"HMGET"|read(?:Fields|Settings|RecordFields)\()/g;

it("no transition indexes an HMGET reply with a number", () => {
  const transitions = trackedFiles().filter((path) => path.startsWith("src/transition/"));
  const numbered = transitions.flatMap((path) => {
    const text = readText(path);
    const names = new Set([...text.matchAll(HASH_READ)].map(([, name]) => name));
    const reads = [...text.matchAll(/\b(\w+)\[\d+\](?! = )/g)].filter(([, name]) => names.has(name));
    return reads.map(([read]) => `${path}: ${read}`);
  });
  expect(numbered, "destructure the reply, or name its positions with a layout").toEqual([]);
});

it("no client indexes a reply with a number", () => {
  const clients = trackedFiles().filter(
    (path) => /^src\/(?!transition).*\.ts$/.test(path) && !path.endsWith(".generated.ts"),
  );
  const reads = clients.flatMap((path) => hits(path, readText(path), /\b(?:reply|answer)\[\d+\]/g));
  expect(reads, "use the command's decoder (docs/internals/replies.md)").toEqual([]);
});

it("only its two readers decode the marks of a cancellation", () => {
  const clients = trackedFiles().filter(
    (path) =>
      /^src\/(?:features|integrations|cli)\/.*\.ts$/.test(path) &&
      !/(?:job-marks|cancel-marks|\.generated)\.ts$/.test(path),
  );
  const jobFields =
    /(?:readFields\(|"HM?GET",|"HEXISTS",|row\.(?:get|has)\()[^;]*?"(?:cancel|withdrawn|abandoned|clean_up)"[,)\]]/g;
  const journalFields =
    /\.(?:get|has)\(FIELD\.(?:cancelAt|cancelSeen|cancelled|wasCancelled|wasWithdrawn|overrides)\)/g;
  const reads = clients.flatMap((path) =>
    [jobFields, journalFields].flatMap((read) => hits(path, readText(path), read)),
  );
  expect(reads, "use readMarks or cancelMarksOf (docs/internals/recovery.md)").toEqual([]);
});

it("only reopen-state.ts reads and writes the marks of a reopened failure", () => {
  const marks = /\bFIELD\.(?:escaped|escapedFirst|caught|reopen|stale)\b/;
  expect(trackedFiles().filter((path) => /^src\/.*\.ts$/.test(path) && marks.test(readText(path)))).toEqual([
    "src/features/steps/repair/reopen-state.ts",
  ]);
});
