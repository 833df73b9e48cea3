/** How long `snooze`, `RateLimitError` and `pauseFor` wait for what a provider returns. */

import { describe, expect, it, onTestFinished } from "vitest";
import { controlOf, restoreControl } from "../../../../src/features/retry/control-error.ts";
import { checkedWait, type Wait, waitMs } from "../../../../src/features/retry/retry-after.ts";
import { Limiter, RateLimitError, type RetryAfterSource, snooze } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const NOW = Date.parse("2030-03-01T00:00:00Z");
const DAY_MS = 86_400_000;
const IN_A_MINUTE = "Fri, 01 Mar 2030 00:01:00 GMT";

const waitOf = (source: RetryAfterSource) => waitMs(checkedWait(source, "wait"), NOW);
const response = (value: string) => new Response(null, { status: 429, headers: { "Retry-After": value } });

it.each([
  ["7", 7000],
  ["1.5", 1500],
  ["7, 7", 7000],
  ["0", 1000],
  ["999999", DAY_MS],
  [IN_A_MINUTE, 60_000],
  ["Friday, 01-Mar-30 00:01:00 GMT", 60_000],
  ["Fri Mar  1 00:01:00 2030", 60_000],
  ["2030-03-01T01:01:00+01:00", 60_000],
  ["Thu, 01 Jan 1970 00:00:00 GMT", 1000],
  ["Sat, 01 Mar 2031 00:00:00 GMT", DAY_MS],
  ["", 30_000],
  ["-1", 30_000],
  ["soon", 30_000],
  ["1898553660", 30_000],
])("Retry-After: %j waits %i ms", (value, ms) => {
  expect(waitOf(response(value))).toBe(ms);
});

it("measures a date by the provider's clock", () => {
  expect(waitOf(new Headers({ "retry-after": IN_A_MINUTE, date: "Fri, 01 Mar 2030 00:00:55 GMT" }))).toBe(5000);
});

it("finds headers in any case and container, and waits 30 seconds for an error without them", () => {
  const headers: Record<string, string> = { "Retry-After": "7" };
  const errors = [{ headers }, { response: { headers } }, { responseHeaders: headers }, { headers: null }, {}];
  const sources = [headers, ...errors.map((members) => Object.assign(new Error("429"), members))];
  expect(sources.map(waitOf)).toEqual([7000, 7000, 7000, 7000, 30_000, 30_000]);
});

it.each([
  { $response: { headers: { "retry-after": "7" } } },
  { lastError: { responseHeaders: { "retry-after": "7" } } },
  { cause: { headers: { "retry-after": "7" } } },
  { cause: { cause: { response: { headers: { "retry-after": "7" } } } } },
  { errors: [null, "text", { headers: { "retry-after": "7" } }] },
])("finds the header in an error with %j", (members) => {
  expect(waitOf(Object.assign(new Error("429"), members))).toBe(7000);
});

it.each<[unknown, number, boolean]>([
  [response("120"), 120_000, true],
  ["120", 120_000, true],
  [" 7, 7 ", 7000, true],
  [IN_A_MINUTE, 60_000, true],
  ["Fri Mar  1 00:01:00 2030", 60_000, true],
  ["Fri, 01 Mar 2030 00:01:00 UTC", 60_000, true],
  ["Fri, 01 Mar 2030 01:01:00 +0100", 60_000, true],
  ["Sat, 01 Mar 2031 00:00:00 GMT", DAY_MS, true],
  [null, 30_000, true],
  ["", 30_000, true],
  ["-1", 30_000, true],
  ["2m", 120_000, false],
  [5000, 5000, false],
  [new Date(NOW + 2 * DAY_MS), 2 * DAY_MS, false],
  [Temporal.Duration.from({ minutes: 2 }), 120_000, false],
  [Temporal.Instant.fromEpochMilliseconds(NOW + 5000), 5000, false],
  ["2030-03-03T00:00:00Z", 2 * DAY_MS, false],
])("all three read %o as %i ms, and as a provider's wait: %s", async (given, ms, isAsked) => {
  const world = createTestWorld({ now: NOW });
  onTestFinished(() => world.close());
  await using limiter = new Limiter("api", { connection: world.connection, concurrency: 1 });
  await limiter.pauseFor(given as never);
  expect((await limiter.status()).pausedMs).toBe(ms);
  for (const error of [snooze(given as never), new RateLimitError(given as never)]) {
    const control = controlOf(error) as Wait | { atMs: number };
    const wait = "atMs" in control ? { endsAt: control.atMs } : control;
    expect({ ms: waitMs(wait, NOW), isAsked: "source" in wait }).toEqual({ ms, isAsked });
  }
});

