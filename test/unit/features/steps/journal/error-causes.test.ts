/** The error that really made a job fail is stored with it, once, and an error search finds it. */

import { describe, expect, it } from "vitest";
import {
  EchoMQError,
  type Handler,
  isFailure,
  type JobError,
  type StepInfo,
  UnrecoverableError,
} from "../../../../../src/index.ts";
import { stepWorld } from "../../../../support/worlds/test-world.ts";
import { setToDie } from "../set-to-die.ts";

/** Fails as `fetch` does when a host with two addresses refuses the connection. */
function refused(): never {
  const attempt = (address: string) => Object.assign(new Error(`connect to ${address}`), { code: "ECONNREFUSED" });
  throw new TypeError("fetch failed", { cause: new AggregateError([attempt("::1"), attempt("127.0.0.1")]) });
}

function innermost(error: JobError | undefined): JobError | undefined {
  return error?.cause === undefined ? error : innermost(error.cause);
}

const SLOW_RETRIES = { attempts: 20, backoff: "1h" } as const;
const child = (name: string, opts = {}) => ({ queueName: "q", name, data: {}, opts });
const CHILDREN: Record<string, Handler> = {
  plain: refused,
  stepping: (_, { step }) => step.run("charge", refused),
  nested: (job, { step }) => {
    const { depth } = job.data as { depth: number };
    return step.call("next", depth > 0 ? { ...child("nested"), data: { depth: depth - 1 } } : child("stepping"));
  },
};

describe("a dead job has the innermost cause", () => {
  it.each<[string, Handler, object?]>([
    ["of a step", (_, { step }) => step.run("charge", refused)],
    ["of a called job", (_, { step }) => step.call("mail", child("plain"))],
    ["of a called workflow's step", (_, { step }) => step.call("mail", child("stepping"))],
    ["of a step seven calls away", (_, { step }) => step.call("mail", { ...child("nested"), data: { depth: 5 } })],
    [
      "of a called job that timed out",
      (_, { step }) => step.call("mail", child("plain", SLOW_RETRIES), { deadline: "1m" }),
    ],
    [
      "after a deadline between a child's attempts",
      (_, { step }) => step.call("mail", child("plain", SLOW_RETRIES)),
      { deadline: "5m" },
    ],
    [
      "of a called workflow that timed out",
      (_, { step }) => step.call("mail", child("stepping", SLOW_RETRIES), { deadline: "1m" }),
    ],
    ["after a deadline between its attempts", refused, { ...SLOW_RETRIES, deadline: "5m" }],
    [
      "after a deadline between a step's attempts",
      async (_, { step }) => {
        await step.run("reserve", () => {}, { undo: () => {} });
        await step.run("charge", refused);
      },
      { ...SLOW_RETRIES, deadline: "5m" },
    ],
  ])("%s", async (_, flow, options) => {
    const { queue, started, finished } = stepWorld({ ...CHILDREN, flow }, { worker: setToDie("flow", "nested") });
    const { id, error } = await finished(await started(options), "dead");
    expect(innermost(error)?.errors).toMatchObject([
      { message: "connect to ::1", code: "ECONNREFUSED" },
      { message: "connect to 127.0.0.1", code: "ECONNREFUSED" },
    ]);
    const { jobs } = await queue.searchJobs({ state: "dead", name: "flow", error: "ECONNREFUSED" });
    expect(jobs.map((job) => job.id)).toEqual([id]);
  });

  it("after a deadline during an attempt, and explains it", async () => {
    const { queue, world, started } = stepWorld((job, { signal }) =>
      job.attempt === 1 ? refused() : new Promise((_, reject) => signal.addEventListener("abort", reject)),
    );
    const { id } = await started({ backoff: "1s", deadline: "10s" });
    await world.clock.advance("1m");
    expect((await queue.getJob(id))?.error).toMatchObject({
      message: "deadline exceeded",
      cause: { message: "fetch failed" },
    });
    expect((await queue.explain(id)).text).toContain("its last error was TypeError: fetch failed");
  });

  it("of an undo, and of the step that it ran for", async () => {
    const undo = () => Promise.reject(new Error("query failed", { cause: new Error("deadlock detected") }));
    const { started, finished } = stepWorld(async (_, { step }) => {
      await step.run("reserve", () => {}, { undo, undoAttempts: 2 });
      await step.run("charge", refused, { attempts: 2 });
    });
    const { lastError } = await finished(await started(), "dead");
    expect(lastError).toMatch(/^Clean-up failed: .*query failed \(deadlock detected\)\n.*ECONNREFUSED/s);
  });

  it("behind messages that fill the stored error", async () => {
    const cause = new Error("z".repeat(3000), { cause: new Error("disk full") });
    const { started, finished } = stepWorld((_, { step }) =>
      step.run("query", () => Promise.reject(new Error("y".repeat(3000), { cause }))),
    );
    expect(innermost((await finished(await started(), "dead")).error)?.message).toBe("disk full");
  });
});

