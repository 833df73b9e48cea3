/** Which export files are accepted, how large keys are split, and what an import does with a damaged or partial one. */

import { describe, expect, it } from "vitest";
import type { Engine } from "../../../../../src/core/engine/engine.ts";
import { keyLine, parseExportLine } from "../../../../../src/features/admin/transfer/export-line.ts";
import { type ExportOptions, exportChunks } from "../../../../../src/features/admin/transfer/export-queues.ts";
import { readExport } from "../../../../../src/features/admin/transfer/export-reader.ts";
import { countOverdue, importChunks } from "../../../../../src/features/admin/transfer/import-queues.ts";
import { QueueReader } from "../../../../../src/features/admin/transfer/queue-reader.ts";
import { crc32, crcText, SeenKeys, UnorderedDigest } from "../../../../../src/features/admin/transfer/text-hash.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { WIRE_VERSION } from "../../../../../src/protocol/wire-version.ts";
import { EmbeddedEngine } from "../../../../../src/storage/embedded/embedded-engine.ts";
import { errorOf } from "../../../../support/errors.ts";
import { Patient } from "../../doctor/damage.ts";
import { ScriptedEngine } from "../../queue/scripted-engine.ts";

const ID = "JOB0000000000A";
const QUEUES = [{ queue: "q", jobs: 1 }];
const HEADER = { format: "echomq-export", version: 1, wire: WIRE_VERSION, id: "ab", exportedAt: 0, queues: QUEUES };
const QUEUE = { queue: "q" };
const ROW = { key: `job:${ID}`, type: "hash", items: ["state", "pending", "attempts", "0", "payload", "p"] };
const PENDING = { key: "pending", type: "zset", items: [ID, "0"] };
const header = (more = {}) => ({ ...HEADER, nodes: {}, ...more });
const encode = (text: string) => new TextEncoder().encode(text);

/** Writes these lines, and a trailer with their count and checksum. */
function fileOf(lines: readonly object[], trailer = {}): string {
  const end = { end: true, queues: [{ queue: "q", keys: 2, jobs: 1 }], lines: lines.length, isExact: true, ...trailer };
  const text = [...lines, end].map((line) => JSON.stringify(line)).join("\n");
  return `${text.slice(0, -1)},"crc32":"${crcText(crc32(encode(text.slice(0, -1))))}"}\n`;
}

const FILE = fileOf([header(), QUEUE, ROW, PENDING]);
const verify = (...chunks: (string | Uint8Array)[]) => readExport(chunks, WIRE_VERSION);

function setup() {
  const ports = createTestPorts();
  const [source, target] = [new EmbeddedEngine({ ports }), new EmbeddedEngine({ ports })];
  /** The source, on a server that rejects one command. */
  const rejecting = (name: string, error: Error) => {
    const engine = new ScriptedEngine(ports);
    engine.respond = ({ command, keys, args }) => {
      if (args.join(" ").startsWith(name)) throw error;
      return command === "command" ? source.command(args) : source.act(command, keys, args);
    };
    return engine;
  };
  return { now: ports.clock.now(), source, target, rejecting, store: new Patient(source, "q") };
}

async function exported(engine: Engine, options: ExportOptions = {}) {
  const chunks: Uint8Array[] = [];
  const stream = exportChunks(engine, options);
  let next = await stream.next();
  for (; next.done !== true; next = await stream.next()) chunks.push(next.value);
  const text = Buffer.concat(chunks).toString();
  const lines = text
    .split("\n", text.split("\n").length - 1)
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return { chunks, lines, text, report: next.value };
}

describe("a line", () => {
  it("stores UTF-8 as text and other bytes as base64, also inside a tuple", () => {
    const items = ["\xc3\xa9", "\xff", ["a", "\xff\xfe", "\xff\xfe\xfd"]];
    const record = { suffix: "k", type: "stream", items, isFirst: false, expiresAt: 5 } as const;
    expect(JSON.parse(keyLine(record))).toEqual({
      key: "k",
      type: "stream",
      items: ["é", { base64: "/w==" }, ["a", { base64: "//4=" }, { base64: "//79" }]],
      isMore: true,
      expiresAt: 5,
    });
    expect(parseExportLine(keyLine(record))).toEqual({ kind: "key", record });
  });

  it.each([
    null,
    7,
    { queue: 7 },
    { ...ROW, key: null },
    { ...ROW, type: "tree" },
    { ...ROW, items: "ab" },
    { ...ROW, isMore: false },
    { ...ROW, expiresAt: 1.5 },
    ...[7, {}, ["a", 7], { base64: 7 }].map((item) => ({ ...ROW, items: [item] })),
    ...["QQ=", "!AAA", "AAA!", "A==="].map((base64) => ({ ...ROW, items: [{ base64 }] })),
  ])("is invalid: %j", (line) => {
    expect(parseExportLine(JSON.stringify(line))).toBeUndefined();
  });
});

