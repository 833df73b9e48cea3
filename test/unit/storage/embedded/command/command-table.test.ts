/** Replies that random commands rarely reach, because they need a long set-up, large values or the passing of time. */

import { describe, expect, it, onTestFinished } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../../src/storage/embedded/embedded-engine.ts";

const NOW = 1_750_000_000_000;
const U64_MAX = "18446744073709551615";

/** A command and its reply, a command whose reply does not matter, or a number of ms that pass. */
type Step = readonly [string, unknown] | string | number;

const fails = (text: string) => ({ error: expect.stringContaining(text) });
const entry = (id: string) => [id, ["f", "v"]];
const numbered = (count: number, format: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => format(at + 1)).join(" ");

async function play(steps: readonly Step[]): Promise<void> {
  const ports = createTestPorts({ now: NOW });
  const engine = new EmbeddedEngine({ ports });
  onTestFinished(() => engine.close());
  for (const step of steps) {
    if (typeof step === "number") ports.clock.shift(step);
    else if (typeof step === "string") await engine.command(step.split(" "));
    else {
      const reply = await engine.command(step[0].split(" ")).catch(({ message }: Error) => ({ error: message }));
      expect([step[0], reply]).toEqual(step);
    }
  }
}

const STREAM = ["XADD s 1-0 f v", "XADD s 2-0 f v", "XADD s 3-0 f v"];

