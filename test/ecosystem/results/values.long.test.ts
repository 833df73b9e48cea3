/** Real values of libraries travel as data, results and step results, and are read from Node.js, Python and HTTP. */

import { join } from "node:path";
import { describe, expect, it, type TestContext } from "vitest";
import { type Handler, isEchoMQError, Worker } from "../../../src/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { CLIENT, openFixture, usePython } from "../../servers/python/python-fixture.ts";
import { installPackages } from "../../support/install-packages.ts";

const LIBRARIES = join(import.meta.dirname, "libraries");
const TOKEN = "0123456789abcdef";
const FILE = Buffer.from("%PDF");
const LOST = "value_lost";

/** What a reader finds at each path of each value. */
const PARTS: Record<string, Record<string, unknown>> = {
  pgRows: { "0.id": 1, "0.file": FILE },
  pgQuery: { rowCount: 1, "rows.0.file": FILE, _types: LOST },
  postgres: { "0.id": 1, count: LOST },
  sequelize: { id: 1, file: FILE },
  mongoose: { _id: "a".repeat(24), title: "Scan", file: FILE, id: LOST },
  ai: { "steps.0.content.0.text": "Hello", text: LOST },
};

/** The whole result of `pg` holds functions, so it is refused as data. */
const AS_DATA = Object.keys(PARTS).filter((name) => name !== "pgQuery");

installPackages(LIBRARIES);
const { realValues } = (await import(join(LIBRARIES, "values.mjs"))) as {
  realValues: (host: string) => Promise<Record<string, unknown>>;
};
const postgres = await startTestPostgres();
const values = await realValues(decodeURIComponent(new URL(postgres.url).hostname));
await postgres.stop();
const python = usePython(CLIENT);

function partsOf(name: string, value: unknown): unknown[] {
  return Object.keys(PARTS[name]!).map((path) => {
    try {
      return path.split(".").reduce((part, key) => (part as Record<string, unknown>)[key], value);
    } catch (error) {
      return isEchoMQError(error) ? error.code : error;
    }
  });
}

/** The parts as a client without buffers and getters finds them. */
function expectedWith(name: string, bytes: unknown, missing: unknown): unknown[] {
  return Object.values(PARTS[name]!).map((part) => (part === FILE ? bytes : part === LOST ? missing : part));
}

async function setup(context: TestContext) {
  const world = await openFixture(python, context);
  const seen: unknown[] = [];
  const handlers: Record<string, Handler> = {
    data: (job) => job.data,
    result: (job) => values[String(job.data)],
    async step(job, { step }) {
      const value = await step.run("make", () => values[String(job.data)]);
      seen.push(partsOf(String(job.data), value));
      await step.sleep("replay", 1);
      return value;
    },
  };
  world.closing(new Worker("models", handlers, world.options));
  /** Sends a value on each route, and returns the IDs of the jobs, whose results are what arrived. */
  const send = async (name: string) => {
    const routes = [
      { name: "result", data: name },
      { name: "step", data: name },
      ...(AS_DATA.includes(name) ? [{ name: "data", data: values[name] }] : []),
    ];
    return (await world.queue.addBulk(routes)).map(({ id }) => id);
  };
  return { ...world, seen, send };
}

describe.each(Object.keys(PARTS))("the value %s", (name) => {
  it("is read in Node.js", async (context) => {
    const { queue, seen, send } = await setup(context);
    for (const id of await send(name)) seen.push(partsOf(name, await queue.result(id)));
    expect(seen.length).toBeGreaterThanOrEqual(3);
    expect(seen).toEqual(seen.map(() => Object.values(PARTS[name]!)));
  });

  it("is read in Python", async (context) => {
    const { send, start } = await setup(context);
    const ids = await send(name);
    const lines = await start(`
import json
def part(value, path):
    for key in path.split("."):
        if isinstance(value, list):
            value = value[int(key)] if key.isdigit() else "missing"
        else:
            value = value.get(key, "missing")
    return repr(value) if isinstance(value, bytes) else value
for id in ${JSON.stringify(ids)}:
    result = Queue("models").result(id)
    say(json.dumps([part(result, path) for path in ${JSON.stringify(Object.keys(PARTS[name]!))}]))`).untilLines(
      ids.length,
    );
    expect(lines.map((line): unknown => JSON.parse(line))).toEqual(
      ids.map(() => expectedWith(name, "b'%PDF'", "missing")),
    );
  });

  it("is read over HTTP", async (context) => {
    const { queue, send } = await setup(context);
    const api = createHttpApi({ queues: [queue], token: TOKEN });
    for (const id of await send(name)) {
      await queue.result(id);
      const headers = { authorization: `Bearer ${TOKEN}` };
      const response = await api.fetch(new Request(`http://localhost/queues/models/jobs/${id}`, { headers }));
      const job = (await response.json()) as { name: string; data: unknown; result: unknown };
      const expected = expectedWith(name, FILE.toString("base64"), undefined);
      expect(partsOf(name, job.result)).toEqual(expected);
      if (job.name === "data") expect(partsOf(name, job.data)).toEqual(expected);
    }
  });
});

it("refuses the whole result of pg as data", async (context) => {
  const { queue } = await setup(context);
  await expect(queue.add("data", values["pgQuery"])).rejects.toMatchObject({ code: "invalid_payload" });
});
