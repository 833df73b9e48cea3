/** The text that the dashboard derives from payloads, errors, schemas, step names, actions and its own options. */

import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { errorText } from "../../../../src/core/support/error-text.ts";
import { parseJobError } from "../../../../src/features/job/job-error.ts";
import { json, PayloadCodec } from "../../../../src/features/payload/payload-codec.ts";
import type { JobError } from "../../../../src/index.ts";
import { ActionLog } from "../../../../src/integrations/dashboard/action-log.ts";

import { checkOptions } from "../../../../src/integrations/dashboard/options.ts";
import { encodeText, parseExactly, previewOf } from "../../../../src/integrations/dashboard/payload-text.ts";
import { schemaExample } from "../../../../src/integrations/dashboard/schema-example.ts";
import { shortenNames } from "../../../../src/integrations/dashboard/short-names.ts";
import { TextRedactor } from "../../../../src/integrations/dashboard/text-redactor.ts";
import { createTestPorts, VIRTUAL_EPOCH_MS } from "../../../../src/integrations/testing/index.ts";
import { throwing } from "../../../support/errors.ts";

const authorize = () => true;

describe("a preview", () => {
  const plain = new PayloadCodec();

  it.each<[string, boolean | string[], string, string]>([
    ["not JSON", false, "not JSON", "text"],
    ['{"a":1}', true, "[redacted]", "redacted"],
    ['{"pin":{"a":[1]},"b":"pin"}', ["PIN"], '{\n  "pin": "[redacted]",\n  "b": "pin"\n}', "redacted"],
    ['["pin",2]', ["pin"], '[\n  "pin",\n  2\n]', "redacted"],
    ['{"a":{ },"b":[ ]}', false, '{\n  "a": { },\n  "b": [ ]\n}', "json"],
  ])("of %s with redact %j is %j", async (stored, redact, text, kind) => {
    expect(await previewOf(stored, plain, redact)).toEqual({ text, kind, bytes: stored.length });
  });

  it.each([
    [65_536, "text"],
    [65_537, "truncated"],
  ])("of %i characters is %s", async (bytes, kind) => {
    expect(await previewOf("x".repeat(bytes), plain, false)).toEqual({ text: "x".repeat(65_536), bytes, kind });
  });

  it("of another format cannot be edited, and is hidden if it cannot be read for redaction", async () => {
    const codec = new PayloadCodec({ name: "wide", encode: (data) => json.encode(data), decode: () => ({ id: 7n }) });
    const stored = await encodeText("1", codec);
    expect(await previewOf(stored, codec, false)).toMatchObject({ text: '{\n  "id": "7"\n}', kind: "text" });
    expect(await previewOf(stored, plain, ["pin"])).toMatchObject({ text: "[redacted]", kind: "redacted" });
  });

  it.each([
    ["[9007199254740992]", true],
    ['"9007199254740993"', true],
    ["0.12345678901234567890", false],
    ["1234567890123456.50", true],
    ["[1,-9007199254740993]", false],
  ])("of %s can be parsed without rounding: %s", (text, isExact) => {
    if (isExact) expect(parseExactly(text)).toEqual(JSON.parse(text));
    else expect(() => parseExactly(text)).toThrow(`write it as a string, "${/-?[\d.]{16,}/.exec(text)![0]}"`);
  });
});