describe("a consumer group whose consumer c has read two of three entries", () => {
  const READ = [...STREAM, "XGROUP CREATE s g 0", "XREADGROUP GROUP g c COUNT 2 STREAMS s >"];
  const pending = (...rows: unknown[]): Step => ["XPENDING s g - + 10", rows];
  const position = (lastId: string, readCount: number | null, lag: number | null): Step => {
    const counts = ["consumers", expect.any(Number), "pending", expect.any(Number)];
    return [
      "XINFO GROUPS s",
      [["name", "g", ...counts, "last-delivered-id", lastId, "entries-read", readCount, "lag", lag]],
    ];
  };
  const SECOND = ["2-0", "c", 0, 1];

  it.each(
    Object.entries<Step[]>({
      "gives an entry to XCLAIM once it has been idle long enough": [
        99,
        ["XCLAIM s g d 100 1-0", []],
        1,
        ["XCLAIM s g d 100 1-0 3-0", [entry("1-0")]],
        pending(["1-0", "d", 0, 2], ["2-0", "c", 100, 1]),
        [
          "XPENDING s g",
          [
            2,
            "1-0",
            "2-0",
            [
              ["c", "1"],
              ["d", "1"],
            ],
          ],
        ],
      ],
      "gives it to XAUTOCLAIM at the same time, with a cursor to the next": [
        99,
        ["XAUTOCLAIM s g d 100 0", ["0-0", [], []]],
        1,
        ["XAUTOCLAIM s g d 100 0 COUNT 1", ["2-0", [entry("1-0")], []]],
        ["XAUTOCLAIM s g d 0 2-0 JUSTID", ["0-0", ["2-0"], []]],
        pending(["1-0", "d", 0, 2], ["2-0", "d", 0, 1]),
      ],
      "lists pending entries by their idle time, range and consumer": [
        50,
        "XREADGROUP GROUP g d STREAMS s >",
        50,
        ["XPENDING s g IDLE 101 - + 10", []],
        ["XPENDING s g IDLE 100 2 + 10", [["2-0", "c", 100, 1]]],
        ["XPENDING s g IDLE 50 - + 10 d", [["3-0", "d", 50, 1]]],
        ["XPENDING s g - 1-0 10", [["1-0", "c", 100, 1]]],
        ["XPENDING s g - + 1", [["1-0", "c", 100, 1]]],
        ["XPENDING s g IDLE 1 - +", fails("syntax error")],
      ],
      "drops deleted entries when XAUTOCLAIM meets them, and counts them": [
        "XDEL s 1-0",
        ["XAUTOCLAIM s g d 0 0 COUNT 1", ["2-0", [], ["1-0"]]],
        pending(SECOND),
      ],
      "drops a deleted entry that XCLAIM names": ["XDEL s 1-0", ["XCLAIM s g d 0 1-0", []], pending(SECOND)],
      "makes an unread entry pending if the claim is forced": [
        "XACK s g 1-0",
        ["XCLAIM s g d 0 3-0 9-0 FORCE", [entry("3-0")]],
        ["XCLAIM s g d 0 1-0 FORCE JUSTID", ["1-0"]],
        pending(["1-0", "d", 0, 1], SECOND, ["3-0", "d", 0, 2]),
      ],
      "takes a claim's time and count, unless they are impossible": [
        "XCLAIM s g d 0 1-0 IDLE 70 RETRYCOUNT 0",
        `XCLAIM s g d 0 2-0 TIME ${NOW - 5} RETRYCOUNT -1`,
        pending(["1-0", "d", 70, 0], ["2-0", "d", 5, 2]),
        `XCLAIM s g d 0 1-0 TIME ${NOW + 5}`,
        "XCLAIM s g d 0 2-0 TIME -1",
        10,
        pending(["1-0", "d", 10, 1], ["2-0", "d", 10, 3]),
        ...["IDLE", "TIME", "RETRYCOUNT", "LASTID"].map(
          (word): Step => [`XCLAIM s g d 0 1-0 ${word}`, fails(`Unrecognized XCLAIM option '${word}'`)],
        ),
      ],
      "moves only forward with a claim's LASTID": [
        "XCLAIM s g d 0 1-0 LASTID 1-0",
        position("2-0", 2, 1),
        "XCLAIM s g d 0 1-0 LASTID 3-0",
        position("3-0", 2, 1),
        ["XREADGROUP GROUP g c STREAMS s >", null],
      ],
      "delivers a consumer's history again, without the fields of deleted entries": [
        "XDEL s 2-0",
        30,
        ["XREADGROUP GROUP g c STREAMS s 0", [["s", [entry("1-0"), ["2-0", null]]]]],
        pending(["1-0", "c", 0, 2], ["2-0", "c", 30, 1]),
        ["XREADGROUP GROUP g c COUNT 1 STREAMS s 0", [["s", [entry("1-0")]]]],
        ["XREADGROUP GROUP g c STREAMS s 2", [["s", []]]],
        ["XREADGROUP GROUP g c STREAMS s +", fails("The + ID is meaningless")],
      ],
      "delivers entries anew after it is moved back, and none after it is moved to the end": [
        "XCLAIM s g c 0 1-0",
        "XGROUP SETID s g -",
        position("0-0", null, 3),
        ["XREADGROUP GROUP g d COUNT 1 STREAMS s >", [["s", [entry("1-0")]]]],
        pending(["1-0", "d", 0, 1], SECOND),
        position("1-0", 1, 2),
        "XGROUP SETID s g +",
        ["XREADGROUP GROUP g d STREAMS s >", null],
        position(`${U64_MAX}-${U64_MAX}`, null, null),
      ],
      "does not know its lag while a deleted entry may be ahead of it": [
        "XADD s 4-0 f v",
        "XDEL s 3-0",
        position("2-0", 2, null),
        ["XREADGROUP GROUP g c NOACK STREAMS s >", [["s", [entry("4-0")]]]],
        pending(["1-0", "c", 0, 1], SECOND),
      ],
      "works out its lag from the first entry after a trim": [
        "XTRIM s MAXLEN 2",
        "XGROUP SETID s g 1-0",
        position("1-0", null, 2),
        "XGROUP SETID s g 2-0",
        position("2-0", null, 1),
        "XGROUP SETID s g 2-5",
        position("2-5", null, null),
        "XTRIM s MAXLEN 0",
        position("2-5", null, 0),
      ],
      "reports when each consumer last asked and last received": [
        10,
        "XREADGROUP GROUP g b NOACK STREAMS s >",
        "XCLAIM s g d 0 1-0",
        20,
        "XREADGROUP GROUP g c STREAMS s >",
        5,
        [
          "XINFO CONSUMERS s g",
          [
            ["name", "b", "pending", 0, "idle", 25, "inactive", -1],
            ["name", "c", "pending", 1, "idle", 5, "inactive", 35],
            ["name", "d", "pending", 1, "idle", 25, "inactive", 25],
          ],
        ],
      ],
      "loses a consumer's pending entries with the consumer": [["XGROUP DELCONSUMER s g c", 2], pending()],
      "is copied with its stream, and then goes its own way": [
        10,
        ["COPY s t", 1],
        "XACK s g 1-0 2-0",
        [
          "XPENDING t g - + 10",
          [
            ["1-0", "c", 10, 1],
            ["2-0", "c", 10, 1],
          ],
        ],
        ["XINFO CONSUMERS t g", [["name", "c", "pending", 2, "idle", 10, "inactive", 10]]],
        ["XREADGROUP GROUP g c STREAMS t >", [["t", [entry("3-0")]]]],
        ["XADD t 3-0 f v", fails("equal or smaller")],
        position("2-0", 2, 1),
      ],
      "rejects too many or incomplete options": [
        ["XGROUP CREATE s h 0 MKSTREAM ENTRIESREAD 0", "OK"],
        ["XGROUP CREATE s i 0 MKSTREAM MKSTREAM ENTRIESREAD 0", fails("wrong number of arguments")],
        ["XGROUP SETID s g 0 ENTRIESREAD -1", "OK"],
        ["XGROUP SETID s g 0 ENTRIESREAD 1 ENTRIESREAD 1", fails("wrong number of arguments")],
        ["XREADGROUP GROUP g c COUNT 1 NOACK", fails("syntax error")],
        ["XREADGROUP GROUP g c BLOCK 9223372036854775807 STREAMS s >", fails("timeout is out of range")],
      ],
    }),
  )("%s", (_, steps) => play([...READ, ...steps]));
});

