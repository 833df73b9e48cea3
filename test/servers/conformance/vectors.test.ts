/** The test vectors in `spec/` hold for the Node.js client and for the transitions. */

import { expect, it } from "vitest";
import ids from "../../../spec/ids.json" with { type: "json" };
import errors from "../../../spec/job-errors.json" with { type: "json" };
import options from "../../../spec/options.json" with { type: "json" };
import { DEAD_KEEP_DEFAULT } from "../../../src/features/command/retention-policy.ts";
import { parseJobError } from "../../../src/features/job/job-error.ts";
import { readOverrides } from "../../../src/features/job/stored-options.ts";
import { BACKOFF_DEFAULT, backoffDelayMs } from "../../../src/features/retry/backoff.ts";
import { encodeId, hash32, idParts, idTime, parseId } from "../../../src/protocol/id.ts";
import { ATTEMPTS_DEFAULT } from "../../../src/protocol/shared-values.ts";
import { jobPolicy } from "../../../src/transition/logic/options/job-policy.ts";
import { attemptLimit, retryDelay } from "../../../src/transition/logic/options/retry-policy.ts";
import type { Server } from "../../../src/transition/server.ts";

/** The only primitives that reading options needs. */
const server = {
  num: (text) => Number(text),
  char: (text, index) => text.charAt(index),
  int: (text, min, max) => /^(?:0|[1-9]\d*)$/.test(text) && Number(text) >= min && Number(text) <= max,
} as Server;

it.each(ids.vectors.valid)("encodes the ID $id", ({ id, number, unixMs, node, sequence, hash32: hash }) => {
  expect(encodeId("JOB", BigInt(number))).toBe(id);
  expect(idParts(id)).toMatchObject({ node, sequence });
  expect([idTime(id).getTime(), hash32(id)]).toEqual([unixMs, hash]);
});

it.each(ids.vectors.invalid)("rejects the ID $id", ({ id, error }) => {
  expect(parseId(id)).toEqual({ error });
});

it.each(errors.vectors.texts)("parses the error $error.message", ({ text, error }) => {
  expect(parseJobError(text)).toEqual(error);
});

it.each(options.vectors.retries)("retries a job with $opts", ({ opts, attempts, delaysMs, jitter = 0 }) => {
  const { attempts: limit = ATTEMPTS_DEFAULT, backoff = BACKOFF_DEFAULT } = readOverrides(opts);
  expect([limit, attemptLimit(server, opts)]).toEqual([attempts, attempts]);
  for (const [at, ms] of delaysMs.entries()) {
    const range = [0, 1 - Number.EPSILON].map((random) => backoffDelayMs(backoff, at + 1, () => random));
    expect(range).toEqual([ms * (1 - jitter), ms]);
    const onServer = retryDelay(server, opts, encodeId("JOB", 1), at + 1);
    expect(onServer).toBeGreaterThanOrEqual(ms * (1 - jitter));
    expect(onServer).toBeLessThanOrEqual(ms);
  }
});

it.each(options.vectors.retention)("retains a job with $opts", ({ opts, completed, dead, resultMs }) => {
  const { keepCompleted = null, keepDead = DEAD_KEEP_DEFAULT, keepResultMs = 0 } = readOverrides(opts);
  expect([keepCompleted, { count: keepDead.count, ms: keepDead.ms }, keepResultMs]).toEqual([
    completed,
    dead,
    resultMs,
  ]);
  expect(jobPolicy(server, opts)).toMatchObject({
    doneCount: completed?.count ?? -1,
    doneMs: completed?.ms ?? 0,
    deadCount: dead.count,
    deadMs: dead.ms,
    resultMs,
  });
});

it("spreads the jittered retries of consecutive jobs over the whole range", () => {
  const opts = '{"backoff":{"type":"fixed","delay":1000,"jitter":0.5}}';
  const delays = Array.from({ length: 20 }, (_, at) => retryDelay(server, opts, encodeId("JOB", at), 1));
  expect(new Set(delays.map((ms) => Math.ceil(ms / 100)))).toEqual(new Set([6, 7, 8, 9, 10]));
});
