/** How an attempt of a called plain job ends, for each combination of attempts, parent and time. */

import { describe, expect, it } from "vitest";
import { ATTEMPTS_MAX, MS_MAX } from "../../../../../src/core/support/defaults.ts";
import { KEYLESS } from "../../../../../src/features/payload/stored-texts.ts";
import { TRIES_MS } from "../../../../../src/features/steps/hosting.ts";
import { Attempt } from "../../../../../src/features/worker/attempt/attempt.ts";
import type { WorkerBase } from "../../../../../src/features/worker/worker-base.ts";
import { CalledTries } from "../../../../../src/features/worker/workflow/called-tries.ts";
import { failCalls } from "../../../../support/fail-calls.ts";
import { timedWorld } from "../../../../support/worlds/test-world.ts";

const ATTEMPTS = 3;
const error = new Error("down");
const FAILURE = { reason: "failed", error, delayMs: 1000, attempts: ATTEMPTS } as const;

interface Case {
  /** The number that a failure of this attempt gets. */
  readonly failure: number;
  readonly parent?: "waiting" | "none" | "unreadable";
  /** The time left until the tries stop, as the previous failure has stored it. */
  readonly leftMs?: number;
  /** Fields that replace the job's own. */
  readonly fields?: Record<string, string>;
  readonly ownAttempts?: number;
}

/** A job of a queue without a worker, which a workflow has called, and the rule for one attempt of it. */
async function setup({ failure, parent = "waiting", leftMs, fields, ownAttempts }: Case) {
  const { world, started } = timedWorld(0, (_job, { step }) => step.call("book", { queueName: "c", name: "book" }));
  await (parent === "waiting" || parent === "unreadable" ? started() : world.queue("c").add("book", {}));
  const { id } = (await world.queue("c").searchJobs({})).jobs[0]!;
  const { connection: engine, clock } = world;
  const now = clock.now();
  const record = leftMs === undefined ? {} : { tries_until: `${failure - 1} ${now + leftMs}` };
  const stored = Object.entries({ last_error: "Error: down", ...record, ...fields }).flat();
  await engine.command(["HSET", `emq:{c}:job:${id}`, ...stored]);
  const isOfParent = (words: readonly unknown[]) => String(words[1]).startsWith("emq:{q}");
  const mend = failCalls(engine, "command", { error, only: (words) => parent === "unreadable" && isOfParent(words) });

  const settings = { attempts: ATTEMPTS, codec: { texts: KEYLESS } };
  const worker = { engine, clock, settings, placeOf: () => ({ id, queueName: "c" }) };
  const tries = new CalledTries(worker as unknown as WorkerBase);
  const attempt = new Attempt({ id, token: failure, opts: "", stalled: 0, deferred: 0 } as Attempt["claimed"], 0, 0);
  if (ownAttempts !== undefined) Object.assign(attempt.run, { overrides: { attempts: ownAttempts } });
  return {
    now,
    engine,
    beforeTry: () => tries.beforeTry(attempt).finally(mend),
    afterFailure: () => tries.afterFailure(attempt, FAILURE).finally(mend),
  };
}

const text = expect.stringContaining("down");
const STOPPED = { reason: "failed", error, text, delayMs: MS_MAX, attempts: ATTEMPTS_MAX };

