/** Every situation on the outages page has a test, which checks the errors that the page names. */

import { describe, expect, it } from "vitest";
import { ERROR_CODES } from "../../../src/protocol/index.ts";
import { readText } from "../tidy/repository.ts";
import { testCode } from "./test-code.ts";

/** A row of the page, a test file without its suffix, and part of a test title in that file. */
const COVERAGE: readonly (readonly [situation: string, file: string, title: string])[] = [
  ["Server down", "servers/fault/outage", "jobs added before, during and after a restart all complete"],
  ["Server down", "unit/features/worker/worker", "is retried until it replies, and all jobs then run"],
  ["Server down", "servers/fault/outage", "makes adds time out, and none of them is stored later"],
  ["Down at startup", "servers/fault/outage", "costs a waiting worker little CPU and few log lines"],
  ["Down at startup", "unit/features/worker/worker", "causes few log lines and little load"],
  ["No error listener", "servers/fault/outage", "does not end a program without an error listener, and jobs"],
  ["Unsent call times out", "servers/fault/outage", "makes adds time out, and none of them is stored later"],
  ["Unsent call times out", "unit/storage/valkey/call/dispatch", "rejects a call at its two-second timeout"],
  ["Unsent call times out", "unit/storage/valkey/call/dispatch", "does not send a call that is about to time out"],
  ["Clock set back by over a minute", "unit/features/scheduler/clock-correction", "brings back every scheduler"],
  ["Server frozen or paused", "servers/fault/outage", "repeated freezes and restarts lose no job and leak no socket"],
  [
    "Server frozen or paused",
    "unit/core/support/server-trouble",
    "all 60 jobs finish through a 15 s freeze and five 2 s",
  ],
  ["Server frozen or paused", "servers/fault/outage", "pending jobs complete after a client pause"],
  ["Server frozen or paused", "unit/core/support/server-trouble", "all 20 jobs finish within 5 s of a 10 s pause"],
  ["Restart without data", "servers/fault/outage", "after %s between two adds, the second is stored once"],
  ["Restart without data", "servers/fault/outage", "running handlers lose their leases, and new jobs are processed"],
  ["Scripts flushed", "servers/fault/outage", "after %s between two adds, the second is stored once"],
  ["Connection killed", "servers/integration/valkey/reconnect", "reject calls in flight when the socket dies"],
  ["Connection killed", "servers/fault/network", "the worker polls when a wake-up signal is lost with the"],
  ["Connection killed", "servers/fault/network", "the worker polls when a wake-up signal is lost with the"],
  ["Connection killed", "unit/features/worker/worker", "a lost blocking connection makes the worker poll"],
  ["Half-open connection", "servers/fault/network", "a half-open socket is replaced, and the backlog completes"],
  ["Half-open connection", "unit/storage/valkey/session/link", "pings, and ends a session that does not reply within"],
  ["Wake-up lost", "servers/fault/network", "jobs added during the loss wait for a heartbeat, and later"],
  ["Wake-up lost", "servers/fault/network", "every job runs at the next heartbeat if all signals are lost"],
  ["Wake-up lost", "unit/core/support/server-trouble", "for 5 s runs jobs at most a second late, and later jobs at"],
  ["Wake-up lost", "unit/core/support/server-trouble", "for 60 s runs all 100 jobs, each at most one heartbeat late"],
  ["No traffic", "servers/fault/network", "jobs due within ten milliseconds of each other run in order"],
  ["No traffic", "unit/features/worker/worker", "starts each job within 50 ms of its due time"],
  ["Add reply lost", "servers/fault/network", "repeating an add with its ID stores one job (%s)"],
  [
    "Claim or acknowledgement reply lost",
    "servers/fault/network",
    "claimed jobs are recovered within a heartbeat, under their",
  ],
  [
    "Claim or acknowledgement reply lost",
    "servers/fault/network",
    "a resent acknowledgement counts as a success, and nothing",
  ],
  ["Flow partly added", "unit/features/flow/flow-resume", "is resumed by details.flow"],
  ["Flow relay crashes", "servers/integration/worker/flows", "finish even if the relaying worker stops at any moment"],
  ["Flow relay crashes", "unit/features/flow/flow-relay", "count a child once that finishes twice, an hour apart"],
  ["Whole cluster unreachable", "servers/fault/cluster", "reconnects from its seeds after losing all six nodes, and"],
  [
    "`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`",
    "servers/fault/rejected-writes",
    "too few replicas reject adds, and active jobs complete once",
  ],
  [
    "`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`",
    "unit/core/support/server-trouble",
    "five active jobs finish after writes were rejected for 10 s",
  ],
  [
    "`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`",
    "servers/fault/rejected-writes",
    "jobs that fall due during another client's busy script run",
  ],
  [
    "`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`",
    "unit/core/support/server-trouble",
    "ten due jobs finish within 1 s of a 3 s busy period",
  ],
  ["`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`", "servers/fault/rejected-writes", "MISCONF"],
  ["`BUSY`, `LOADING`, `MISCONF`, `NOREPLICAS`", "servers/fault/rejected-writes", "LOADING"],
  ["Memory full, or eviction enabled", "servers/fault/rejected-writes", "a server at maxmemory"],
  ["Failover or `READONLY`", "servers/fault/rejected-writes", "another server taking over an address"],
  ["Failover or `READONLY`", "servers/integration/connection/sentinel", "follows a failover"],
  ["Failover or `READONLY`", "servers/cluster/failover", "loses a primary"],
  ["Failover or `READONLY`", "servers/cluster/primary-down", "a running process serves the other queues"],
  ["Resharding", "servers/cluster/moving-slot", "loses no job"],
  ["`WRONGTYPE`", "servers/fault/rejected-writes", "wrong type"],
  ["Memory full, or eviction enabled", "servers/integration/memory/evicting-server", "the policy is read with INFO"],
  [
    "Wrong password at startup",
    "servers/integration/connection/bad-connection",
    "fails permanently with auth for a wrong or missing password",
  ],
];

const ROWS = [...readText("docs/operate/outages.md").matchAll(/^\| (?!---|Situation)(.+?) \| (.+) \|$/gm)].map(
  ([, situation = "", promise = ""]) => ({ situation, promise }),
);

it("lists a test for every row of the page", () => {
  expect(new Set(ROWS.map(({ situation }) => situation))).toEqual(new Set(COVERAGE.map(([situation]) => situation)));
});

describe.each(ROWS)("$situation", ({ situation, promise }) => {
  it("has tests that make assertions, and that expect each error code in the row", () => {
    const tests = COVERAGE.filter(([covered]) => covered === situation).map(([, file, title]) => ({
      title,
      code: testCode(file, title),
    }));
    expect(tests.filter(({ code }) => !/\bexpect\w*\(/.test(code)).map(({ title }) => title)).toEqual([]);
    const named = Object.keys(ERROR_CODES).filter((error) => promise.includes(`\`${error}\``));
    expect(named.filter((error) => !tests.some(({ code }) => code.includes(`"${error}"`)))).toEqual([]);
  });
});
