/** The lines of each part that logs an application's errors, with the default logger and with one that prints all. */

import { inspect } from "node:util";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { hostLogger } from "../../../../src/cli/terminal/host-logger.ts";
import { guardedLogger } from "../../../../src/core/support/guarded-logger.ts";
import {
  BatchWorker,
  defineQueue,
  type Handler,
  type Logger,
  Queue,
  UnrecoverableError,
  Worker,
} from "../../../../src/index.ts";
import { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import { createHttpApi } from "../../../../src/integrations/http/index.ts";
import { OutboxRelay } from "../../../../src/integrations/outbox/index.ts";
import { createTestWorld, EmbeddedEngine } from "../../../../src/integrations/testing/index.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { until } from "../../../support/until.ts";
import { fakeHost } from "../../cli/fake-host.ts";

const SECRET = "made-up-secret";
const once = { attempts: 1 };

interface Place {
  readonly options: { readonly connection: EmbeddedEngine; readonly logger?: Logger };
  readonly fail: () => never;
}

function closing<Part extends { close(): unknown }>(part: Part): Part {
  onTestFinished(async () => void (await part.close()));
  return part;
}

const add = ({ options }: Place) => closing(new Queue("q", options)).add("job", {}, once);

function work(place: Place, handler: Handler): Promise<{ id: string }> {
  closing(new Worker("q", handler, place.options));
  return add(place);
}

function block(place: Place, job: Handler): Promise<unknown> {
  const queue = defineQueue("q", { workflows: { job: { ifExhausted: "block", opts: once } } });
  closing(new Worker(queue, queue.handlers({ job }), place.options));
  return add(place);
}

/** How to fail in each place, and a part of the last line that it logs. */
const PLACES: Record<string, [line: string, start: (place: Place) => Promise<unknown>]> = {
  "a handler": ["is dead", (place) => work(place, place.fail)],
  "a step": ["is dead", (place) => work(place, (_, { step }) => step.run("a", place.fail, once))],
  "a blocked handler": ["is blocked", (place) => block(place, place.fail)],
  "a blocked step": ["is blocked", (place) => block(place, (_, { step }) => step.run("a", place.fail))],
  "a called job": [
    '("job") is dead',
    (place) =>
      work(place, (job, { step }) =>
        job.name === "job" ? step.call("a", { queueName: "q", name: "child", opts: once }) : place.fail(),
      ),
  ],
  "a replay": [
    "is blocked",
    async (place) => {
      const { id } = await work(place, async (_, { step, token }) => {
        await step.version(1);
        if (token > 1) place.fail();
        await step.sleep("a", "1h");
      });
      const queue = closing(new Queue("q", place.options));
      await until(async () => (await queue.getState(id)) === "scheduled");
      await queue.promote(id);
    },
  ],
  "a listener": [
    "a listener threw",
    (place) => {
      closing(new Worker("q", () => {}, place.options)).on("completed", place.fail);
      return add(place);
    },
  ],
  onBatch: [
    "onBatch threw",
    (place) => {
      closing(new BatchWorker("q", () => {}, { ...place.options, onBatch: place.fail }));
      return add(place);
    },
  ],
  "the dashboard's authorize": [
    "request failed",
    ({ options: { connection }, fail }) =>
      closing(createDashboard({ connection, authorize: fail })).fetch(new Request("http://localhost/")),
  ],
  "the HTTP API's authorize": [
    "answered 500",
    ({ options, fail }) =>
      closing(createHttpApi({ ...options, queues: [defineQueue("q", { jobs: { job: {} } })], authorize: fail })).fetch(
        new Request("http://localhost/queues/q/jobs/JOB0Nb1VTbfnu4"),
      ),
  ],
  "the relay's database": [
    "Outbox relay",
    async ({ options, fail }) => closing(new OutboxRelay({ ...options, database: { query: async () => fail() } })),
  ],
};

/**
 * Returns all that is printed until the place has logged its line. Without `isCustom`, the default logger prints it.
 */
async function logOf(name: string, thrown: unknown, { isCustom }: { isCustom: boolean }): Promise<string> {
  const lines: string[] = [];
  const write = (...line: unknown[]) => void lines.push(inspect(line, { depth: 10, breakLength: Infinity }));
  const stderr = vi.spyOn(process.stderr, "write").mockImplementation((line) => lines.push(String(line)) > 0);
  onTestFinished(() => stderr.mockRestore());
  const logger = isCustom ? { debug: write, info: write, warn: write, error: write } : undefined;
  const connection = closing(new EmbeddedEngine({ ports: { ...nodePorts(), ...(logger && { logger }) } }));
  const [line, start] = PLACES[name]!;
  await start({
    options: { connection, ...(logger && { logger }) },
    fail() {
      throw thrown;
    },
  });
  await until(() => lines.some((each) => each.includes(line)));
  return lines.join("\n");
}

const carrier = (message: string) =>
  Object.assign(new Error(message, { cause: { body: SECRET } }), { detail: SECRET, config: { token: SECRET } });

describe.each(Object.keys(PLACES))("the log of %s", (name) => {
  it("gives a logger the error's message, and nothing that is attached to it", async () => {
    const text = await logOf(name, carrier("refused"), { isCustom: true });
    expect(text).toContain("refused");
    expect(text).not.toContain(SECRET);
  });

  it("has only the headline by default", async () => {
    const text = await logOf(name, carrier(`Failed query: insert\nparams: ${SECRET}`), { isCustom: false });
    expect(text).toContain("Failed query: insert");
    expect(text).not.toContain(SECRET);
  });

  it.each([true, false])("does not print a thrown object, with a custom logger: %s", async (isCustom) => {
    expect(await logOf(name, { headers: { token: SECRET } }, { isCustom })).not.toContain(SECRET);
  });
});

it("no logger gets the password of a URL that was taken for a queue's name", () => {
  const queue = `redis://:${SECRET}@host`;
  const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => stderr.mockRestore());
  const warn = vi.fn<Logger["warn"]>();
  for (const logger of [nodePorts().logger, guardedLogger({ ...nodePorts().logger, warn })]) {
    logger.warn(`queue ${queue} is full`, { queue });
    logger.warn(`queue ${queue}`);
  }
  const shown = "redis://:***@host";
  expect(warn.mock.calls).toEqual([[`queue ${shown} is full`, { queue: shown }], [`queue ${shown}`]]);
  expect(stderr.mock.calls[0]).toEqual([`echomq warn: queue ${shown} is full queue=${shown}\n`]);
});

