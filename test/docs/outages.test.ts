/** Every situation on the outages page is covered by a test. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

/** A row of the page, a test file without its suffix, and part of a test title in that file. */
const COVERAGE: readonly (readonly [situation: string, file: string, title: string])[] = [
  ["Server down", "fault/outage", "is found again when it starts, and everything added"],
  ["Server down", "unit/features/worker/worker", "is asked again until it answers, and everything"],
  ["Down at startup", "fault/outage", "costs a worker that waits for it next to nothing,"],
  ["Down at startup", "unit/features/worker/worker", "makes no flood of lines, and no load"],
  ["No error listener", "fault/outage", "ends no program that listens to nothing; a few"],
  ["Unsent call times out", "fault/outage", "rejects adds in their time, however many wait, and"],
  ["Unsent call times out", "unit/storage/valkey/call/dispatch", "rejects a call at its two-second timeout"],
  ["Server frozen", "fault/outage", "may freeze and be restarted over and over: every"],
  ["Server frozen", "unit/core/support/server-trouble", "that freezes for 15 s and goes down five times for"],
  ["`CLIENT PAUSE` or a slow fork", "fault/outage", "may answer nobody for a while: what is pending is"],
  ["`CLIENT PAUSE` or a slow fork", "unit/core/support/server-trouble", "that is paused for 10 s has 20 of 20 jobs done"],
  ["Restart without data", "fault/outage", "by %s between two adds: the second is stored once"],
  ["Scripts flushed", "fault/outage", "by %s between two adds: the second is stored once"],
  ["Connection killed", "fault/network", "may be the blocking one, with a token that went"],
  ["Blocking connection killed", "fault/network", "may be the blocking one, with a token that went"],
  ["Blocking connection killed", "unit/features/worker/worker", "loses the blocking connection: the worker asks by"],
  ["Half-open connection", "fault/network", "may be half open: it is given up, another takes its"],
  ["Half-open connection", "unit/storage/valkey/session/link", "asks for a sign of life and ends a session that"],
  ["Wake-up lost", "fault/network", "of one outage: what was added meanwhile waits for"],
  ["Wake-up lost", "fault/network", "at all: every job is done, each at the next beat"],
  ["Wake-up lost", "unit/core/support/server-trouble", "for 5 s runs what is added meanwhile at most a"],
  ["Wake-up lost", "unit/core/support/server-trouble", "for 60 s runs all of 100 jobs, each at most one"],
  ["No traffic", "fault/network", "of nothing at all: jobs that fall due within ten"],
  ["No traffic", "unit/features/worker/worker", "starts each job within 50 ms of its due time"],
  ["Add reply lost", "fault/network", "to an add"],
  ["Claim reply lost", "fault/network", "to a claim"],
  ["Acknowledgement reply lost", "fault/network", "to a settlement"],
  ["Flow partly added", "unit/flow/flow-resume", "is resumed by details.flow"],
  ["Flow relay crashes", "integration/worker/flows", "goes away at any moment"],
  ["Flow relay crashes", "unit/flow/flow-pump", "count a child once that ends twice, an hour apart"],
  ["Whole cluster unreachable", "fault/cluster", "may be cut from all six nodes: it finds them again"],
  ["`NOREPLICAS`", "fault/refusal", "lacks replicas: adds say so, and what is active"],
  ["`NOREPLICAS`", "unit/core/support/server-trouble", "that refuses writes for 10 s loses none of the five"],
  ["`BUSY`", "fault/refusal", "is busy with a script of somebody else: what falls"],
  ["`BUSY`", "unit/core/support/server-trouble", "that is busy for 3 s has 10 due jobs done within 1"],
  ["`MISCONF`", "fault/refusal", "MISCONF"],
  ["`LOADING`", "fault/refusal", "LOADING"],
  ["`OOM`", "fault/refusal", "is full"],
  ["`READONLY`", "fault/refusal", "takes over"],
  ["Sentinel failover", "integration/connection/sentinel", "follows a failover"],
  ["Cluster primary down", "cluster/failover", "loses a primary"],
  ["Resharding", "cluster/moving-slot", "loses no job"],
  ["`WRONGTYPE`", "fault/refusal", "wrong type"],
  ["Eviction enabled", "integration/connection/bad-connection", "warns of an eviction policy once, by INFO alone,"],
  ["Wrong password at startup", "integration/connection/bad-connection", "wrong password"],
];

const TITLE = /\b(?:it|test|describe)(?:\.each\([\s\S]*?\))?\(\s*["`][^"`]+["`]|^\s+"[A-Z]+ [^"]+",$/gm;

it("lists a test for every row of the page", () => {
  const rows = [...readText("docs/operate/outages.md").matchAll(/^\| (?!---|Situation)(.+?) \|/gm)];
  expect(new Set(rows.map(([, situation]) => situation))).toEqual(new Set(COVERAGE.map(([situation]) => situation)));
});

it("lists only tests that exist", () => {
  const files = trackedFiles();
  const missing = COVERAGE.filter(([, file, title]) => {
    const paths = files.filter((path) => path === `test/${file}.test.ts` || path === `test/${file}.long.test.ts`);
    return !paths.flatMap((path) => readText(path).match(TITLE) ?? []).some((found) => found.includes(title));
  });
  expect(missing).toEqual([]);
});