describe("redaction", () => {
  const shownQueues = { isShown: (name: string) => name === "shown" };
  const redactor = new TextRedactor({ authorize, redactText: true }, shownQueues as never);
  const errorOf = (fields: Partial<JobError>) => ({ message: "secret", stack: [], errors: [], ...fields }) as JobError;

  it.each([
    ["RangeError: secret", "RangeError: [redacted]"],
    ["IOException", "IOException"],
    ["secret Error: a", "[redacted]"],
    ["ErrorOfSecret", "[redacted]"],
  ])("shows the error %j as %j", (text, shown) => {
    expect(redactor.errorText(text)).toBe(shown);
  });

  it.each([
    ["at send (/app/mail.ts:10:25)", true],
    ["at /app/mail.mjs:10:25", true],
    ["at async Mail.#send (node:internal/timers:10:25)", true],
    ["at <module> (/app/mail.py:12)", true],
    ["at send (/my app (1)/mail.js:10:25)", true],
    ["at /my app (1)/mail.js:10:25", true],
    ["at async /my app (1)/mail.js:10:25", true],
    ["at new Mail (/home/Zoë O'Neil/仕事 2/mail copy.cjs:10:25)", true],
    ["at async file:///my%20app%20(1)/mail.mjs:10:25", true],
    ["at send (file:///C:/my app/mail.mjs:10:25)", true],
    ["at Mail.send [as run] (C:\\Program Files (x86)\\app\\mail.js:10:25)", true],
    ["at c:\\my app\\mail.js:10:25", true],
    ["at send (\\\\server\\my share\\mail.js:10:25)", true],
    ["at send (webpack://app/src/mail.ts:10:25)", true],
    ["at <module> (/my app (1)/mail.py:12)", true],
    ["at send (C:\\my app\\mail.py:12)", true],
    ["at Object.send-mail (/my app/mail.js:10:25)", true],
    ["at check (/app/a.js) for secret (rules.js:1:2)", false],
    ["at secret in /app/mail.js:1:2", false],
    ["at send (secret in app/mail.js:1:2)", false],
    ["at /orders secret in mail.js:1:2", false],
    ["at /orders secret in /app/mail.js:1:2", false],
    ["at /orders: secret in app/mail.js:1:2", false],
    ['at /orders "secret" in app/mail.js:1:2', false],
    ["at send (/orders) secret (/app/mail.js:1:2)", false],
    ["at /my app/mail.js:1:2 secret app/mail.js:1:2", false],
    ["at /my app/secret.csv:1:2", false],
    ["at /my app/secret 10:30:00", false],
    ["at the secret (/app/mail.py:12)", false],
    ["secret at /app/mail.js:1:2", false],
    ["at /app/mail.js:1:2 secret", false],
    ["secret at send (/app/mail.py:12)", false],
    ["at send (/app/mail.py:12) secret", false],
  ])("keeps the stack frame %j: %s", (frame, isKept) => {
    expect(redactor.error(errorOf({ stack: [frame] })).stack).toEqual([isKept ? frame : "[redacted]"]);
  });

  it("keeps the frames of an error and its cause, but not the lines of their messages that begin with at", () => {
    const message = "failed: twice\n    at /my secret/upload.js:1:2\nand\n  at /orders got secret, see app/mail.js:1:2";
    const filename = "/my app (1)/mail.js";
    const thrown: unknown = runInNewContext("Error(message, { cause: Error(message) })", { message }, { filename });
    const shown = redactor.error(parseJobError(errorText(thrown)));
    expect(shown.stack[0]).toBe(`at ${filename}:1:1`);
    expect(shown.cause?.stack[0]).toBe(`at ${filename}:1:25`);
    expect(JSON.stringify(shown)).not.toContain("secret");
  });

  it.each([
    [undefined, undefined],
    ["ERR_FAILED", "ERR_FAILED"],
    [503, 503],
    [5031, "[redacted]"],
    ["ada_X", "[redacted]"],
    ["X_ada", "[redacted]"],
  ])("shows the code %j as %j", (code, shown) => {
    expect(redactor.error(errorOf({ code })).code).toBe(shown);
  });

  it("gives a function a name that is no class together with the message, and hides what it does not return", () => {
    const redactText = (text: string) => (text === "secret" ? undefined : text.toUpperCase()) as string;
    const error = errorOf({ name: "ada", cause: errorOf({ name: "TypeError" }), errors: [errorOf({ message: "a" })] });
    expect(new TextRedactor({ authorize, redactText }).error(error)).toEqual(
      errorOf({
        message: "ADA: SECRET",
        cause: errorOf({ name: "TypeError", message: "[redacted]" }),
        errors: [errorOf({ message: "A" })],
      }),
    );
  });

  it("leaves a step's error whole when it is off", () => {
    const inner = { name: "ada", message: "inner" };
    const stored = { name: "Error", message: "secret", stack: "  at a\n  at b", cause: inner, errors: [inner] };
    expect(new TextRedactor({ authorize }).stepError(stored, { child: { queueName: "any" } })).toEqual(
      errorOf({ name: "Error", stack: ["at a", "at b"], cause: errorOf(inner), errors: [errorOf(inner)] }),
    );
  });

  it.each([
    [{ reason: "step" }, {}],
    [{ reason: "error" }, { message: "[redacted]" }],
    [
      { reason: "failing", error: "Error: secret", child: { queueName: "shown" } },
      { message: "[redacted]", error: "Error: [redacted]" },
    ],
    [
      { reason: "failing", error: "Error: secret", child: { queueName: "hidden" } },
      { message: "A called job keeps failing", error: undefined, child: undefined },
    ],
  ])("of a job that is blocked by %j changes %j", (fields, changes) => {
    const blocked = { message: "secret", since: 1, ...fields };
    expect(redactor.mismatch(blocked as never)).toEqual({ ...blocked, ...changes });
  });
});

