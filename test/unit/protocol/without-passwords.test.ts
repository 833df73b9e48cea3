/** A connection in the wrong place, in code and on the command line, and servers that repeat a login. */

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { inspect } from "node:util";
import type { Command } from "commander";
import { describe, expect, it, onTestFinished } from "vitest";
import { passwordHider } from "../../../src/cli/connection/hide-passwords.ts";
import { createProgram } from "../../../src/cli/program.ts";
import * as echomq from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { quote } from "../../../src/protocol/quote.ts";
import { withoutPasswords } from "../../../src/protocol/without-passwords.ts";
import { parseConnection } from "../../../src/storage/valkey/connection.ts";
import { errorOf } from "../../support/errors.ts";
import { useServer } from "../../support/server/use-server.ts";
import { until } from "../../support/until.ts";
import { fakeHost } from "../cli/fake-host.ts";
import { run } from "../cli/run.ts";
import { lasting } from "../cli/store.ts";

const SECRET = "hunter2";
const CONNECTION = `redis://:${SECRET}@cache.invalid:7000`;
const printed = (value: unknown) => inspect(value, { depth: 10 });

const FORMS = [
  ["redis://:PW@host", "redis://:***@host"],
  ["rediss://user:PW@/?#:PW@host:1/0", "rediss://user:***@host:1/0"],
  ["redis://PW@host", "redis://***@host"],
  ["valkey-cluster://:PW@a:1,b:2", "valkey-cluster://:***@a:1,b:2"],
  ["REDIS_URL=redis://:PW@host", "REDIS_URL=redis://:***@host"],
  ["postgres://app:PW@host/db", "postgres://app:***@host/db"],
  [":PW@host", ":***@host"],
  ["default:PW@host:7000", "default:***@host:7000"],
  ["redis://host?password=PW", "redis://host?password=***"],
  ["host:6380,Password=PW,ssl=True", "host:6380,Password=***"],
  ["redis-cli -h host -a PW", "redis-cli -h host -a ***"],
  ["valkey-cli --pass PW", "valkey-cli --pass ***"],
].map(([given = "", shown]) => [given.replaceAll("PW", SECRET), shown] as const);

it.each(FORMS)("hides the password of %s", (given, shown) => {
  expect(withoutPasswords(given)).toBe(shown);
});

it.each(["redis://host:7000/0", "user:ada@example.com", "ada@example.com", "https://example.com/@ada"])(
  "leaves %s as it is",
  (text) => expect(withoutPasswords(text)).toBe(text),
);

it("hides a password that is longer than a quoted value", () => {
  expect(quote(`redis://:${SECRET.repeat(200)}@host`)).toBe('"redis://:***@host"');
});

describe("a constructor", () => {
  const classes = [
    ["Queue", "Worker", "BatchWorker", "QueueEvents", "FlowProducer", "FlowRelay"],
    ["Scheduler", "Limiter", "EventStream", "StreamConsumer", "WorkerPool"],
  ].flat();
  const connections = [CONNECTION, new URL(CONNECTION), { connection: CONNECTION }, [CONNECTION], { password: SECRET }];

  it.each(classes)("%s prints no connection that is in the wrong place", async (name) => {
    await using world = createTestWorld();
    const Class = Reflect.get(echomq, name) as new (...args: unknown[]) => { close?(): Promise<void> };
    const options = { connection: world.connection };
    const errors: unknown[] = [];
    for (const wrong of connections) {
      const lists = [[], ["mail"], ["mail", () => {}], ["mail", "orders"]].flatMap((start) => [
        [...start, wrong, options],
        ...["concurrency", "logger", "durability", "telemetry", "redis"].map((key) => [
          ...start,
          { ...options, [key]: wrong },
        ]),
      ]);
      for (const args of lists) {
        try {
          await new Class(...args).close?.();
        } catch (error) {
          errors.push(error);
        }
      }
    }
    expect(errors.length).toBeGreaterThan(50);
    expect([...errors, ...world.logger.lines].map(printed).filter((text) => text.includes(SECRET))).toEqual([]);
  });

  it("keeps the rejected value readable", async () => {
    const error = await errorOf(() => new echomq.Worker("mail", () => {}, { concurrency: CONNECTION as never }));
    expect(error.details["value"]).toBe(CONNECTION);
  });
});

it.each([
  { host: `:${SECRET}@host` },
  { host: `user:${SECRET}@host:7000` },
  { path: CONNECTION },
  { cluster: [{ host: CONNECTION, port: 7000 }] },
  { sentinels: [{ host: CONNECTION, port: 7000 }], name: "main" },
  `redis://host,password=${SECRET}`,
  `redis://user:123?${SECRET}=1@host`,
])("rejects an address that holds a password without quoting it: %j", async (connection) => {
  const error = await errorOf(() => parseConnection(connection));
  expect(error.code).toBe("invalid_connection");
  expect(printed(error)).not.toContain(SECRET);
});