describe("a file", () => {
  it.each([
    ["as it was written", FILE],
    ["with CRLF", FILE.replaceAll("\n", "\r\n")],
    ["with a byte order mark", `\uFEFF${FILE}`],
    ["with indented and blank lines", FILE.replaceAll("\n", " \n\n \t")],
    ["without its last line feed", FILE.trimEnd()],
  ])("is read %s", async (_, text) => {
    expect(await verify(text)).toEqual({
      header: { wire: WIRE_VERSION, id: "ab", exportedAt: 0, queues: QUEUES, nodes: new Map() },
      trailer: { queues: [{ queue: "q", keys: 2, jobs: 1 }], isExact: true },
    });
  });

  const more = { ...ROW, isMore: true };

  it.each([
    ["is not the first line", 1, "format", fileOf([QUEUE])],
    ["is not the first line", 2, "format", fileOf([header(), header()])],
    ["is not the first line", 1, "format", fileOf([header({ format: "other" })])],
    [
      'names the queue "other", which the first line does not list',
      2,
      "format",
      fileOf([header(), { queue: "other" }]),
    ],
    ["has a key before the name of its queue", 2, "format", fileOf([header(), ROW])],
    ["continues a key", 4, "format", fileOf([header(), QUEUE, PENDING, more])],
    ["continues a key", 5, "format", fileOf([header(), QUEUE, ROW, QUEUE, more])],
    ["has CR line endings", 1, "format", FILE.replaceAll("\n", "\r")],
    ['starts with "[", but each line of an export is one JSON object', 1, "format", `[\n${FILE}]\n`],
    ['starts with "é", but each line', 1, "format", `été\n${FILE}`],
    ["is not valid JSON, so the file was edited or reformatted", 1, "format", FILE.replace("}\n", "},\n")],
    ["is JSON, but not a header, queue, key or trailer of an export", 1, "format", '{"to":"a"}\n'],
    ["has format version 2, but this package reads 1", 1, "version", fileOf([header({ version: 2 })])],
    ["is cut off", 5, "cut", FILE.slice(0, -5)],
    ["is the last", 1, "cut", `${JSON.stringify(header())}\n`],
    ["expects 2 preceding lines", 2, "cut", fileOf([header()], { lines: 2 })],
    ["records the checksum", 5, "checksum", FILE.replace('"p"', '"x"')],
    ['is a trailer whose "end" is missing or invalid', 2, "format", fileOf([header()], { end: 1 })],
    ['is a trailer whose "isExact" is', 2, "format", fileOf([header()], { isExact: "yes" })],
    ['is a trailer whose "queues" is', 2, "format", fileOf([header()], { queues: QUEUES })],
  ])("is rejected: %s (line %i, %s)", async (problem, line, reason, text) => {
    const error = await errorOf(() => verify(text));
    expect(error).toMatchObject({ code: "bad_export", details: { line, reason } });
    expect(error.message).toContain(`Line ${line} ${problem}`);
  });

  it.each([
    ...[7, "", "xab", "abx", "a".repeat(65)].map((id) => ({ id })),
    ...[-1, 1.5, "0"].map((exportedAt) => ({ exportedAt })),
    ...[null, 7].map((nodes) => ({ nodes })),
    ...[{}, [null], ["q"], [{ jobs: 1 }], [QUEUE]].map((queues) => ({ queues })),
    ...[7, "", "{q}"].map((queue) => ({ queues: [{ queue, jobs: 1 }] })),
    ...["1", null].map((version) => ({ version })),
    { wire: 4 },
  ])("is rejected if its header has %j", async (change) => {
    const problem = `Line 1 is a header whose "${Object.keys(change)[0]}" is missing or invalid`;
    await expect(verify(fileOf([header(change)]))).rejects.toThrow(problem);
  });

  it("is rejected as soon as its first line exceeds 16 MiB", async () => {
    await expect(verify(new Uint8Array(2 ** 24), "x")).rejects.toMatchObject({
      message: "A line has more than 16777216 bytes: this is not an export file",
      details: { reason: "format" },
    });
  });

  it("can be read through one buffer that the caller reuses", async () => {
    function* pieces() {
      const [bytes, buffer] = [encode(FILE), new Uint8Array(50)];
      for (let at = 0; at < bytes.length; at += 50) {
        buffer.set(bytes.subarray(at, at + 50));
        yield buffer.subarray(0, bytes.length - at);
      }
    }
    const keys: string[] = [];
    await readExport(pieces(), WIRE_VERSION, { write: ({ suffix }) => keys.push(suffix) });
    expect(keys).toEqual([ROW.key, PENDING.key]);
  });
});

