import { describe, expect, it } from "vitest";
import {
  assertKnownOptions,
  assertName,
  assertWhole,
  checkedLogger,
  nearestName,
} from "../../../../src/core/support/option-check.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { errorOf } from "../../../support/errors.ts";

const TABLE = { owner: "add", known: ["attempts", "delay", "priority"], foreign: { lifo: "order is by minting" } };

describe("assertKnownOptions", () => {
  it("accepts known options and no options", () => {
    expect(() => assertKnownOptions({ delay: 1, priority: undefined }, TABLE)).not.toThrow();
    expect(() => assertKnownOptions(undefined, TABLE)).not.toThrow();
  });

  it("suggests the nearest name for a misspelt option", async () => {
    const error = await errorOf(() => assertKnownOptions({ atempts: 1 }, TABLE));
    expect(error.code).toBe("unknown_option");
    expect(error.message).toContain("did you mean attempts?");
    expect(error.details).toEqual({ option: "atempts", nearest: "attempts" });
  });

  it("lists the known options if none is similar", async () => {
    expect((await errorOf(() => assertKnownOptions({ colour: 1 }, TABLE))).message).toContain(
      "attempts, delay, priority",
    );
  });

  it("explains an option from another queue library", async () => {
    expect((await errorOf(() => assertKnownOptions({ lifo: true }, TABLE))).message).toContain("order is by minting");
  });

  it("shows the correct call if the options are not an object", async () => {
    const table = { ...TABLE, example: "add(name, data, { delay })" };
    const error = await errorOf(() => assertKnownOptions(true, table));
    expect(error.message).toBe("The options of add must be an object, not true: write add(name, data, { delay })");
    expect((await errorOf(() => assertKnownOptions(true, TABLE))).message).toMatch(/not true$/);
  });

  it("ignores prototype properties of the hint table", async () => {
    expect((await errorOf(() => assertKnownOptions({ constructor: 1 }, TABLE))).message).toContain("it takes");
  });

  it.each([null, 5, "delay", [1]])("rejects %o as options", async (options) => {
    expect((await errorOf(() => assertKnownOptions(options, TABLE))).code).toBe("invalid_option");
  });
});

describe("empty options", () => {
  it.each([
    ["a Date", new Date(0)],
    ["a Map", new Map([["delay", 1]])],
    ["a byte array", new Uint8Array(0)],
    ["an error", new Error("no")],
  ])("are rejected unless they are a plain object: %s", async (_name, options) => {
    expect((await errorOf(() => assertKnownOptions(options, TABLE))).code).toBe("invalid_option");
  });

  it("are accepted as an empty object, even without a prototype", () => {
    expect(() => assertKnownOptions({}, TABLE)).not.toThrow();
    expect(() => assertKnownOptions(Object.create(null), TABLE)).not.toThrow();
  });
});

describe("checkedLogger", () => {
  it("returns the fallback for undefined, and rejects a logger that lacks a level", async () => {
    const { logger } = createTestPorts();
    expect(checkedLogger(undefined, logger)).toBe(logger);
    for (const bad of [null, 5, "console", () => {}, { log() {} }, { debug() {}, info() {}, warn() {} }]) {
      expect(await errorOf(() => checkedLogger(bad as never, logger))).toMatchObject({ code: "invalid_option" });
    }
  });

  it("forwards lines, and drops a line if the logger throws", () => {
    const { logger } = createTestPorts();
    const fragile = {
      ...consoleLike(),
      warn: () => {
        throw new Error("disk full");
      },
    };
    const checked = checkedLogger(fragile, logger);
    expect(() => checked.warn("lost")).not.toThrow();
    checked.error("kept", { code: "x" });
    expect(fragile.lines).toEqual([["kept", { code: "x" }]]);
  });
});

/** A logger that is an object with state, as most are. */
function consoleLike() {
  const lines: unknown[][] = [];
  const keep = (...line: unknown[]) => void lines.push(line);
  return { lines, debug: keep, info: keep, warn: keep, error: keep };
}

describe("nearestName", () => {
  it("prefers the fewest edits and ignores case", () => {
    expect(nearestName("removeoncomplete", ["removeOnFail", "removeOnComplete"])).toBe("removeOnComplete");
    expect(nearestName("dely", ["delay", "relay"])).toBe("delay");
  });

  it("finds nothing for a short or dissimilar name", () => {
    expect(nearestName("x", ["delay"])).toBeUndefined();
    expect(nearestName("something", ["delay"])).toBeUndefined();
  });
});

describe("assertWhole", () => {
  it.each([-1, 11, 1.5, Number.NaN, Number.POSITIVE_INFINITY, "5", null, 5n])("rejects %s", async (value) => {
    expect((await errorOf(() => assertWhole(value, "priority", { min: 0, max: 10 }))).code).toBe("invalid_option");
  });

  it.each([0, 10])("accepts the bound %d", (value) => {
    expect(() => assertWhole(value, "priority", { min: 0, max: 10 })).not.toThrow();
  });
});

describe("assertName", () => {
  it.each(["a", "ü".repeat(128), "a:b", "* ? [ ]", "__proto__"])("accepts %s", (name) => {
    expect(() => assertName(name, "lane", { mayBeEmpty: false })).not.toThrow();
  });

  it.each(["", "a{b", "a}b", "nul\u0000", "a".repeat(257), "ü".repeat(129), 5, undefined])(
    "rejects %s",
    async (name) => {
      expect((await errorOf(() => assertName(name, "lane", { mayBeEmpty: false }))).code).toBe("invalid_name");
    },
  );
});
