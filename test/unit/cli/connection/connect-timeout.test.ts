/** Waiting for a server at a terminal. */

import { describe, expect, it } from "vitest";
import { firstReply, safeUrl } from "../../../../src/cli/connection/connect-timeout.ts";
import { fakeHost } from "../fake-host.ts";

const never = new Promise<void>(() => {});
const url = "valkey://:secret@127.0.0.1:1";

describe("firstReply", () => {
  it("resolves with the reply", async () => {
    await expect(firstReply(Promise.resolve(), fakeHost(), url)).resolves.toBeUndefined();
  });

  it("passes on the server's error", async () => {
    const rejected = Promise.reject(new Error("WRONGPASS"));
    await expect(firstReply(rejected, fakeHost(), url)).rejects.toThrow("WRONGPASS");
  });

  it("times out and names the address, without the password", async () => {
    const waiting = firstReply(never, { ...fakeHost(), wait: () => Promise.resolve() }, url);
    await expect(waiting).rejects.toThrow("no server responded at valkey://***@127.0.0.1:1");
  });
});

describe("safeUrl", () => {
  it.each([
    ["valkey://127.0.0.1:6379/1", "valkey://127.0.0.1:6379/1"],
    ["valkey://user:pass@host", "valkey://***@host"],
    ["valkey://user:p@ss@host/1", "valkey://***@host/1"],
    ["valkey-sentinel://user:pass@one:1,two:2/mymaster", "valkey-sentinel://***@one:1,two:2/mymaster"],
    ["unix://user:pass@/tmp/a@b", "unix://***@/tmp/a@b"],
    ["unix:/tmp/s", "unix:/tmp/s"],
    ["memory:", "memory:"],
  ])("shows %s as %s", (given, shown) => {
    expect(safeUrl(given)).toBe(shown);
  });
});
