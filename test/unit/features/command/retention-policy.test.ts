import { describe, expect, it } from "vitest";
import {
  checkedRetention,
  DEAD_KEEP_DEFAULT,
  type Retention,
  RetentionPolicy,
  restoredRetention,
  storedRetention,
} from "../../../../src/features/command/retention-policy.ts";
import { KEEP_ALL } from "../../../../src/protocol/shared-values.ts";

describe("checkedRetention", () => {
  it.each([
    [true, { count: 0, ms: 0 }],
    [false, { count: KEEP_ALL, ms: 0 }],
    [0, { count: 0, ms: 0 }],
    [7, { count: 7, ms: 0 }],
    [{ count: 7 }, { count: 7, ms: 0 }],
    [{ age: "2s" }, { count: KEEP_ALL, ms: 2000 }],
    [
      { count: 7, age: "5ms" },
      { count: 7, ms: 5 },
    ],
  ] as const)("parses %o as %o, and round-trips its stored form", (retention, keep) => {
    expect(checkedRetention(retention, "removeOnComplete")).toEqual(keep);
    expect(checkedRetention(restoredRetention(storedRetention(keep)), "removeOnComplete")).toEqual(keep);
  });

  it("returns undefined for undefined", () => {
    expect(checkedRetention(undefined, "removeOnComplete")).toBeUndefined();
  });

  it("names the option and member in its errors", () => {
    const check = (value: unknown) => () => checkedRetention(value as Retention, "removeOnFail");
    expect(check(-1)).toThrow(/removeOnFail/);
    expect(check({ count: 0.5 })).toThrow(/removeOnFail\.count/);
    expect(check({ age: 0 })).toThrow(/removeOnFail\.age/);
    expect(check("1h")).toThrow(/removeOnFail must be true, false, a number of jobs or \{ count, age \}/);
    expect(check({})).toThrow(/removeOnFail needs count or age/);
    expect(check({ age: undefined })).toThrow(/false to keep all/);
    expect(check({ limit: 3 })).toThrow(/at most ten excess jobs/);
  });
});

describe("RetentionPolicy", () => {
  it("are plain without retention for completed jobs, so that TURN can omit them", () => {
    expect(new RetentionPolicy({ dead: DEAD_KEEP_DEFAULT })).toMatchObject({
      args: ["", "0", "10000", "0", "0"],
      isPlain: true,
    });
    expect(new RetentionPolicy({ completed: { count: 0, ms: 0 } }).isPlain).toBe(false);
    expect(new RetentionPolicy({ resultMs: 1 }).isPlain).toBe(false);
  });

  it("share a key if they are equal", () => {
    const policy = () =>
      new RetentionPolicy({ completed: { count: 1, ms: 2 }, dead: { count: 3, ms: 4 }, resultMs: 5 });
    expect(policy().key).toBe(policy().key);
    expect(policy().args).toEqual(["1", "2", "3", "4", "5"]);
  });
});
