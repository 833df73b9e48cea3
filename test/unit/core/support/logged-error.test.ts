import { inspect } from "node:util";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { errorText } from "../../../../src/core/support/error-text.ts";
import { checkedLogger } from "../../../../src/core/support/option-check.ts";
import { EchoMQError, isEchoMQError } from "../../../../src/index.ts";
import { createTestPorts } from "../../../../src/integrations/testing/index.ts";

const SECRET = "made-up-secret";
const printed = (value: unknown) => inspect(value, { depth: 20, showHidden: true });
const carrier = (message = "refused") =>
  Object.assign(new Error(message), { detail: SECRET, config: { headers: { authorization: SECRET } } });

/** What an application's logger gets for a thrown value. */
function logged(error: unknown): { message: string; error: Error & Record<string, unknown> } {
  const lines: ReturnType<typeof logged>[] = [];
  const write = (message: string, fields: object) => void lines.push({ message, ...fields } as never);
  checkedLogger({ debug: write, info: write, warn: write, error: write }, createTestPorts().logger).warn("x", {
    error,
  });
  expect(lines).toHaveLength(1);
  return lines[0]!;
}

function chain(length: number, innermost: Error): Error {
  return length === 0 ? innermost : new Error(`level ${length}`, { cause: chain(length - 1, innermost) });
}