it("gives a catch block the same causes in the first run and in a replay", async () => {
  const seen: unknown[] = [];
  const { started, finished } = stepWorld(async (_, { step }) => {
    await step.run("charge", refused, { attempts: 1 }).catch((error: Error) => seen.push((error.cause as Error).cause));
    await step.sleep("pause", "1h");
  });
  await finished(await started());
  const cause = { name: "AggregateError", errors: [{ code: "ECONNREFUSED" }, { code: "ECONNREFUSED" }] };
  expect(seen).toMatchObject([cause, cause]);
});

describe("a repeated error", () => {
  // The abbreviation of the first ends inside a character, and the other two have the same abbreviation.
  const [A, B, C] = ["é".repeat(500), `${"x".repeat(999)}b`, `${"x".repeat(999)}c`];

  /** A stack's length would depend on the path of the checkout. */
  const failWith = (message: string | undefined) => Promise.reject(Object.assign(new Error(message), { stack: "" }));

  async function storedBytes({ world }: ReturnType<typeof stepWorld>, key: string): Promise<number> {
    return ((await world.connection.command(["HGETALL", `emq:{q}:job:${key}`])) as string[]).join("").length;
  }

  it("is stored once for a job, and shown for each attempt", async () => {
    const setup = stepWorld(() => failWith(A));
    const { id, history } = await setup.finished(await setup.started({ attempts: 8, backoff: "1s" }), "dead");
    expect(history.map(({ error }) => error?.message)).toEqual(Array(8).fill(A));
    expect(await storedBytes(setup, id)).toBeLessThan(3000);
  });

  it("stays in the history when another error, a manual retry or a restart follows", async () => {
    const messages = [A, A, B, B, C, A, A];
    const { queue, started, finished } = stepWorld((job, { step }) => {
      const message = messages.shift();
      if (message !== undefined) throw new Error(message);
      return job.data === "again" ? undefined : step.restart("again");
    });
    const job = await started({ attempts: 5, backoff: "1s" });
    await finished(job, "dead");
    await queue.retry(job.id);
    const { history } = await finished(job);
    expect(history.map(({ error }) => error?.message)).toEqual([A, A, B, B, C, A, A, undefined]);
  });

  it("is shown by its beginning if an earlier release has deleted the last error", async () => {
    const { queue, world, started } = stepWorld(() => Promise.reject(new Error(B)));
    const { id } = await started({ backoff: "1h" });
    await world.connection.command(["HDEL", `emq:{q}:job:${id}`, "last_error"]);
    expect((await queue.getJob(id))?.history).toMatchObject([{ error: { message: `${"x".repeat(25)}…` } }]);
  });

  it("is stored once for a step, and shown for each attempt", async () => {
    const messages = [B, B, B, B, A, A, A, A];
    const setup = stepWorld((_, { step }) => step.run("send", () => failWith(messages.shift())));
    const { id } = await setup.finished(await setup.started({ attempts: 8, backoff: "1s" }), "dead");
    const [step] = (await setup.queue.getSteps(id)) as StepInfo[];
    expect(step?.failures.map(({ error }) => error.message)).toEqual([B, A, A, A, A]);
    expect(await storedBytes(setup, `${id}:steps`)).toBeLessThan(4000);
  });
});

describe.each([
  new Error("insufficient_funds"),
  new EchoMQError("out_of_memory", "insufficient_funds"),
  new EchoMQError("cancelled", "insufficient_funds"),
])("an UnrecoverableError caused by %s", (cause) => {
  const decline = () => Promise.reject(new UnrecoverableError("Declined", { cause }));

  it.each<[string, Handler]>([
    ["a handler", decline],
    ["a step", (_, { step }) => step.run("charge", decline)],
    ["a workflow after a step", (_, { step }) => step.run("a", () => 1, { undo() {} }).then(decline)],
  ])("from %s stores that cause, and the job is dead at once", async (_, handler) => {
    const { queue, started } = stepWorld(handler);
    const job = await queue.getJob((await started()).id);
    expect([job?.state, isFailure(await decline().catch((error: unknown) => error))]).toEqual(["dead", true]);
    expect(job?.lastError).toContain("insufficient_funds");
  });
});
