/** What crosses the channel between a sandbox and its worker: thrown values, results, and a handler's calls. */

import { describe, expect, it } from "vitest";
import { controlOf, RateLimitError, snooze, UnrecoverableError } from "../../../../src/features/retry/control-error.ts";
import type { HostedRun } from "../../../../src/features/worker/handler/hosted-run.ts";
import { VirtualClock } from "../../../../src/integrations/testing/virtual-clock.ts";
import { EchoMQError, isEchoMQError } from "../../../../src/protocol/errors.ts";
import { WorkerCalls } from "../../../../src/runtime/sandbox/child/worker-calls.ts";
import type { Call } from "../../../../src/runtime/sandbox/messages.ts";
import { packError, unpackError } from "../../../../src/runtime/sandbox/packed-error.ts";
import { SandboxSteps } from "../../../../src/runtime/sandbox/sandbox-steps.ts";
import { sentAsJson } from "../../../../src/runtime/sandbox/sent-value.ts";
import { throwing } from "../../../support/errors.ts";

const copied = <Thrown>(thrown: Thrown) => unpackError(structuredClone(packError(thrown))) as Thrown;

describe("a thrown value", () => {
  it.each([Error, TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError])(
    "keeps the class %o, its message and its stack",
    (type) => {
      const error = new type("bad");
      const copy = copied(error);
      expect([copy.constructor, copy.message, copy.stack]).toEqual([type, "bad", error.stack]);
      expect(["cause" in copy, controlOf(copy), isEchoMQError(copy)]).toEqual([false, undefined, false]);
    },
  );

  it.each([
    ["text", "text"],
    [null, null],
    [undefined, undefined],
    [{ status: 429 }, { status: 429 }],
    [Symbol("s"), "Symbol(s)"],
    [{ toString: (): string => "a client" }, "a client"],
  ])("that is no error, %o, arrives as %o", (thrown, expected) => {
    expect(copied(thrown)).toEqual(expected);
  });

  it("keeps the code and details of an EchoMQ error", () => {
    const copy = copied(new EchoMQError("timeout", "no reply", { details: { sent: false } }));
    expect(isEchoMQError(copy, "timeout")).toBe(true);
    expect(copy).toMatchObject({ message: "no reply", retryable: true, details: { sent: false } });
  });

  it.each([new UnrecoverableError("no"), snooze("1m"), new RateLimitError("2s", { scope: "lane" })])(
    "keeps the class and action of $name",
    (error) => {
      expect([copied(error).constructor, controlOf(copied(error))]).toEqual([error.constructor, controlOf(error)]);
    },
  );

  it("keeps its own name, and what can be cloned of two levels of its properties", () => {
    const method = () => {};
    const response = { status: 429, body: null, method, headers: { wait: 5, method, raw: { lost: 1, method } } };
    const error = Object.assign(new Error("no"), { name: "HttpError", at: new Date(5), response });
    Object.defineProperty(error, "socket", { enumerable: true, get: throwing() });
    expect(Object.fromEntries(Object.entries(copied(error)))).toEqual({
      name: "HttpError",
      at: new Date(5),
      response: { status: 429, body: null, headers: { wait: 5 } },
    });
  });

  it("keeps five causes as errors and the next as text, which ends a cycle", () => {
    const error = new Error("again");
    Object.defineProperty(error, "cause", { value: error });
    const chain: unknown[] = [];
    for (let next: unknown = copied(error); next !== undefined; next = (next as Error).cause) chain.push(next);
    expect(chain).toEqual([...Array<unknown>(6).fill(expect.any(Error)), "again"]);
  });

  it("keeps the first ten members of an AggregateError", () => {
    const members = Array.from({ length: 11 }, (_, at) => new RangeError(`member ${at}`));
    const copy = copied(new AggregateError(members, "all failed"));
    expect([copy.constructor, copy.message, copy.errors.map(String)]).toEqual([
      AggregateError,
      "all failed",
      members.slice(0, 10).map(String),
    ]);
  });

  it("keeps every part of a SuppressedError, and what it means for the job", () => {
    const first = new SuppressedError(new RangeError("unlock failed"), new UnrecoverableError("declined"));
    const copy = copied(new SuppressedError(new TypeError("rollback failed"), first));
    expect([copy.constructor, controlOf(copy)]).toEqual([SuppressedError, { kind: "unrecoverable" }]);
    const inner = copy.suppressed as SuppressedError;
    expect([inner.suppressed, inner.error, copy.error].map(String)).toEqual([
      "UnrecoverableError: declined",
      "RangeError: unlock failed",
      "TypeError: rollback failed",
    ]);
  });

  it("keeps the parts of a compiler's SuppressedError", () => {
    const parts = { error: "rollback failed", suppressed: Object.assign(new Error("deadlock"), { code: "40P01" }) };
    expect(copied(Object.assign(new Error(), { name: "SuppressedError", ...parts }))).toMatchObject({
      error: "rollback failed",
      suppressed: { code: "40P01" },
    });
  });
});