it("takes undefined for a missing header, except in snooze, where it may be a missing delay", () => {
  expect(controlOf(new RateLimitError(undefined))).toMatchObject({ kind: "limit", ms: 30_000 });
  expect(() => snooze(undefined as never)).toThrow(expect.objectContaining({ code: "invalid_option" }));
});

it.each(["soon", "1,500", "5 mni", true, {}, { minutes: 5 }, { get: () => 5 }, new Date(Number.NaN)])(
  "rejects %j",
  (value) => {
    for (const create of [snooze, (wait: never) => new RateLimitError(wait)])
      expect(() => create(value as never)).toThrow(expect.objectContaining({ code: "invalid_option" }));
  },
);

it("keeps a date on the way out of a sandbox", () => {
  const received = new Error("copy");
  restoreControl(received, structuredClone(controlOf(new RateLimitError(response(IN_A_MINUTE))))!);
  expect(controlOf(received)).toMatchObject({ kind: "limit", endsAt: NOW + 60_000, source: "header" });
});

describe.each(["handler", "step"])("in a %s", (place) => {
  /** Throws the error at the first two calls. */
  async function run(error: Error) {
    const world = createTestWorld({ now: NOW });
    onTestFinished(() => world.close());
    const seconds: number[] = [];
    const call = () => {
      if (seconds.push(Math.floor((world.clock.now() - NOW) / 1000)) <= 2) throw error;
    };
    world.worker("api", (_job, { step }) => (place === "step" ? step.run("call", call) : call()));
    await world.queue("api").add("call", {}, { lane: "acme", attempts: 1 });
    await world.clock.advance("70s");
    return seconds;
  }

  it.each<[string, Error, number[]]>([
    ["a snooze in seconds", snooze(response("7")), [0, 7, 14]],
    ["a snooze until an HTTP date", snooze(response(IN_A_MINUTE)), [0, 60, 61]],
    ["a snooze of zero", snooze(0), [0, 0, 0]],
    ["a rate limit in seconds", new RateLimitError(response("7")), [0, 7, 14]],
    ["a rate limit until a Date", new RateLimitError(new Date(IN_A_MINUTE)), [0, 60, 61]],
    ["a lane's until an ISO time", new RateLimitError(new Date(IN_A_MINUTE).toJSON(), { scope: "lane" }), [0, 60, 61]],
    ["a rate limit of 14 days in ms", new RateLimitError(14 * DAY_MS), [0]],
    ["a longer rate limit with a unit", new RateLimitError("20d"), [0]],
    ["a snooze for a header's text", snooze("30"), [0, 30, 60]],
    ["a rate limit for a header's text", new RateLimitError("7"), [0, 7, 14]],
    ["a snooze for a reset time as text", snooze(String(NOW / 1000)), [0, 30, 60]],
    ["a rate limit of seconds as a number", new RateLimitError(30), [0, 1, 2]],
    ["a rate limit of zero", new RateLimitError(0), [0, 1, 2]],
    ["a rate limit that has passed", new RateLimitError(-5000, { scope: "lane" }), [0, 1, 2]],
    ["a rate limit for a reset time in seconds", new RateLimitError(NOW / 1000), [0, 30, 60]],
    ["a rate limit for a reset time in ms", new RateLimitError(NOW), [0, 30, 60]],
  ])("%s sets the time of the next run", async (_, error, seconds) => {
    expect(await run(error)).toEqual(seconds);
  });
});
