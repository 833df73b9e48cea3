/** Ids that come from a file, and so are the same in every process. */

import { describe, expect, it } from "vitest";
import { FileIds } from "../../../../src/cli/demo/file-ids.ts";
import { idParts, isValidId } from "../../../../src/protocol/id.ts";

const CHANGED_AT_MS = Date.UTC(2025, 5, 1, 12);

describe("FileIds", () => {
  it("gives a file the same ID in every process", () => {
    expect(new FileIds().idOf("/a/b", CHANGED_AT_MS)).toBe(new FileIds().idOf("/a/b", CHANGED_AT_MS));
  });

  it("gives a changed or moved file a different ID", () => {
    const id = new FileIds().idOf("/a/b", CHANGED_AT_MS);
    expect(new FileIds().idOf("/a/b", CHANGED_AT_MS + 1)).not.toBe(id);
    expect(new FileIds().idOf("/a/c", CHANGED_AT_MS)).not.toBe(id);
  });

  it("encodes the modification time in the ID", () => {
    const id = new FileIds().idOf("/a/b", CHANGED_AT_MS + 0.7);
    expect(id).toMatch(/^JOB/);
    expect(idParts(id).ms).toBe(CHANGED_AT_MS);
  });

  it("gives a file whose ID is taken the next free one, in every process", () => {
    const scan = (ids: FileIds) => [1, 2, 3].map(() => ids.idOf("/a/b", CHANGED_AT_MS));
    const ids = scan(new FileIds());
    expect([...new Set(ids)].toSorted()).toEqual(ids);
    expect(ids.every(isValidId)).toBe(true);
    expect(scan(new FileIds())).toEqual(ids);
  });

  it.each([0, -5, Date.UTC(1985, 9, 26), Date.UTC(2200, 0, 1), Number.MAX_SAFE_INTEGER])(
    "gives an ID to a file with the timestamp %d",
    (changedAtMs) => {
      const id = new FileIds().idOf("/old", changedAtMs);
      expect(isValidId(id)).toBe(true);
      expect(new FileIds().idOf("/other", changedAtMs)).not.toBe(id);
    },
  );
});