it.each([
  ["a date", new Date(5), new Date(5)],
  ["a map", new Map([[1, 2]]), new Map([[1, 2]])],
  ["a nested model", { list: [null, { secret: 1, toJSON: () => "public" }] }, { list: [null, "public"] }],
  ["a model without JSON", { toJSON: () => undefined }, undefined],
  ["data called toJSON", { toJSON: 1, at: new Date(5) }, { toJSON: 1, at: new Date(5) }],
])("toJSON is applied as the JSON codec would to %s", (_, value, expected) => {
  expect(sentAsJson(value, "result").value).toEqual(expected);
});

describe("a handler's calls", () => {
  /** Starts with this many calls that have no reply. */
  function setup(unanswered: number) {
    const clock = new VirtualClock({ now: 0 });
    const sent: Call[] = [];
    const calls = new WorkerCalls(clock, (call) => sent.push(call));
    const call = (method: string, ...args: unknown[]) => calls.forward({ run: 1, target: "job", method, args });
    for (let count = 0; count < unanswered; count++) void call("log", "early");
    sent.length = 0;
    return { clock, calls, call, sent, takeSent: () => sent.splice(0).map(({ args }) => args[0]) };
  }
  const range = (from: number, count: number) => Array.from({ length: count }, (_, at) => from + at);

  it("get their own replies, in any order", async () => {
    const { calls, call, sent } = setup(0);
    const outcomes = Promise.allSettled([call("getState"), call("log", "a")]);
    expect(sent).toEqual([
      { emq: "call", call: 1, run: 1, target: "job", method: "getState", args: [] },
      { emq: "call", call: 2, run: 1, target: "job", method: "log", args: ["a"] },
    ]);
    calls.onReply(2, { error: packError(new EchoMQError("lease_lost", "lost")) });
    calls.onReply(1, { value: "active" });
    for (const repeat of [{ value: "dead" }, { error: packError("late") }]) calls.onReply(1, repeat);
    expect(await outcomes).toMatchObject([{ value: "active" }, { reason: { code: "lease_lost" } }]);
  });

  it("are held from the 101st without a reply, and resolve like unconfirmed writes", async () => {
    const { call, takeSent } = setup(99);
    void call("log", "sent");
    expect([await call("log", "held"), await call("updateProgress", 1), takeSent()]).toEqual([0, "ok", ["sent"]]);
  });

  it("are no longer held once replies have arrived", () => {
    const { calls, call, takeSent } = setup(100);
    calls.onReply(1, { value: 1 });
    void call("updateProgress", 5);
    expect(takeSent()).toEqual([5]);
  });

  it("release the latest progress and one line for each reply", () => {
    const { calls, call, takeSent } = setup(100);
    for (const count of [1, 2, 3]) void Promise.all([call("log", `line ${count}`), call("updateProgress", count)]);
    calls.onReply(1, { value: 1 });
    expect(takeSent()).toEqual([3, "line 1"]);
    calls.onReply(2, { error: packError("nobody awaits this") });
    expect(takeSent()).toEqual(["line 2"]);
  });

  it("keep their order, because any other call releases what is held", () => {
    const { call, takeSent } = setup(100);
    for (const line of ["a", "b"]) void call("log", line);
    void call("updateData", "data");
    expect(takeSent()).toEqual(["a", "b", "data"]);
  });

  it("release 100 lines every 100 ms from a loop that gets no replies, even if the clock jumps back", () => {
    const { clock, call, takeSent } = setup(100);
    for (const line of range(0, 350)) void call("log", line);
    const sentAfter = (ms: number) => {
      clock.shift(ms);
      void call("log", "last");
      return takeSent();
    };
    expect([99, 1, 99, 1, -100].map(sentAfter)).toEqual([[], range(0, 100), [], range(100, 100), range(200, 100)]);
  });

  it("keep the newest 10,000 held lines", () => {
    const { calls, call, takeSent } = setup(100);
    for (const line of range(0, 10_002)) void call("log", line);
    calls.release();
    const lines = takeSent();
    expect([lines.length, lines[0], lines.at(-1)]).toEqual([10_000, 2, 10_001]);
  });
});

it("the last 1000 runs of a sandbox can resume their jobs, and make no other call", async () => {
  const steps = new SandboxSteps();
  for (let run = 1; run <= 1001; run++) {
    const host = { reports: { noteUse() {} }, resume: async (...args: unknown[]) => [run, ...args] };
    void steps.serve({ run, method: "noteUse", args: [] }, { stepHost: () => host } as unknown as HostedRun);
  }
  const late = async (run: number, method: string, ...args: unknown[]) =>
    await steps.serve({ run, method, args }, undefined);
  expect(await Promise.all([late(1, "resume", 7), late(2, "resume", 7), late(1001, "resume", 8, true)])).toEqual([
    undefined,
    [2, 7, false],
    [1001, 8, true],
  ]);
  expect(steps.serve({ run: 1001, method: "noteUse", args: [] }, undefined)).toBeUndefined();
});
