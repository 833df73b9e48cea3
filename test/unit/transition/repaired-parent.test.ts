/** `REPAIR` follows `spec/record.json` when it releases a parent: it sets `ready_at` and deletes `wait_until`. */

import { expect, it } from "vitest";
import { countedEngine } from "./counted-engine.ts";
import { BASE } from "./feature-samples.ts";

it.each([
  { open: "0", state: "pending", isReleased: true },
  { open: "1", state: "awaiting_children", isReleased: false },
])("a repaired parent with $open unfinished children is $state", async ({ open, state, isReleased }) => {
  const { engine, rows, clock } = countedEngine();
  const id = rows(1)[0]?.id ?? "";
  const row = `${BASE}job:${id}`;
  const deadline = String(clock.now() + 60_000);
  await engine.act("HOLD", [row, `${BASE}pending`, BASE], ["1", "", id, "{}"]);
  await engine.command(["HSET", row, "wait_until", deadline]);
  await engine.command(["SET", `${row}:dependencies`, open]);
  await clock.advance(5000);
  await engine.act("REPAIR", [`${BASE}pending`, BASE], ["job", id, "", "keep"]);
  const fields = await engine.command(["HMGET", row, "state", "ready_at", "wait_until"]);
  expect(fields).toEqual(isReleased ? [state, String(clock.now()), null] : [state, null, deadline]);
});
