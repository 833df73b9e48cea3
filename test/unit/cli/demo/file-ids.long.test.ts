/** File IDs in a scan that is large enough for over a thousand collisions. */

import { expect, it } from "vitest";
import { FileIds } from "../../../../src/cli/demo/file-ids.ts";
import { isValidId } from "../../../../src/protocol/id.ts";

const CHANGED_AT_MS = Date.UTC(2025, 5, 1, 12);

it("gives distinct, repeatable IDs to a hundred thousand files with one timestamp", () => {
  const [one, other] = [new FileIds(), new FileIds()];
  const ids = new Set<string>();
  for (let at = 0; at < 100_000; at++) {
    const id = one.idOf(`/package/${at}`, CHANGED_AT_MS);
    ids.add(id);
    if (other.idOf(`/package/${at}`, CHANGED_AT_MS) !== id) expect.fail(`file ${at} has two ids`);
  }
  expect(ids.size).toBe(100_000);
  expect([...ids].every(isValidId)).toBe(true);
});
