/** When an engine warns that its server has come back without its data, or with older data. */

import { describe, expect, it } from "vitest";
import { changesSettings, writesLimits } from "../../../../src/storage/valkey/data-loss-watch.ts";
import { FakeNetwork, replyError } from "./fake-library.ts";

const BASE = "emq:{mail}:";
const COMPLETED = `${BASE}metrics:completed`;
const IDS = "{emq}:ids";

async function setup() {
  const network = new FakeNetwork();
  const engine = await network.connect();
  const warnings = () => network.ports.logger.lines.filter(({ fields }) => fields["code"] === "DATA_LOST");
  return { network, engine, warnings, messages: () => warnings().map(({ message }) => message) };
}

describe("a restart", () => {
  const EMPTY = {
    run_id: "second",
    role: "master",
    loading: "0",
    aof_enabled: "0",
    rdb_last_load_keys_loaded: "0",
    second_repl_offset: "-1",
  };
  const infoOf = (change: object) =>
    Object.entries({ ...EMPTY, ...change })
      .map(([name, value]) => `${name}:${value}\r\n`)
      .join("");

  it.each([
    [{}, 1],
    [{ run_id: "first" }, 0],
    [{ role: "slave" }, 0],
    [{ loading: "1" }, 0],
    [{ aof_enabled: "1" }, 0],
    [{ rdb_last_load_keys_loaded: "12" }, 0],
    [{ second_repl_offset: "4711" }, 0],
  ])("that differs from an empty start by %j counts as %i losses", async (change, count) => {
    const { network, engine, messages } = await setup();
    network.on(/^a INFO$/, infoOf(change));
    await network.reset();
    expect(await engine.countDataLosses(BASE)).toBe(count);
    expect(messages()).toEqual(count === 0 ? [] : [expect.stringMatching(/^The server has restarted empty/)]);
  });

  it("is not assumed of the first server, or if INFO is forbidden", async () => {
    const network = new FakeNetwork();
    network.on(/^a INFO$/, infoOf({}));
    const engine = await network.connect();
    network.on(/^a INFO$/, replyError("NOPERM no info"));
    await network.reset();
    network.on(/^a INFO$/, "role:master\r\n");
    await network.reset();
    network.on(/^a INFO$/, infoOf({}));
    await network.reset();
    expect([engine.state, await engine.countDataLosses(BASE)]).toEqual(["ready", 0]);
  });

  it("is counted each time, but logged once a minute", async () => {
    const { network, engine, messages } = await setup();
    for (const run_id of ["second", "third"]) {
      network.on(/^a INFO$/, infoOf({ run_id }));
      await network.reset();
    }
    expect([await engine.countDataLosses(BASE), messages().length]).toEqual([2, 1]);
  });
});

it("a missing version key is a loss only if the engine has seen it before", async () => {
  const network = new FakeNetwork();
  network.on(/GET \{emq\}:version/, null, 1);
  const engine = await network.connect();
  expect(await engine.countDataLosses(BASE)).toBe(0);
  network.on(/GET \{emq\}:version/, null, 2);
  await network.reset();
  expect(await engine.countDataLosses(BASE)).toBe(1);
  expect(network.ports.logger.messages("warn").at(-1)).toMatch(/^The server has lost its data/);
});