describe("an import", () => {
  it("leaves a damaged exact export paused and unrepaired, and repairs it at the next try", async () => {
    const { target } = setup();
    const file = fileOf([header(), QUEUE, ROW]);
    await expect(importChunks(target, [file])).rejects.toMatchObject({
      code: "queue_unsound",
      message: expect.stringContaining("which stays paused (row-place 1)"),
      details: { queue: "q", counts: { "row-place": 1 } },
    });
    expect(await target.command(["HMGET", "emq:{q}:meta", "paused", "importing"])).toEqual(["1", "ab"]);
    const { queues } = await importChunks(target, [file]);
    expect(queues).toEqual([{ queue: "q", keys: 2, jobs: 1, repaired: 1, isPaused: false }]);
    expect(await target.command(["ZRANGE", "emq:{q}:pending", "0", "-1"])).toEqual([ID]);
  });

  it("does not bring back the jobs that have run since it was verified", async () => {
    const { target } = setup();
    await target.command(["HSET", "emq:{q}:meta", "importing", "ab done"]);
    await importChunks(target, [FILE]);
    expect(await target.command(["EXISTS", `emq:{q}:${ROW.key}`, "emq:{q}:pending", "emq:{q}:meta"])).toBe(0);
  });

  it("skips other queues and the source's workers, and counts the waits that have ended", async () => {
    const { target, now } = setup();
    const row = { ...ROW, items: ["state", "scheduled", ...ROW.items.slice(2)] };
    const keys = [row, { key: "schedule", type: "zset", items: [ID, `${now}`] }];
    const workers = { key: "workers", type: "hash", items: ["w", "{}"] };
    const first = header({ queues: [{ queue: "other", jobs: 1 }, ...QUEUES], exportedAt: 7, nodes: { 3: 9 } });
    const totals = ["other", "q"].map((queue, at) => ({ queue, keys: 2, jobs: 5 - 4 * at }));
    const file = fileOf([first, QUEUE, ...keys, workers, { queue: "other" }, ...keys], { queues: totals });
    expect(await importChunks(target, [file], { queues: ["q"] })).toMatchObject({
      queues: [{ queue: "q", jobs: 1 }],
      jobs: 1,
      exportedAt: 7,
      overdueWaits: 1,
    });
    expect(await target.command(["EXISTS", "emq:{q}:workers", "emq:{other}:schedule"])).toBe(0);
    expect(await target.command(["HGET", "{emq}:nodes", "3"])).toBe("9");
  });

  it("counts as overdue only the scores of the schedule that are not in the future", () => {
    const record = {
      type: "zset",
      items: ["1", "4", "2", "5", "3", "6"],
      isFirst: true,
      expiresAt: undefined,
    } as const;
    expect(["schedule", "pending"].map((suffix) => countOverdue({ ...record, suffix }, 5))).toEqual([2, 0]);
  });
});

