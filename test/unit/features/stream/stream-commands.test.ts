/** The low-level stream commands: validation before sending, and reading records. */

import { describe, expect, it } from "vitest";
import { READ_COUNT_MAX, Streams } from "../../../../src/features/stream/stream-commands.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { bytesOf } from "../../../../src/protocol/bytes.ts";
import { createIdGenerator } from "../../../../src/protocol/id-generator.ts";
import { entryIdOf } from "../../../../src/protocol/record-id.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

const NOW = 1_750_000_000_000;

function setup() {
  const ports = createTestPorts({ now: NOW });
  const engine = new EmbeddedEngine({ ports });
  const streams = new Streams(engine);
  const generateId = createIdGenerator({ node: 1, clock: () => ports.clock.now() });
  const append = (fields: Record<string, string>) => streams.append("q", "s", { id: generateId("EVT"), fields });
  const isEmpty = async () => (await engine.command(["KEYS", "emq:{q}:*"])) as readonly unknown[];
  return { engine, streams, generateId, append, isEmpty };
}

describe("appending", () => {
  it("writes the ID first and then the fields in order, in UTF-8", async () => {
    const { engine, streams, generateId } = setup();
    const id = generateId("EVT");
    expect(await streams.append("q", "s", { id, fields: { b: "2", ä: "ü😀", a: "" } })).toBe("appended");
    const entry = [entryIdOf(id), ["id", id, "b", "2", bytesOf("ä"), bytesOf("ü😀"), "a", ""]];
    expect(await engine.command(["XRANGE", "emq:{q}:stream:s", "-", "+"])).toEqual([entry]);
    const [record] = await streams.read("q", "s");
    expect(record).toEqual({ id, entryId: entryIdOf(id), at: NOW, fields: { b: "2", ä: "ü😀", a: "" } });
  });

  it("keeps a field named like an Object.prototype member", async () => {
    const { streams, append } = setup();
    await append(JSON.parse('{"__proto__":"x","constructor":"y"}') as Record<string, string>);
    const [record] = await streams.read("q", "s");
    expect(Object.entries(record?.fields ?? {})).toEqual([
      ["__proto__", "x"],
      ["constructor", "y"],
    ]);
  });

  it.each<[unknown, string]>([
    ["text", "fields"],
    [["a", "b"], "an array"],
    [null, "null"],
    [{ a: 1 }, "a number"],
    [{ a: undefined }, "an absent value"],
    [{ id: "x" }, "a field id"],
    [{ "": "x" }, "a field without a name"],
    [{ a: "\ud800" }, "a lone surrogate"],
    [Object.fromEntries(Array.from({ length: 1001 }, (_, at) => [`f${at}`, ""])), "too many fields"],
    [{ a: "x".repeat(2 ** 24 + 1) }, "too many bytes"],
  ])("rejects a record of %j before anything is written", async (fields) => {
    const { append, isEmpty } = setup();
    await expect(append(fields as never)).rejects.toMatchObject({ code: "invalid_record" });
    expect(await isEmpty()).toEqual([]);
  });

  it.each(["", "a:archived", ":archived", "a{b", "a}b", "a\u0000b", "x".repeat(257), 7])(
    "rejects the stream name %j before anything is written",
    async (name) => {
      const { streams, generateId, isEmpty } = setup();
      const append = streams.append("q", name as string, { id: generateId("EVT"), fields: {} });
      await expect(append).rejects.toMatchObject({ code: "invalid_stream" });
      expect(await isEmpty()).toEqual([]);
    },
  );

  it.each([
    ["JOB", "kind"],
    ["text", "invalid_id"],
  ])("rejects a whole batch if one ID is %s", async (namespace, code) => {
    const { streams, generateId, isEmpty } = setup();
    const bad = namespace === "text" ? "text" : generateId(namespace);
    const drafts = [generateId("EVT"), bad].map((id) => ({ id, fields: {} }));
    await expect(streams.appendMany("q", "s", drafts)).rejects.toMatchObject({ code });
    expect(await isEmpty()).toEqual([]);
  });
});