describe("an example", () => {
  const describing = (input: (options: { target: string }) => unknown) =>
    schemaExample({ "~standard": { jsonSchema: { input } } } as never);

  it.each<[object, unknown]>([
    [{ type: "number", default: 0, const: 1 }, 0],
    [{ const: false, enum: [true] }, false],
    [{ type: "string", enum: ["low", "high"] }, "low"],
    [{ anyOf: [{ type: "integer" }, { type: "string" }] }, 0],
    [{ oneOf: [{ type: "boolean" }] }, false],
    [{ type: ["array", "null"] }, []],
    [{}, null],
    [{ type: "object" }, {}],
    [
      {
        type: "object",
        properties: { a: { type: "string" }, b: { type: "string" }, c: { default: 3 } },
        required: ["a"],
      },
      { a: "", c: 3 },
    ],
  ])("of %j is %j", (schema, example) => {
    const text = describing(({ target }) => (target === "draft-2020-12" ? schema : undefined));
    expect(text).toBe(JSON.stringify(example, undefined, 2));
  });

  it("is missing if the schema cannot describe itself", () => {
    expect([describing(throwing()), schemaExample(undefined)]).toEqual([undefined, undefined]);
  });
});

it.each([
  [100, "v2-1234567", "v2-{0}"],
  [99, "v2-1234567", undefined],
  [100, "convert-123456", undefined],
  [100, "copy-ab12cd34/0f8fad5b-d9cb-469f-a165-70867728950e", "copy-{0}/{0}"],
])("%i steps like %s have the short name %s", (length, name, short) => {
  const steps = [{ name: "other-1234567" }, ...Array.from({ length }, () => ({ name }))];
  expect(shortenNames(steps)).toBe(short !== undefined);
  expect(new Set(steps.map((step) => step.name))).toEqual(new Set(["other-1234567", short ?? name]));
});

describe("the action log", () => {
  const first = { user: "ada", action: "bulk", input: { queue: "q", limit: 9 }, outcome: "ok", count: 2 };
  const next = { ...first, input: { queue: "q", limit: 7, batch: 1 }, count: 3 };

  it.each<[object, unknown[]]>([
    [{}, [5]],
    [{ count: undefined }, [2]],
    [{ input: first.input }, [3, 2]],
    [{ user: "bob" }, [3, 2]],
    [{ outcome: "state" }, [3, 2]],
    [{ input: { ...next.input, queue: "other" } }, [3, 2]],
  ])("after a second batch with %j has entries with the counts %j", async (change, counts) => {
    const ports = createTestPorts();
    const log = new ActionLog(ports);
    for (const action of [first, { ...next, ...change }]) await log.record(action);
    expect(log.entries.map(({ count }) => count)).toEqual(counts);
    const action = { ...first, input: { queue: "q" }, at: VIRTUAL_EPOCH_MS };
    expect(ports.logger.lines).toEqual([
      { level: "info", message: "Dashboard action", fields: { action } },
      expect.objectContaining({ level: "info" }),
    ]);
  });

  it("keeps the latest 500 actions", async () => {
    const log = new ActionLog(createTestPorts(), () => {});
    for (let count = 0; count <= 500; count++) await log.record({ ...first, count });
    expect([log.entries.length, log.entries[0]?.count, log.entries.at(-1)?.count]).toEqual([500, 500, 1]);
  });

  it("keeps an action whose hook fails, and logs both", async () => {
    const [ports, error] = [createTestPorts(), new Error("no database")];
    const log = new ActionLog(ports, () => Promise.reject(error));
    await log.record(next);
    expect(ports.logger.lines).toMatchObject([{ level: "error", fields: { error, action: { count: 3 } } }]);
    expect(log.entries).toHaveLength(1);
  });
});

it.each([
  ["readOnly", "yes"],
  ["redact", "pin"],
  ["redact", ["pin", 1]],
  ["redactText", ["pin"]],
  ["allowedHosts", "ops.test"],
  ["allowedHosts", ["ops.test", "not a host"]],
  ["queues", [1]],
  ["codec", json],
  ["onAction", true],
])("the option %s cannot be %j", (option, value) => {
  expect(() => checkOptions({ authorize, [option]: value })).toThrow(
    expect.objectContaining({ code: "invalid_option", details: expect.objectContaining({ option }) }),
  );
});

it("the options must exist, and name valid queues", () => {
  expect(() => checkOptions(undefined as never)).toThrow("authorize must be");
  expect(() => checkOptions({ authorize, queues: ["a{b"] })).toThrow(
    expect.objectContaining({ code: "invalid_queue" }),
  );
});