describe("an export", () => {
  it("splits a job after each field that fills a line, and counts it once", async () => {
    const { source, target, store } = setup();
    const large = "x".repeat(256 * 1024 - "progress".length);
    const id = await store.row({ payload: large, progress: large, name: "a" });
    await store.put("pending", 0, id);
    const { chunks, lines, text, report } = await exported(source);
    const slices = lines.filter(({ key }) => key === `job:${id}`);
    expect(slices.map(({ items, isMore }) => [(items as string[]).length, isMore])).toEqual([
      [6, undefined],
      [2, true],
      [2, true],
    ]);
    expect(chunks).toHaveLength(3);
    expect(report).toMatchObject({ queues: [{ queue: "q", keys: 2, jobs: 1 }], jobs: 1, bytes: text.length });
    await importChunks(target, chunks);
    expect(await target.command(["HGETALL", store.key(`job:${id}`)])).toEqual(await store.run("HGETALL", `job:${id}`));
  });

  it("reads a large set and a large sorted set completely, in slices", async () => {
    const { source, store } = setup();
    const names = Array.from({ length: 1001 }, (_, at) => `n${at}`);
    await store.run("SADD", "paused", ...names);
    await store.run("ZADD", "dead", ...names.flatMap((name, at) => [`${at}`, name]));
    const read = async (part: "records" | "places") => {
      const slices = [];
      for await (const slice of new QueueReader(source, store.key("")).read(part)) slices.push(slice);
      return slices;
    };
    expect(new Set((await read("records")).flatMap(({ items }) => items))).toEqual(new Set(names));
    const slices = await read("places");
    expect(slices.map(({ items, isFirst }) => `${items.length} ${isFirst}`)).toEqual(["2000 true", "2 false"]);
    expect(slices.flatMap(({ items }) => items)).toEqual(names.flatMap((name, at) => [name, `${at}`]));
    await store.run("SET", "stranger", "1");
    await expect(read("records")).rejects.toMatchObject({
      code: "queue_unsound",
      details: { key: "emq:{q}:stranger" },
    });
  });

  it("announces the jobs of all states in its header", async () => {
    const { source, store, now } = setup();
    await store.waiting();
    await store.waiting("acme");
    await store.run("RPUSH", "ring", "acme");
    const sets = { active: "active", scheduled: "schedule", dead: "dead", completed: "completed" };
    for (const [state, set] of Object.entries(sets))
      await store.put(set, now, await store.row({ state, finished_at: `${now}` }));
    const parent = await store.row({ state: "awaiting_children" });
    await store.put("awaiting", now, parent);
    await store.run("SET", `job:${parent}:dependencies`, "1");
    expect((await exported(source)).lines[0]).toMatchObject({ queues: [{ queue: "q", jobs: 7 }], exportedAt: now });
  });

  it("keeps expiry times on a server without PEXPIRETIME", async () => {
    const { store, rejecting, now } = setup();
    await store.run("SET", "de:order", ID, "PX", "5000");
    await store.run("HSET", "meta", "paused", "1");
    const { lines } = await exported(rejecting("PEXPIRETIME", new Error("ERR unknown command 'PEXPIRETIME'")));
    const keys = lines.filter((line) => "key" in line).map(({ key, expiresAt }) => [key, expiresAt]);
    expect(Object.fromEntries(keys)).toStrictEqual({ "de:order": now + 5000, meta: undefined });
    await expect(exported(rejecting("PEXPIRETIME", new Error("lost")))).rejects.toThrow("lost");
  });

  it("leaves out the ID marks only if it may not read them", async () => {
    const { source, rejecting } = setup();
    await source.command(["HSET", "{emq}:nodes", "3", "9"]);
    const failing = (code: "permission" | "timeout") => rejecting("HGETALL {emq}:nodes", new EchoMQError(code, "no"));
    expect((await exported(failing("permission"))).lines[0]?.["nodes"]).toEqual({});
    await expect(exported(failing("timeout"))).rejects.toMatchObject({ code: "timeout" });
  });
});

describe("the checksums", () => {
  it("give the standard CRC-32, also in parts", () => {
    expect(crcText(crc32(encode("6789"), crc32(encode("12345"))))).toBe("cbf43926");
    expect(crcText(10)).toBe("0000000a");
  });

  it("tell contents apart, whatever their order", () => {
    const digestOf = (...entries: string[][]) => {
      const digest = new UnorderedDigest();
      for (const entry of entries) digest.add(entry);
      return digest.text;
    };
    expect(digestOf(["a", "b"], ["c"])).toBe(digestOf(["c"], ["a", "b"]));
    const others = [digestOf(), digestOf(["ab", "c"]), digestOf(["a", "bc"]), digestOf(["a", "cb"]), digestOf(["abc"])];
    expect(new Set(others).size).toBe(5);
  });

  it("recognize every key that a scan repeats, among thousands", () => {
    const [seen, keys] = [new SeenKeys(), Array.from({ length: 3000 }, (_, at) => `job:${at}`)];
    expect([keys.filter((key) => !seen.add(key)), keys.filter((key) => seen.add(key))]).toEqual([[], []]);
    expect(seen.size).toBe(3000);
  });
});