describe("reading", () => {
  it("keeps the first of two fields with one name, so that nothing replaces the record's ID", async () => {
    const { engine, streams, generateId } = setup();
    const id = generateId("EVT");
    await engine.command(["XADD", "emq:{q}:stream:s", entryIdOf(id), "id", id, "a", "1", "a", "2", "id", "forged"]);
    expect(await streams.read("q", "s")).toMatchObject([{ id, fields: { a: "1" } }]);
  });

  it("derives a missing record ID from the entry ID where possible", async () => {
    const { engine, streams } = setup();
    await engine.command(["XADD", "emq:{q}:stream:s", "5-1", "a", "1"]);
    await engine.command(["XADD", "emq:{q}:stream:s", "1704117200000-1620567", "a", "2"]);
    const records = await streams.read("q", "s");
    expect(records.map(({ id, entryId }) => [id, entryId])).toEqual([
      [undefined, "5-1"],
      ["EVT000xY9Wvvcd", "1704117200000-1620567"],
    ]);
  });

  it("returns an empty list for a missing stream, a count of 0 and a trimmed range", async () => {
    const { streams, append } = setup();
    expect(await streams.read("q", "s")).toEqual([]);
    expect(await streams.newest("q", "s")).toBeUndefined();
    await append({});
    expect(await streams.read("q", "s", { count: 0 })).toEqual([]);
    await streams.trim("q", "s", { maxLength: 0 });
    expect(await streams.read("q", "s")).toEqual([]);
    expect(await streams.length("q", "s")).toBe(0);
  });

  it.each<[unknown, string]>([
    [{ maxLength: 1, from: 0 }, "invalid_option"],
    [{ maxlen: 1 }, "unknown_option"],
    [null, "invalid_option"],
    [undefined, "invalid_option"],
    [{}, "invalid_window"],
    [{ maxLength: -1 }, "invalid_option"],
  ])("rejects trimming to %j, and removes nothing", async (window, code) => {
    const { streams, append } = setup();
    for (const n of ["1", "2"]) await append({ n });
    await expect(streams.trim("q", "s", window as never)).rejects.toMatchObject({ code });
    expect(await streams.length("q", "s")).toBe(2);
  });

  it("returns the oldest records when limited", async () => {
    const { streams, append } = setup();
    for (const n of ["1", "2", "3", "4", "5"]) await append({ n });
    expect((await streams.read("q", "s", { count: 2 })).map(({ fields }) => fields["n"])).toEqual(["1", "2"]);
    const window = await streams.readWindow("q", "s", { from: NOW, to: NOW, count: 3 });
    expect(window.map(({ fields }) => fields["n"])).toEqual(["1", "2", "3"]);
    expect((await streams.newest("q", "s"))?.fields["n"]).toBe("5");
  });

  it.each([-1, 1.5, READ_COUNT_MAX + 1, Number.NaN])("rejects the count %s", async (count) => {
    const { streams } = setup();
    await expect(streams.read("q", "s", { count })).rejects.toMatchObject({ code: "invalid_option" });
  });

  it.each([
    [NOW, NOW - 1],
    [NOW, Temporal.Instant.fromEpochMilliseconds(NOW - 1)],
    [NOW, new Date(NOW - 1).toISOString() as never],
    [new Date(Number.NaN), NOW],
    ["2025-01-01" as never, NOW],
    [NOW, Number.POSITIVE_INFINITY],
    [-1, NOW],
  ])("rejects the window from %s to %s", async (from, to) => {
    const { streams } = setup();
    await expect(streams.readWindow("q", "s", { from, to })).rejects.toMatchObject({ code: "invalid_window" });
  });

  it("accepts a window of a single timestamp", async () => {
    const { streams, append } = setup();
    await append({ n: "1" });
    expect(await streams.readWindow("q", "s", { from: NOW, to: new Date(NOW) })).toHaveLength(1);
  });
});

describe("removing", () => {
  it("deletes the stream and its archive position", async () => {
    const { streams, append, generateId, isEmpty } = setup();
    await append({});
    await streams.putArchived("q", "s", generateId("EVT"));
    expect(await streams.remove("q", "s")).toBe(true);
    expect(await streams.remove("q", "s")).toBe(false);
    expect(await isEmpty()).toEqual([]);
  });

  it("rejects an archive position that is not a record ID", async () => {
    const { streams, generateId, isEmpty } = setup();
    await expect(streams.putArchived("q", "s", generateId("JOB"))).rejects.toMatchObject({ code: "kind" });
    expect(await isEmpty()).toEqual([]);
  });

  it.each([-1, 0.5])("rejects to trim to a length of %s", async (maxLength) => {
    const { streams } = setup();
    await expect(streams.trim("q", "s", { maxLength })).rejects.toMatchObject({ code: "invalid_option" });
  });
});