describe("a logger's copy of an error", () => {
  it("has the name, message, stack, code, numbers and cause, and leaves the original alone", () => {
    const cause = Object.assign(new TypeError("socket"), { code: 14, errno: -104 });
    const thrown = Object.assign(carrier(), { name: "CrmError", code: "E_CRM", status: 404, isRetryable: true, cause });
    const { error } = logged(thrown);
    expect(error).toBeInstanceOf(Error);
    expect({ ...error }).toEqual({ name: "CrmError", code: "E_CRM", status: 404 });
    expect(error).toMatchObject({ message: "refused", stack: thrown.stack });
    expect(error.cause).toMatchObject({ name: "TypeError", message: "socket", code: 14, errno: -104 });
    expect(thrown.detail).toBe(SECRET);
  });

  it("has a status that a getter of the class returns", () => {
    class HttpError extends Error {
      get statusCode() {
        return 503;
      }
    }
    expect(logged(new HttpError("down")).error["statusCode"]).toBe(503);
  });

  it("has the members of an AggregateError, also under another name", () => {
    const thrown = Object.assign(new AggregateError([carrier("a"), carrier("b")], "all"), { name: "ManyErrors" });
    expect(logged(thrown).error["errors"]).toMatchObject([{ message: "a" }, { message: "b" }]);
  });

  it("keeps the class and the details of an EchoMQError", () => {
    const details = { sent: true, ids: ["a"], last: { error: carrier() } };
    const { error } = logged(new EchoMQError("disconnected", "lost", { cause: carrier(), details }));
    expect(error instanceof EchoMQError && isEchoMQError(error, "disconnected")).toBe(true);
    expect(error).toMatchObject({
      retryable: true,
      details: { sent: true, ids: ["a"] },
      cause: { message: "refused" },
    });
    expect(error["details"]).toMatchObject({ last: { error: { message: "refused" } } });
  });

  it("keeps the innermost cause of a long chain", () => {
    const { message, error } = logged(chain(50, carrier("the root")));
    expect(message).toBe("x: Error: level 50 (caused by Error: the root)");
    expect(printed(error).match(/\[cause\]/g)).toHaveLength(5);
  });

  it("keeps a message that is JSON", () => {
    expect(logged(new Error('{"error":"busy"}'))).toMatchObject({
      message: 'x: Error: {"error":"busy"}',
      error: { message: '{"error":"busy"}' },
    });
  });

  it("names a thrown object by its code and status", () => {
    expect(logged({ code: "E_CRM", status: 404, userId: 7 })).toEqual({
      message: "x: an object with code E_CRM, status 404",
      error: "an object with code E_CRM, status 404",
    });
    expect(logged(new Response("", { status: 502 })).error).toBe("Response: HTTP 502");
    expect(logged({ status: SECRET, statusCode: SECRET }).error).toBe("an object");
  });

  it("rebuilds a long stack from its frames", () => {
    const error = new Error("refused");
    error.stack = `Error: refused\n    at send (mail.js:1:1)\n${"x".repeat(16_384)}`;
    expect(logged(error).error.stack).toBe("Error: refused\n    at send (mail.js:1:1)");
  });

  const cycle = carrier();
  cycle.cause = new AggregateError([cycle], "again", { cause: cycle });
  const replaced = new Error(`safe\n${SECRET}`);
  Object.assign(replaced, { stack: replaced.stack, message: "safe" });
  const { proxy: revoked, revoke } = Proxy.revocable({}, {});
  revoke();
  const stored = errorText({ token: SECRET });

  it.each<[string, unknown]>([
    ["properties", carrier()],
    ["a cause", new Error("outer", { cause: carrier() })],
    ["a cause that is no error", new Error("outer", { cause: { body: SECRET } })],
    ["a code that is an object", Object.assign(new Error("outer"), { code: { key: SECRET } })],
    ["an aggregated error", new AggregateError([carrier(), { token: SECRET }], "")],
    ["the errors of a validator", Object.assign(new Error("invalid"), { errors: [SECRET] })],
    ["a cycle", cycle],
    ["another realm", runInNewContext(`Object.assign(new AggregateError([{ a: "${SECRET}" }]), { b: "${SECRET}" })`)],
    ["an object with a message", { message: "refused", details: SECRET }],
    ["an object", { [SECRET]: SECRET }],
    ["an array", [SECRET]],
    ["a Map", new Map([[SECRET, SECRET]])],
    ["a function", Object.assign(() => {}, { token: SECRET })],
    ["a proxy", new Proxy(carrier(), {})],
    ["a revoked proxy", Object.assign(carrier(), { cause: revoked })],
    ["toJSON", Object.assign(new Error("refused"), { toJSON: () => SECRET, toString: () => SECRET })],
    ["a getter that throws", Object.defineProperty(carrier(), "code", { enumerable: true, get: () => BigInt("x") })],
    ["a message that was replaced", replaced],
    ["the cause of an EchoMQError", new EchoMQError("internal", "failed", { cause: carrier() })],
    ["the details of an EchoMQError", new EchoMQError("internal", "failed", { details: { all: [{ a: carrier() }] } })],
    ["a rejected argument", new EchoMQError("invalid_name", "missing", { details: { value: { to: SECRET } } })],
    ["a property of an EchoMQError", Object.assign(new EchoMQError("internal", "failed"), { row: SECRET })],
    ["a stored object", new EchoMQError("job_failed", `Job 1 is dead: ${stored}`, { details: { error: stored } })],
    ["a stored array", `Error: failed\n    at a (a.js:1:1)\ncaused by ${errorText([1, SECRET])}`],
    ["a stored error that quotes an object", errorText(new EchoMQError("step_failed", `Step "a" failed: ${stored}`))],
  ])("has no secret from %s", (_, thrown) => {
    expect(printed(logged(thrown))).not.toContain(SECRET);
  });

  it("is small for a large error", () => {
    const members = () => Array.from({ length: 30 }, () => new Error("x".repeat(100_000)));
    const tree = new AggregateError(members().map(() => new AggregateError(members(), "")));
    const count = (error: unknown): number =>
      1 + ((error as { errors?: object[] }).errors ?? []).reduce<number>((sum, each) => sum + count(each), 0);
    expect(count(logged(tree).error)).toBe(50);
    const { error } = logged(new Error("x".repeat(1_000_000)));
    expect(error.message).toMatch(/^x{3000}… \(1000000 characters\)$/);
    expect(error.stack).toMatch(/^Error: x{3000}… .*\n +at .*logged-error\.test/);
  });
});
