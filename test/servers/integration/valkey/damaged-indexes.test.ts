/** A script cannot roll back, so the keys that it only reaches after its first write must not make it fail. */

import { expect, it } from "vitest";
import { SCRIPTS } from "../../../../src/storage/valkey/scripts.generated.ts";
import { ownServer } from "../connection/everyday-use.ts";

const BASE = "emq:{q}:";
const TURN_KEYS = ["pending", "active", "schedule", "wake", ""].map((type) => BASE + type);
const [FIRST, SECOND] = ["JOB00000000001", "JOB00000000002"];

it("a damaged worker registry or tag index stops neither a completion nor a claim from a lane", {
  tags: "slow",
}, async () => {
  const server = await ownServer();
  const turn = (...runs: string[]) =>
    server.command("EVAL", SCRIPTS.TURN.text, "5", ...TURN_KEYS, "w", "60000", "1", ...runs);
  const rows = [FIRST, SECOND].flatMap((id) => [id, "{}", "lane", "tag\0"]);
  await server.command("EVAL", SCRIPTS.ADMIT.text, "2", BASE, `${BASE}pending`, "gy", "2", ...rows);
  await turn();
  for (const type of ["workers", "gindex:tags"]) await server.command("SET", BASE + type, "damaged");
  await turn("c", "1", FIRST, "1");
  expect(await server.command("ZRANGE", `${BASE}active`, "0", "-1")).toEqual([SECOND]);
});
