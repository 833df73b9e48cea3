/** Calls to a real server: bytes, transitions, errors and flushed scripts. */

import { describe, expect, it } from "vitest";
import { WIRE_VERSION } from "../../../../src/protocol/wire-version.ts";
import { errorOf } from "../../../support/errors.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, WAYS } from "./setup-engine.ts";

const ALL_BYTES = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code)).join("");
const JOB_ID = (number: number): string => `JOB${String(number).padStart(11, "0")}`;

describe.each(WAYS)("calls with %s", (_name, way) => {
  const server = useServer();
  const setup = async (queue: string) => {
    await server().command("FLUSHALL");
    const engine = openEngine({ connection: { ...way, url: server().url } });
    await engine.ready();
    const enqueue = (number: number, payload = "{}") =>
      engine.act(
        "ENQUEUE",
        [`emq:{${queue}}:job:${JOB_ID(number)}`, `emq:{${queue}}:pending`],
        [JOB_ID(number), payload],
      );
    return { engine, enqueue, queue };
  };

  it("round-trip every byte value, including NUL and invalid UTF-8", async () => {
    const { engine, enqueue } = await setup("bytes");
    expect(await enqueue(1, ALL_BYTES)).toBe(1);
    const claimed = await engine.act("CLAIM", ["emq:{bytes}:pending", "emq:{bytes}:active", "emq:{bytes}:"], ["30000"]);
    expect(claimed).toEqual([JOB_ID(1), ALL_BYTES, 1]);
    await engine.command(["SET", ALL_BYTES, ALL_BYTES]);
    expect(await engine.command(["KEYS", "\u0000*"])).toEqual([ALL_BYTES]);
  });

  it("have the same reply shape on RESP2 and RESP3", async () => {
    const { engine } = await setup("forms");
    await engine.command(["HSET", "h", "a", "1", "b", "\u00ff"]);
    await engine.command(["ZADD", "z", "1.5", "m", "inf", "n"]);
    await engine.command(["SADD", "s", "x"]);
    expect(await engine.command(["HGETALL", "h"])).toEqual(["a", "1", "b", "\u00ff"]);
    expect(await engine.command(["ZSCORE", "z", "m"])).toBe("1.5");
    expect(await engine.command(["ZSCORE", "z", "n"])).toBe("inf");
    expect(await engine.command(["GET", "absent"])).toBeNull();
    expect(await engine.command(["SMEMBERS", "s"])).toEqual(["x"]);
    expect(await engine.command(["SISMEMBER", "s", "x"])).toBe(1);
    expect(await engine.command(["PING"])).toBe("PONG");
    expect(await engine.command(["INFO", "server"])).toMatch(/^# Server\r\n/);
    expect(await engine.command(["EVAL", "return {1,{2,'x'},false}", "0"])).toEqual([1, [2, "x"], null]);
  });

  it("send a read-only command in its read-only form", async () => {
    const { engine, enqueue, queue } = await setup("reads");
    await enqueue(1);
    await server().command("CONFIG", "RESETSTAT");
    await engine.act("COUNTS", [`emq:{${queue}}:`, `emq:{${queue}}:pending`], []);
    expect(await server().command("INFO", "commandstats")).toContain("cmdstat_evalsha_ro:");
  });

  it("throw a server error with its code and text", async () => {
    const { engine, enqueue } = await setup("refusals");
    expect(await errorOf(enqueue(1).then(() => engine.act("CLAIM", ["a", "b", "c"], ["1"])))).toMatchObject({
      code: "refused",
      message: "ERR EMQ.CLAIM keys do not match the wire-4 layout",
    });
    const act = engine.act("ENQUEUE", ["emq:{q}:job:CAR00000000001", "emq:{q}:pending"], ["CAR00000000001", "{}"]);
    expect(await errorOf(act)).toMatchObject({ code: "kind", message: "EMQKIND job id must be JOB-namespaced" });
    expect(await errorOf(engine.command(["LPUSH"]))).toMatchObject({ code: "refused" });
  });

  it("reject commands that would change the shared socket's state", async () => {
    const { engine } = await setup("shared");
    for (const parts of [["SUBSCRIBE", "c"], ["select", "1"], ["BLPOP", "l", "0"], ["MULTI"]]) {
      expect(await errorOf(engine.command(parts))).toMatchObject({ code: "unsupported" });
    }
    expect(await engine.command(["PING"])).toBe("PONG");
  });

  it("resend each of two hundred calls in flight once after SCRIPT FLUSH", async () => {
    const { engine, enqueue } = await setup("storm");
    await enqueue(1);
    await server().command("CONFIG", "RESETSTAT");
    const acts: Promise<unknown>[] = [];
    const order: number[] = [];
    for (let number = 2; number < 202; number++) {
      if (number === 100) acts.push(engine.command(["SCRIPT", "FLUSH"]));
      acts.push(enqueue(number).then((reply) => order.push(number) && reply));
    }
    const replies = await Promise.all(acts);
    expect(replies.filter((reply) => reply === 1)).toHaveLength(200);
    // Every call ran once, those after the flush in order, and the script was loaded only once.
    expect(await engine.command(["ZCARD", "emq:{storm}:pending"])).toBe(201);
    expect(order).toEqual(Array.from({ length: 200 }, (_, at) => at + 2));
    const statistics = String(await server().command("INFO", "commandstats"));
    expect(statistics).toMatch(/cmdstat_script\|load:calls=1,/);
    expect(statistics).toMatch(
      /cmdstat_evalsha:calls=302,usec=\d+,usec_per_call=[\d.]+,rejected_calls=0,failed_calls=102/,
    );
  });

  it("do not revive a flushed digest, which could let another client's later call run first", async () => {
    const [mine, other] = [await setup("revived"), await setup("revived")];
    await mine.enqueue(1);
    await other.enqueue(2);
    await server().command("SCRIPT", "FLUSH");
    await other.enqueue(3);
    const statistics = async () => String(await server().command("INFO", "commandstats"));
    const failures = async () => Number(/cmdstat_evalsha:.*failed_calls=(\d+)/.exec(await statistics())?.[1]);
    const before = await failures();
    expect(await Promise.all([mine.enqueue(4), mine.enqueue(5)])).toEqual([1, 1]);
    expect(await failures()).toBe(before + 2);
    expect(await server().command("INFO", "memory")).toMatch(/^number_of_cached_scripts:1\r$/m);
  });

  it("keep the order of other commands while a script is being loaded", async () => {
    const { engine, enqueue } = await setup("order");
    await engine.command(["SCRIPT", "FLUSH"]);
    const replies = await Promise.all([
      engine.command(["RPUSH", "list", "1"]),
      enqueue(1),
      engine.command(["ZCARD", "emq:{order}:pending"]),
      engine.command(["RPUSH", "list", "2"]),
      engine.act("CLAIM", ["emq:{none}:pending", "emq:{none}:active", "emq:{none}:"], ["1000"]),
      engine.command(["RPUSH", "list", "3"]),
    ]);
    expect(replies).toEqual([1, 1, 1, 2, [], 3]);
    expect(await engine.command(["LRANGE", "list", "0", "-1"])).toEqual(["1", "2", "3"]);
  });

  it("fail promptly if SCRIPT LOAD is denied", async () => {
    await setup("norights");
    await server().command("ACL", "SETUSER", "nl", "on", ">pw", "~*", "&*", "+@all", "-script|load");
    const engine = openEngine({ connection: { ...way, url: server().url, username: "nl", password: "pw" } });
    await server().command("SCRIPT", "FLUSH");
    const act = engine.act("CLAIM", ["emq:{q}:pending", "emq:{q}:active", "emq:{q}:"], ["1000"]);
    expect(await errorOf(act)).toMatchObject({ code: "permission" });
  });

  it("wait for a busy server until their timeout", { tags: "slow" }, async () => {
    const { engine } = await setup("busy");
    await server().command("CONFIG", "SET", "min-replicas-to-write", "1");
    const enqueued = engine.command(["SET", "k", "v"]);
    await server().command("CONFIG", "SET", "min-replicas-to-write", "0");
    expect(await enqueued).toBe("OK");

    await server().command("CONFIG", "SET", "min-replicas-to-write", "1");
    const hasty = openEngine({ connection: { ...way, url: server().url }, commandTimeoutMs: 400 });
    await hasty.ready();
    const error = await errorOf(hasty.command(["SET", "k", "w"]));
    await server().command("CONFIG", "SET", "min-replicas-to-write", "0");
    // Which of the two depends on whether it was waiting for a retry or in flight.
    expect(error).toMatchObject({ code: expect.stringMatching(/^(server_busy|timeout)$/), retryable: true });
    expect(await engine.command(["GET", "k"])).toBe("v");
  });

  it("time out without affecting later calls", async () => {
    await setup("late");
    const engine = openEngine({ connection: { ...way, url: server().url }, commandTimeoutMs: 50 });
    await engine.ready();
    server().freeze();
    const error = await errorOf(engine.command(["SET", "late", "1"]));
    server().thaw();
    expect(error).toMatchObject({ code: "timeout", retryable: true });
    // A busy machine may let a first call run out of its short time as well.
    await until(async () => (await engine.command(["PING"]).catch(() => "")) === "PONG");
  });

  it("are rejected above the pending limit, and accepted again below it", async () => {
    await setup("full");
    const engine = openEngine({ connection: { ...way, url: server().url }, maxPending: 3 });
    await engine.ready();
    const calls = [1, 2, 3].map(() => engine.command(["PING"]));
    expect(await errorOf(engine.command(["PING"]))).toMatchObject({ code: "overloaded", retryable: true });
    await Promise.all(calls);
    expect(await engine.command(["PING"])).toBe("PONG");
  });

  it("use the database that the connection names", async () => {
    await setup("db");
    const engine = openEngine({ connection: { ...way, url: `${server().url}?db=3` } });
    await engine.command(["SET", "here", "1"]);
    expect(await server().command("GET", "here")).toBeNull();
    expect(await engine.command(["GET", "{emq}:version"])).toBe(WIRE_VERSION);
  });
});