describe("after a failure", () => {
  const ENDINGS = {
    "keeps its own backoff": { ...FAILURE, text },
    "is tried again": {
      ...STOPPED,
      delayMs: expect.toSatisfy((ms: number) => ms >= 300_000 && ms <= 600_000),
    },
    dies: { ...FAILURE, text },
    stops: STOPPED,
  };

  it.each<[string, keyof typeof ENDINGS, Case, leftMs?: number]>([
    ["on its first failure", "keeps its own backoff", { failure: 1 }, TRIES_MS],
    ["with a time from before a retry", "keeps its own backoff", { failure: 1, leftMs: 5 }, TRIES_MS],
    ["with attempts left", "keeps its own backoff", { failure: 2, leftMs: 5 }, 5],
    ["with attempts left and no parent", "keeps its own backoff", { failure: 2, leftMs: 5, parent: "none" }, 5],
    ["with attempts left and no time", "keeps its own backoff", { failure: 2, leftMs: 0 }, 0],
    ["with some of its own attempts left", "keeps its own backoff", { failure: 2, leftMs: 5, ownAttempts: 3 }, 5],
    ["without attempts", "is tried again", { failure: 3, leftMs: 1 }, 1],
    ["whose parent cannot be read", "is tried again", { failure: 3, leftMs: 1, parent: "unreadable" }, 1],
    ["that an operator has woken", "is tried again", { failure: 9, fields: { tries_until: "7 1" } }, TRIES_MS],
    ["whose stored time is damaged", "is tried again", { failure: 9, fields: { tries_until: "8 soon" } }, TRIES_MS],
    ["without attempts or a parent", "dies", { failure: 3, leftMs: 1, parent: "none" }],
    ["without attempts or time", "stops", { failure: 3, leftMs: 0 }],
    ["that has used its own attempts", "stops", { failure: 3, leftMs: 1, ownAttempts: 3 }],
  ])("a job %s %s", async (_name, ending, given, leftMs) => {
    const { afterFailure, now } = await setup(given);
    const triesUntil = leftMs === undefined ? undefined : now + leftMs;
    expect(await afterFailure()).toEqual({ ...ENDINGS[ending], triesUntil });
  });

  it("the time that was read before the handler needs no second read", async () => {
    const { beforeTry, afterFailure, engine, now } = await setup({ failure: 2, leftMs: 5 });
    await beforeTry();
    failCalls(engine, "command", { error, times: 1, only: (words) => words.includes("tries_until") });
    expect(await afterFailure()).toMatchObject({ triesUntil: now + 5 });
  });
});

describe("before a try", () => {
  const restored = expect.objectContaining({ message: "down" });
  const ENDINGS = {
    runs: undefined,
    stops: { ...STOPPED, error: restored },
    dies: { reason: "unrecoverable", error: restored, text },
  };

  it.each<[string, keyof typeof ENDINGS, Case]>([
    ["that has not failed", "runs", { failure: 1, leftMs: 0 }],
    ["without a stored time", "runs", { failure: 4 }],
    ["with time left", "runs", { failure: 4, leftMs: 1 }],
    ["with time left and no parent", "runs", { failure: 4, leftMs: 1, parent: "none" }],
    ["whose time is up", "stops", { failure: 4, leftMs: 0 }],
    ["whose time is up before its attempts", "stops", { failure: 2, leftMs: 0 }],
    ["whose time is up and whose parent cannot be read", "stops", { failure: 4, leftMs: 0, parent: "unreadable" }],
    ["whose time is from an earlier failure", "runs", { failure: 4, fields: { tries_until: "2 1" } }],
    ["that has begun to use steps", "runs", { failure: 4, leftMs: 0, fields: { steps: "1" } }],
    ["without time or a parent, on its last attempt,", "runs", { failure: 3, leftMs: 0, parent: "none" }],
    ["without time, a parent or attempts", "dies", { failure: 4, leftMs: 0, parent: "none" }],
  ])("a job %s %s", async (_name, ending, given) => {
    const { beforeTry } = await setup(given);
    expect(await beforeTry()).toEqual(ENDINGS[ending]);
  });

  it.each([
    { stopsAt: "1970-01-01T00:00:00.000Z", leftMs: 1, expected: { ...ENDINGS.stops, text: "Error: down" } },
    { stopsAt: "9000-01-01T00:00:00.000Z", leftMs: 0, expected: ENDINGS.runs },
    { stopsAt: "9000-99-99T00:00:00.000Z", leftMs: 0, expected: { reason: "failed", delayMs: MS_MAX } },
  ])("the time $stopsAt in an error of 0.12.0 counts before the field, if it is valid", async (given) => {
    const fields = { last_error: `Error: down\n    at called job (tries stop ${given.stopsAt})` };
    const { beforeTry } = await setup({ failure: 4, leftMs: given.leftMs, fields });
    expect({ ending: await beforeTry() }).toMatchObject({ ending: given.expected });
  });
});