describe("a stream", () => {
  it.each(
    Object.entries<Step[]>({
      "numbers entries within a given millisecond": [
        ["XADD s 3-* f v", "3-1"],
        ["XADD s 4-* f v", "4-0"],
        ["XADD s 3-* f v", fails("equal or smaller")],
        `XADD s 5-${U64_MAX} f v`,
        ["XADD s 5-* f v", fails("equal or smaller")],
      ],
      "has nothing beyond the highest ID": [
        `XADD s ${U64_MAX}-${U64_MAX} f v`,
        ["XADD s * f v", fails("exhausted the last possible ID")],
        [`XRANGE s (${U64_MAX}-${U64_MAX} +`, fails("invalid start ID")],
      ],
      "takes a new last ID only if it fits its entries": [
        ["XSETID s 2-9", fails("smaller than the target stream top item")],
        ["XSETID s 3-0 ENTRIESADDED 2", fails("smaller than the target stream length")],
        ["XSETID s 3-0 ENTRIESADDED 3 MAXDELETEDID 3-0", "OK"],
        "XSETID s 9-0 MAXDELETEDID 8-0",
        "XSETID s 9-0",
        ["XSETID s 7-0", fails("smaller than current max_deleted_entry_id")],
        ["XSETID s 8-0", "OK"],
        ["XADD s 8-* f v", "8-1"],
        ["XSETID s 9-0 ENTRIESADDED", fails("syntax error")],
      ],
      "is not trimmed without a strategy": [["XTRIM s LIMIT 0", fails("must be called with a trimming strategy")]],
    }),
  )("%s", (_, steps) => play([...STREAM, ...steps]));
});

describe("COPY", () => {
  it.each([
    ["SET a v", "APPEND a w", "GET b", "v"],
    ["RPUSH a x y", "LPOP a", "LRANGE b 0 -1", ["x", "y"]],
    ["SADD a y x", "SREM a x", "SMEMBERS b", ["y", "x"]],
    ["HSET a f 1 g 2", "HDEL a f", "HGETALL b", ["f", "1", "g", "2"]],
    ["ZADD a 2 x 1 y", "ZREM a x", "ZRANGE b 0 -1 WITHSCORES", ["y", "1", "x", "2"]],
  ])("after %s gives an independent value with the same expiry", (make, change, read, reply) =>
    play([make, "PEXPIRE a 500", ["COPY a b", 1], change, [read, reply], ["PTTL b", 500]]),
  );

  it("replaces a key only on request, together with its expiry", () =>
    play([
      "SET a new",
      "SET b old PX 500",
      ["COPY a b", 0],
      ["GET b", "old"],
      ["COPY a b DB 0 REPLACE", 1],
      ["GET b", "new"],
      ["PTTL b", -1],
      ["COPY a a", fails("source and destination objects are the same")],
      ["COPY a c DB", fails("syntax error")],
    ]));

  it("keeps the expiry of a field", () =>
    play(["HSET a f 1 g 2", "HPEXPIRE a 500 FIELDS 1 f", "COPY a b", ["HPTTL b FIELDS 2 f g", [500, -1]]]));

  it.each([
    [2 ** 31 - 1, "DB index is out of range"],
    [2 ** 31, "must between -2147483648 and 2147483647"],
    [-(2 ** 31), "DB index is out of range"],
    [-(2 ** 31) - 1, "must between -2147483648 and 2147483647"],
  ])("rejects the database %i", (db, text) => play([[`COPY a b DB ${db}`, fails(text)]]));
});

