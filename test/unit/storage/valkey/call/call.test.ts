import { describe, expect, it } from "vitest";
import { Call, type CallContent, commandHead, scriptHead } from "../../../../../src/storage/valkey/call/call.ts";

function setup(content: CallContent) {
  const told: unknown[] = [];
  const call = new Call(
    {
      onReply: (_call, reply) => told.push(["reply", reply]),
      onErrorReply: (_call, text) => told.push(["refusal", text]),
      onLost: (_call, cause) => told.push(["lost", cause]),
    },
    content,
  );
  return { call, told };
}

const text = (bytes: string | Uint8Array): string =>
  typeof bytes === "string" ? bytes : Buffer.from(bytes).toString("latin1");

describe("a call", () => {
  it("is encoded as RESP, byte for byte", () => {
    const { call } = setup({ head: commandHead("SET"), args: ["k", "\u00ff\u0000\r\n", ""] });
    expect(text(call.toWritable())).toBe("*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$4\r\n\u00ff\u0000\r\n\r\n$0\r\n\r\n");
  });

  it("puts the number of keys before the keys of a script", () => {
    const { call } = setup({ head: scriptHead("abc", false), keys: ["k1", "k2"], args: ["a"] });
    expect(text(call.toWritable())).toBe(
      "*6\r\n$7\r\nEVALSHA\r\n$3\r\nabc\r\n$1\r\n2\r\n$2\r\nk1\r\n$2\r\nk2\r\n$1\r\na\r\n",
    );
    expect(text(setup({ head: scriptHead("abc", true), args: [] }).call.toWritable())).toBe(
      "*3\r\n$10\r\nEVALSHA_RO\r\n$3\r\nabc\r\n$1\r\n0\r\n",
    );
  });

  it("writes long parts with their length", () => {
    const { call } = setup({ head: commandHead("PING"), args: ["x".repeat(5000)] });
    expect(text(call.toWritable())).toBe(`*2\r\n$4\r\nPING\r\n$5000\r\n${"x".repeat(5000)}\r\n`);
  });

  it("is encoded correctly at every length where a number's or string's form changes", () => {
    const lengths = [0, 1, 9, 10, 23, 24, 25, 26, 99, 100, 101, 999, 1000, 1001, 9999, 10_000, 99_999, 100_000];
    const parts = lengths.map((length) => "\u00fe".repeat(length));
    const args = [...parts, ...Array.from({ length: 1000 }, (_, at) => String(at))];
    const { call } = setup({ head: commandHead("ECHO"), args });
    const wanted = ["ECHO", ...args].map((part) => `$${part.length}\r\n${part}\r\n`).join("");
    expect(text(call.toWritable()) === `*${args.length + 1}\r\n${wanted}`).toBe(true);
  });

  it.each([
    { count: 32, length: 1 },
    { count: 33, length: 1 },
    { count: 2, length: 8192 },
    { count: 2, length: 8193 },
  ])("encodes $count arguments of $length bytes alike on both sides of the limits of a small call", (size) => {
    const keys = Array.from({ length: 12 }, (_, at) => `k\u00e9${at}`);
    const args = Array.from({ length: size.count }, () => "\u00fe".repeat(size.length));
    const parts = ["EVALSHA", "abc", "12", ...keys, ...args];
    const { call } = setup({ head: scriptHead("abc", false), keys, args });
    expect(text(call.toWritable())).toBe(
      `*${parts.length}\r\n${parts.map((part) => `$${part.length}\r\n${part}\r\n`).join("")}`,
    );
  });

  it("is written once, and as a harmless PING on a resend, which keeps replies in order", () => {
    const { call, told } = setup({ head: commandHead("INCR"), args: ["n"] });
    expect(text(call.toWritable())).toContain("INCR");
    expect(text(call.toWritable())).toBe("*1\r\n$4\r\nPING\r\n");
    call.resolve(5);
    call.resolve("PONG");
    expect(told).toEqual([["reply", 5]]);
  });

  it("is never written or settled once it was abandoned", () => {
    const { call, told } = setup({ head: commandHead("INCR"), args: ["n"] });
    call.abandon();
    expect(text(call.toWritable())).toBe("*1\r\n$4\r\nPING\r\n");
    expect(call.isWritten).toBe(false);
    call.resolve(5);
    call.reject(new Error("late"));
    expect(told).toEqual([]);
  });

  it("distinguishes a server error from a library failure", () => {
    const rejected = setup({ head: commandHead("GET"), args: [] });
    rejected.call.reject(Object.assign(new Error("ERR no"), { name: "ReplyError" }));
    expect(rejected.told).toEqual([["refusal", "ERR no"]]);
    const lost = setup({ head: commandHead("GET"), args: [] });
    const cause = new Error("Connection is closed.");
    lost.call.reject(cause);
    expect(lost.told).toEqual([["lost", cause]]);
  });
});
