/** Which replies of a server make a write durable, and what the `not_durable` error says about the others. */

import { expect, it } from "vitest";
import { shortfallOf, waitCommand } from "../../../../../src/storage/valkey/durability/requirement.ts";

const TWO_REPLICAS = { replicas: 2, fsync: false, claims: false, timeoutMs: 1000 };
const TWO_FSYNCED_REPLICAS = { ...TWO_REPLICAS, fsync: true };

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