it("the CLI's logger prints only headlines", () => {
  const host = fakeHost();
  hostLogger(host).warn("x", { error: carrier(`failed\n${SECRET}`), cause: { token: SECRET }, count: 2 });
  expect(host.stderr()).toBe("warn  x error=failed cause=an object count=2\n");
});

it("a listener gets the original error, and a test world's logger the copy", async () => {
  await using world = createTestWorld();
  const thrown = carrier("refused");
  const heard: unknown[] = [];
  world
    .worker("q", () => Promise.reject(thrown))
    .on("dead", (_job, { error }) => {
      heard.push(error);
      throw error;
    });
  await world.queue("q").add("job", {}, once);
  await world.drain();
  expect(heard[0]).toBe(thrown);
  expect(world.logger.lines.at(-1)?.fields).toMatchObject({ error: { message: "refused" } });
  expect(inspect(world.logger.lines, { depth: 10 })).not.toContain(SECRET);
});

it("leaves out the object that caused the error of an undo", async () => {
  await using world = createTestWorld();
  const fail = () => {
    throw new Error("refused", { cause: { token: SECRET } });
  };
  await work({ options: { connection: world.connection }, fail }, async (_, { step }) => {
    await step.run("a", () => {}, { undoAttempts: 1, undo: fail });
    throw new UnrecoverableError("no stock");
  });
  await until(() => world.logger.lines.some(({ message }) => message.includes("Clean-up failed")));
  expect(inspect(world.logger.lines, { depth: 20 })).not.toContain(SECRET);
});