describe("the command line", () => {
  async function outputOf(...args: string[]): Promise<string> {
    await using world = createTestWorld();
    const { out, err } = await run(args, {
      env: { ECHOMQ_URL: "valkey://cache.invalid:7000" },
      openEngine: ({ logger }) => lasting(world.connection, logger),
    });
    return out + err;
  }

  it.each([
    ...FORMS.map(([given]) => [`--ulr=${given}`]),
    [`--pass=${SECRET}`],
    [`-a${SECRET}`],
    [`--pass=${SECRET}`, "--json"],
    ["--wire-version", CONNECTION],
  ])("does not repeat the value of %s", async (...flags) => {
    const output = await outputOf("counts", "mail", ...flags);
    expect(output).toMatch(/\w/);
    expect(output).not.toContain(SECRET);
  });

  it.each(FORMS)("does not repeat %s as a command, a queue or a file", async (given) => {
    const lines = [[given], ["counts", given], ["job", given, "1", "--json"], ["import", given], ["work", "q", given]];
    const outputs = await Promise.all(lines.map((args) => outputOf(...args)));
    expect(outputs.filter((output) => output.includes(SECRET) || !output.includes("***"))).toEqual([]);
  });

  it("does not repeat a URL that any flag rejects", { tags: "slow" }, async () => {
    const context = { host: fakeHost() } as Parameters<typeof createProgram>[0];
    const flagsOf = (command: Command, path: string[]): string[][] => [
      ...command.options
        .filter(({ parseArg }) => parseArg !== undefined)
        .map(({ long }) => [...path, `${long}=${CONNECTION}`]),
      ...command.commands.flatMap((child) => flagsOf(child, [...path, child.name()])),
    ];
    const lines = flagsOf(createProgram(context, { isJson: false }), []);
    expect(lines.length).toBeGreaterThan(100);
    // The unknown flag keeps a command from starting if it accepts the value.
    for (const args of lines) expect(await outputOf(...args, "--unknown")).not.toContain(SECRET);
  });

  it.each(["tenant:ada@example.com:42", "ssh://git@example.com/repo"])("shows the job with the ID %s", async (id) => {
    await using world = createTestWorld();
    await using queue = new echomq.Queue("mail", { connection: world.connection });
    await queue.add("send", { id }, { jobId: id });
    const { out } = await run(["job", "mail", id, "--json"], {
      env: { ECHOMQ_URL: "valkey://cache.invalid:7000" },
      openEngine: ({ logger }) => lasting(world.connection, logger),
    });
    expect(JSON.parse(out)).toMatchObject({ jobId: id, data: { id } });
  });

  it("hides a connection that a command has accepted as a queue's name", async () => {
    expect(await outputOf("add", CONNECTION, "send", "--json")).toContain('"queue":"redis://:***@');
  });

  it("prints a web URL and a job's data as they are", () => {
    const url = "https://ada:pw@example.com";
    const data = JSON.stringify({ url: CONNECTION });
    expect(passwordHider(["--url", "redis://host?password=1"])("count=1")).toBe("count=1");
    expect(passwordHider(["--lane", url, data])(`${url} ${data}`)).toBe(`${url} ${data}`);
  });
});

describe("a server that repeats a login", () => {
  const server = useServer({ tcp: true, args: ["--rename-command", "AUTH", "", "--rename-command", "HELLO", ""] });

  /** The error of a call and the log, once either names the server's reply. */
  async function reportOf(connection: object, reply: RegExp): Promise<string> {
    const lines: unknown[] = [];
    const write = (...line: unknown[]) => void lines.push(line);
    const logger = { debug: write, info: write, warn: write, error: write };
    const queue = new echomq.Queue("mail", { connection: { ...connection, commandTimeoutMs: 200 }, logger });
    await queue.getJobCounts().catch(write);
    await until(() => reply.test(printed(lines)));
    await queue.close();
    return printed(lines);
  }

  it.each([{}, { username: "app" }, { client: "ioredis" }, { client: "ioredis", protocol: 3 }])(
    "is quoted without the password: %j",
    async (options) => {
      const report = await reportOf({ url: server().url, password: SECRET.repeat(30), ...options }, /unknown command/);
      expect(report).not.toContain(SECRET);
    },
  );

  it("is quoted without the password if it is a sentinel", async () => {
    const sentinels = [{ host: "127.0.0.1", port: Number(new URL(server().url).port) }];
    expect(await reportOf({ sentinels, name: "main", sentinelPassword: SECRET }, /unknown command/)).not.toContain(
      SECRET,
    );
  });

  it("is quoted without the password in its own words", async () => {
    const proxy = createServer((socket) => {
      socket.on("error", () => {}).once("data", () => socket.write(`-ERR no account has the key ${SECRET}\r\n`));
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void proxy.close());
    await once(proxy, "listening");
    const { port } = proxy.address() as AddressInfo;
    expect(await reportOf({ host: "127.0.0.1", port, password: SECRET }, /no account/)).not.toContain(SECRET);
  });
});