it.each(
  Object.entries<Step[]>({
    "RENAME takes the expiry along, and changes nothing for the same name": [
      "SET a v PX 500",
      ["RENAME a a", "OK"],
      ["RENAMENX a a", 0],
      ["RENAMENX a b", 1],
      ["PTTL b", 500],
    ],
    "an expiry with GT or LT must differ from the old one": [
      "SET a v",
      ["PEXPIRE a 500 GT", 0],
      ["PEXPIRE a 500 LT", 1],
      ["PEXPIRE a 500 LT", 0],
      ["PEXPIRE a 500 GT", 0],
      ["PEXPIRE a 499 LT", 1],
      ["TTL a", 0],
      ["PEXPIRE a 500 GT", 1],
      ["TTL a", 1],
      ["EXPIRE a 9223372036854775807", fails("invalid expire time in 'expire' command")],
    ],
    "GETEX removes an expiry, or the key if the new one is over": [
      "SET a v PX 500",
      ["GETEX a PERSIST", "v"],
      ["PTTL a", -1],
      ["GETEX a PXAT 1", "v"],
      ["EXISTS a", 0],
    ],
    "LINSERT inserts on either side of the first match": [
      "RPUSH a x y x",
      ["LINSERT a AFTER x 1", 4],
      ["LINSERT a BEFORE x 2", 5],
      ["LRANGE a 0 -1", ["2", "x", "1", "y", "x"]],
      ["LREM a -9223372036854775808 x", fails("value is out of range")],
    ],
    "SMOVE moves a member, and removes the emptied set": [
      "SADD a x y",
      "SET text v",
      ["SMOVE a text x", fails("WRONGTYPE")],
      ["SMOVE a a x", 1],
      ["SMOVE a b z", 0],
      ["SMOVE a b x", 1],
      ["SMEMBERS a", ["y"]],
      ["SMOVE a b y", 1],
      ["EXISTS a", 0],
      ["SMEMBERS b", ["x", "y"]],
    ],
    "a scan rejects the option of another type": [
      "SADD a x",
      ["SSCAN a 0 NOVALUES", fails("NOVALUES option can only be used in HSCAN")],
      ["SSCAN a 0 NOSCORES", fails("NOSCORES option can only be used in ZSCAN")],
    ],
  }),
)("%s", (_, steps) => play(steps));

it.each([
  ["-0x1.8p1", "-3"],
  ["0x.8", "0.5"],
  ["0.1", "0.10000000000000001"],
  ["0.0001", "0.0001"],
  ["0.00001", "1.0000000000000001e-05"],
  ["1e16", "10000000000000000"],
  ["1e17", "1e+17"],
  ["-inf", "-inf"],
])("ZSCAN shows the score %s of a set with a long member as %s", (score, shown) => {
  const member = "m".repeat(65);
  return play([`ZADD a ${score} ${member}`, ["ZSCAN a 0", ["0", [member, shown]]]]);
});

it.each<[string, number, (size: number) => string, string, string]>([
  ["a string of", 44, (size) => `SET a ${"x".repeat(size)}`, "embstr", "raw"],
  ["a hash value of", 64, (size) => `HSET a f ${"x".repeat(size)}`, "listpack", "hashtable"],
  ["a set member of", 64, (size) => `SADD a ${"x".repeat(size)}`, "listpack", "hashtable"],
  ["a sorted set member of", 64, (size) => `ZADD a 1 ${"x".repeat(size)}`, "listpack", "skiplist"],
  ["set members numbering", 128, (size) => `SADD a ${numbered(size, (at) => `m${at}`)}`, "listpack", "hashtable"],
  ["integers numbering", 512, (size) => `SADD a ${numbered(size, String)}`, "intset", "hashtable"],
  ["scores numbering", 128, (size) => `ZADD a ${numbered(size, (at) => `1 m${at}`)}`, "listpack", "skiplist"],
  [
    "list items of 1000 bytes numbering",
    8,
    (size) => `RPUSH a ${numbered(size, () => "x".repeat(1000))}`,
    "listpack",
    "quicklist",
  ],
])("the encoding is compact up to %s %i, also in a copy", (_, most, make, compact, large) =>
  play(
    [compact, large].flatMap((encoding, extra): Step[] => [
      "DEL a b",
      make(most + extra),
      "COPY a b",
      ["OBJECT ENCODING a", encoding],
      ["OBJECT ENCODING b", encoding],
    ]),
  ),
);

it("an integer is encoded as one until it is patched", () =>
  play(["SET a 12", ["OBJECT ENCODING a", "int"], "SETRANGE a 0 3", "COPY a b", ["OBJECT ENCODING b", "raw"]]));
