/** Which replies of a server make a write durable, and what the `not_durable` error says about the others. */

import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../../../../src/core/engine/rejection.ts";
import {
  assertCanConfirm,
  type Durability,
  shortfallOf,
  waitCommand,
} from "../../../../../src/storage/valkey/durability/requirement.ts";

const TWO_REPLICAS = { replicas: 2, fsync: false, claims: false, timeoutMs: 1000 };
const TWO_FSYNCED_REPLICAS = { ...TWO_REPLICAS, fsync: true };
const FSYNC = { ...TWO_REPLICAS, replicas: 0, fsync: true };

it("asks the server to wait for every required replica", () => {
  expect(waitCommand(TWO_REPLICAS, 500)).toEqual(["WAIT", "2", "500"]);
  expect(waitCommand(TWO_FSYNCED_REPLICAS, 500)).toEqual(["WAITAOF", "1", "2", "500"]);
});

it.each([
  { copies: 0, shortfall: "0 of 2 replicas acknowledged it" },
  { copies: 1, shortfall: "1 of 2 replicas acknowledged it" },
  { copies: 2, shortfall: undefined },
  { copies: 3, shortfall: undefined },
])("replicas: 2 needs two acknowledgements, and gets $copies", ({ copies, shortfall }) => {
  expect(shortfallOf(TWO_REPLICAS, copies)).toBe(shortfall);
});

it.each([
  { primary: 0, copies: 2, shortfall: "the primary has not fsynced it (check appendfsync)" },
  { primary: 1, copies: 1, shortfall: "1 of 2 replicas fsynced it" },
  { primary: 1, copies: 2, shortfall: undefined },
])(
  "with fsync it needs the primary and two replicas, and gets $primary and $copies",
  ({ primary, copies, shortfall }) => {
    expect(shortfallOf(TWO_FSYNCED_REPLICAS, [primary, copies])).toBe(shortfall);
  },
);

describe("the check of a server before the first add", () => {
  const SERVE = "server_name:echomq\r\nechomq_fsync:";

  /** Checks a server with that `INFO server` and that error reply to a wait. Returns the waits that it received. */
  async function check(durability: Durability, { info = "server_name:valkey\r\n", rejection = "" }): Promise<string[]> {
    const waits: string[] = [];
    await assertCanConfirm(durability, (parts) => {
      if (parts.join(" ") === "INFO server") return Promise.resolve(info);
      waits.push(parts.join(" "));
      return rejection === "" ? Promise.resolve(0) : Promise.reject(errorFromReply(rejection));
    });
    return waits;
  }

  it("does not wait for replicas, which may return", async () => {
    expect(await check(TWO_REPLICAS, {})).toEqual(["WAIT 0 1"]);
    expect(await check(TWO_FSYNCED_REPLICAS, {})).toEqual(["WAITAOF 1 0 1"]);
  });

  it("accepts a server that is a replica during a failover", async () => {
    const rejection = "ERR WAIT cannot be used with replica instances.";
    expect(await check(TWO_REPLICAS, { rejection })).toEqual(["WAIT 0 1"]);
  });

  it("accepts an echomq serve that syncs before each reply", async () => {
    expect(await check(FSYNC, { info: `${SERVE}always\r\n` })).toEqual([]);
  });

  it.each([
    { durability: TWO_REPLICAS, server: { rejection: "ERR unknown command 'WAIT'" }, advice: "it needs WAIT" },
    { durability: FSYNC, server: { rejection: "ERR appendonly is disabled" }, advice: "fsync needs appendonly yes" },
    { durability: FSYNC, server: { info: `${SERVE}everysec\r\n` }, advice: "--fsync always" },
    { durability: { ...FSYNC, replicas: 1 }, server: { info: `${SERVE}always\r\n` }, advice: "has no replicas" },
  ])("rejects a server that can never confirm: $advice", async ({ durability, server, advice }) => {
    const message: unknown = expect.stringContaining(advice);
    await expect(check(durability, server)).rejects.toMatchObject({ code: "unsuitable_server", message });
  });

  it("reports a missing permission as such", async () => {
    await expect(check(FSYNC, { rejection: "NOPERM no waitaof" })).rejects.toMatchObject({ code: "permission" });
  });
});