describe("schedulers and limits", () => {
  /** Where each setting is stored: a key, or a key and a field. */
  const PLACES: Record<string, string> = {
    scheduler: "repeat",
    "cron scheduler": "cron",
    "BullMQ scheduler": "series",
    "lane limit": "glimit",
    rate: "rate",
    "queue limit": "meta max",
    "queue concurrency": "meta concurrency",
    "lane defaults": "meta tenancy",
  };

  /** Lets the server hold these settings of the queue, and no others. */
  function hold(network: FakeNetwork, settings: readonly string[]): void {
    const isHeld = (place: string) => settings.some((setting) => BASE + PLACES[setting] === place);
    network.on(/ EXISTS /, (...keys: string[]) => keys.filter(isHeld).length);
    network.on(/ HMGET /, (key: string, ...fields: string[]) =>
      fields.map((field) => (isHeld(`${key} ${field}`) ? "5" : null)),
    );
  }

  async function setupHolding(settings: readonly string[]) {
    const world = await setup();
    hold(world.network, settings);
    await world.engine.act("LIMITS", [`${BASE}meta`], []);
    await world.network.clock.settle();
    return world;
  }

  it.each([
    { before: ["scheduler"], after: [], lost: "schedulers" },
    { before: ["cron scheduler"], after: [], lost: "schedulers" },
    { before: ["BullMQ scheduler"], after: [], lost: "schedulers" },
    { before: ["lane limit"], after: [], lost: "limits" },
    { before: ["lane defaults"], after: [], lost: "limits" },
    { before: ["rate"], after: [], lost: "limits" },
    { before: ["queue concurrency"], after: [], lost: "limits" },
    { before: ["queue limit"], after: [], lost: "limits" },
    { before: ["scheduler", "queue limit"], after: [], lost: "schedulers and limits" },
    { before: ["scheduler", "queue limit"], after: ["lane limit"], lost: "schedulers" },
    { before: ["scheduler", "lane limit"], after: ["scheduler"], lost: "limits" },
  ])("from $before to $after, are reported once as lost $lost", async ({ before, after, lost }) => {
    const { network, warnings } = await setupHolding(before);
    hold(network, after);
    await network.reset();
    await network.reset();
    const message = expect.stringContaining(`The ${lost} of the queue "mail" are gone after a reconnect.`);
    expect(warnings()).toEqual([{ level: "warn", message, fields: { code: "DATA_LOST", queue: "mail" } }]);
  });

  it("are not reported while they cannot be read, but as soon as they can", async () => {
    const { network, engine, messages } = await setupHolding(["scheduler"]);
    network.on(/EXISTS/, replyError("NOPERM no exists"));
    await engine.act("REPEAT", [BASE], []);
    await network.clock.settle();
    await network.reset();
    expect(messages()).toEqual([]);
    hold(network, []);
    await network.reset();
    expect(messages()).toHaveLength(1);
  });

  it("are no longer read once this engine has removed the last of them", async () => {
    const { network, engine, messages } = await setupHolding(["queue limit"]);
    hold(network, []);
    await engine.command(["HDEL", `${BASE}meta`, "max"]);
    await network.clock.settle();
    await network.reset();
    expect([network.sent(/HMGET/).length, messages()]).toEqual([2, []]);
  });

  it("are watched again when they are stored again", async () => {
    const { network, engine, messages } = await setupHolding([]);
    hold(network, ["scheduler"]);
    await engine.act("REPEAT", [BASE], []);
    await network.clock.settle();
    hold(network, []);
    await network.reset();
    expect(messages()).toHaveLength(1);
  });

  it("are read once for a burst of changes, once for a reconnect, and not for other commands", async () => {
    const { network, engine } = await setup();
    await engine.act("ADMIT", [BASE], []);
    await engine.command(["HSET", `${BASE}meta`, "paused", "1"]);
    await network.clock.settle();
    expect(network.sent(/HMGET/)).toEqual([]);
    await Promise.all(["1", "2", "3"].map((max) => engine.command(["HSET", `${BASE}meta`, "max", max])));
    await network.clock.settle();
    expect(network.sent(/HMGET/)).toHaveLength(1);
    await network.reset();
    expect(network.sent(/HMGET/)).toHaveLength(2);
  });

  it.each([
    ["GRATE", [], true],
    ["PUT", ["job", "series"], true],
    ["EDIT", ["series"], true],
    ["PUT", ["job"], false],
    ["ADMIT", ["series"], false],
  ] as const)("can be changed by %s %j: %s", (command, args, expected) => {
    expect(changesSettings(command, args)).toBe(expected);
  });

  it.each([
    ["hset", [`${BASE}meta`, "concurrency", "1"], true],
    ["hdel", [`${BASE}meta`, "max"], true],
    ["hget", [`${BASE}meta`, "max"], false],
    ["hset", [`${BASE}job:1`, "max", "1"], false],
    ["hset", [], false],
  ])("can be changed by %s %j: %s", (name, args, expected) => {
    expect(writesLimits(name, args)).toBe(expected);
  });
});

describe("a counter that was 5", () => {
  async function setupRead(parts = ["HGET", COMPLETED, "count"]) {
    const world = await setup();
    world.network.on(/ H(?:GET|INCRBY) /, "5");
    await world.engine.command(parts);
    const reconnectWith = async (reply: unknown) => {
      world.network.on(/ H(?:GET|INCRBY) /, reply);
      await world.network.reset();
      return world.messages();
    };
    return { ...world, reconnectWith };
  }

  it.each([
    ["4", 4],
    [null, 0],
  ])("and is %s after a reconnect is reported", async (reply, after) => {
    const text = `reconnect, unless the queue was obliterated. The counter "${COMPLETED}" fell from 5 to ${after}.`;
    expect(await (await setupRead()).reconnectWith(reply)).toEqual([expect.stringContaining(text)]);
  });

  it.each(["5", "6", replyError("NOPERM no hget")])("and is %s after a reconnect is not reported", async (reply) => {
    expect(await (await setupRead()).reconnectWith(reply)).toEqual([]);
  });

  it("is compared with its latest value", async () => {
    const { network, reconnectWith } = await setupRead();
    await reconnectWith("9");
    expect(await reconnectWith("7")).toEqual([expect.stringContaining("fell from 9 to 7.")]);
    expect(network.sent(/HGET/)).toHaveLength(3);
  });

  it("is read by adding nothing if it is that of the IDs", async () => {
    const { network, reconnectWith } = await setupRead(["HINCRBY", IDS, "next", "100"]);
    expect(await reconnectWith(2)).toEqual([expect.stringContaining(`reconnect. The counter "${IDS}" fell from 5`)]);
    expect(network.sent(/ H/).at(-1)).toBe(`a HINCRBY ${IDS} next 0`);
  });

  it.each([
    ["HGET", COMPLETED, "previous"],
    ["HGET", `${COMPLETED}:data`, "count"],
    ["HINCRBY", COMPLETED, "count", "1"],
    ["HINCRBY", IDS, "other", "1"],
    ["HINCRBY", "{app}:ids", "next", "1"],
    ["HGET", IDS, "next"],
  ])("is not watched after %s %s %s", async (...parts) => {
    const { network, reconnectWith } = await setupRead(parts);
    expect([await reconnectWith("1"), network.sent(/ H/).length]).toEqual([[], 1]);
  });

  it("is forgotten when this engine obliterates the queue, and read again when it measures the queue", async () => {
    const { network, engine, reconnectWith } = await setupRead();
    await engine.act("OBLITERATE", [`${BASE}pending`], []);
    await network.clock.settle();
    expect([await reconnectWith("3"), network.sent(/HGET/).length]).toEqual([[], 1]);
    await engine.act("MEASURE", [`${BASE}pending`], []);
    await network.clock.settle();
    expect(network.sent(/HGET/).slice(1)).toEqual([`a HGET ${COMPLETED} count`, `a HGET ${BASE}metrics:failed count`]);
    expect(await reconnectWith("2")).toEqual([expect.stringContaining("fell from 3 to 2.")]);
  });
});
