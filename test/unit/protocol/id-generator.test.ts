/** The ID generator: its ordering rules, and every option that it rejects. */

import { describe, expect, it } from "vitest";
import { idParts, isValidId } from "../../../src/protocol/id.ts";
import { createIdGenerator } from "../../../src/protocol/id-generator.ts";
import { ID_EPOCH_MS } from "../../../src/protocol/shared-values.ts";
import { rejectionOf } from "./rejection.ts";

const NOW = 1769526697641;

/** An ID generator whose clock changes only when it is set. */
function setup({ node = 5, now = NOW } = {}) {
  const clock = { now };
  return { clock, generateId: createIdGenerator({ node, clock: () => clock.now }) };
}

/** How many of the payloads are not above the one before. */
function disorderOf(ids: readonly string[]): number {
  return ids.filter((id, at) => at > 0 && id.slice(3) <= (ids[at - 1] ?? "").slice(3)).length;
}

describe("an ID generator", () => {
  it("starts with its clock's time, its node and sequence 0", () => {
    expect(setup({ node: 0 }).generateId("USR")).toBe("USR0KHTOWnGLuC");
    expect(idParts(setup({ node: 1023 }).generateId("JOB"))).toEqual({ ms: NOW, node: 1023, sequence: 0 });
  });

  it("counts the sequence within a millisecond and starts it again in the next", () => {
    const { clock, generateId } = setup();
    expect(["JOB", "JOB", "JOB"].map((namespace) => idParts(generateId(namespace)).sequence)).toEqual([0, 1, 2]);
    clock.now += 1;
    expect(idParts(generateId("JOB"))).toEqual({ ms: NOW + 1, node: 5, sequence: 0 });
  });

  it("carries into the timestamp and never into the node after 4096 IDs in one millisecond", () => {
    const { generateId } = setup({ node: 1023 });
    const parts = Array.from({ length: 10_000 }, () => idParts(generateId("JOB")));
    expect(parts.map(({ node }) => node).filter((node) => node !== 1023)).toEqual([]);
    expect(parts[4095]).toEqual({ ms: NOW, node: 1023, sequence: 4095 });
    expect(parts[4096]).toEqual({ ms: NOW + 1, node: 1023, sequence: 0 });
    expect(parts[8192]).toEqual({ ms: NOW + 2, node: 1023, sequence: 0 });
  });

  it("continues from the carried timestamp until the clock passes it", () => {
    const { clock, generateId } = setup();
    for (let generated = 0; generated < 8193; generated++) generateId("JOB");
    clock.now = NOW + 2;
    expect(idParts(generateId("JOB"))).toEqual({ ms: NOW + 2, node: 5, sequence: 1 });
    clock.now = NOW + 3;
    expect(idParts(generateId("JOB"))).toEqual({ ms: NOW + 3, node: 5, sequence: 0 });
  });

  it("keeps order when the clock steps back", () => {
    const { clock, generateId } = setup();
    const ids = [generateId("JOB")];
    for (const back of [1, 1000, 3_600_000, NOW - ID_EPOCH_MS, NOW, NOW + 1]) {
      clock.now = NOW - back;
      ids.push(generateId("JOB"));
    }
    clock.now = Number.NEGATIVE_INFINITY;
    ids.push(generateId("JOB"));
    expect(disorderOf(ids)).toBe(0);
    expect(idParts(ids[7] ?? "")).toEqual({ ms: NOW, node: 5, sequence: 7 });
  });

  it("increases strictly across namespaces", () => {
    const { clock, generateId } = setup();
    const ids = Array.from({ length: 9000 }, (_, at) => {
      if (at % 1000 === 0) clock.now += 1;
      return generateId(["USR", "JOB", "ZZZ", "AAA"][at % 4] ?? "");
    });
    expect(disorderOf(ids)).toBe(0);
    expect(ids.map((id) => id.slice(0, 3)).slice(0, 5)).toEqual(["USR", "JOB", "ZZZ", "AAA", "USR"]);
  });

  it("generates only valid IDs across digit carries", () => {
    const { clock, generateId } = setup({ node: 512 });
    let bad = 0;
    for (let ms = 0; ms < 2000; ms++) {
      clock.now = NOW + ms;
      const first = generateId("JOB");
      for (let more = 0; more < 70; more++) generateId("JOB");
      const last = generateId("JOB");
      if (!isValidId(first) || !isValidId(last) || idParts(last).sequence !== 71 || last <= first) bad += 1;
    }
    expect(bad).toBe(0);
  });

  it("truncates fractions of a millisecond", () => {
    expect(idParts(setup({ now: NOW + 0.999 }).generateId("JOB")).ms).toBe(NOW);
  });

  it("reaches the first and last timestamp that an ID can hold", () => {
    expect(setup({ node: 0, now: ID_EPOCH_MS }).generateId("JOB")).toBe("JOB00000000000");
    const { generateId } = setup({ node: 1023, now: ID_EPOCH_MS + 2 ** 41 - 1 });
    for (let generated = 0; generated < 4095; generated++) generateId("JOB");
    expect(generateId("JOB")).toBe("JOBAzL8n0Y58m7");
    expect(rejectionOf(() => generateId("JOB"))).toMatchObject({ code: "invalid_option" });
  });

  it.each([
    ID_EPOCH_MS - 1,
    0,
    -1,
    ID_EPOCH_MS + 2 ** 41,
    Number.NaN,
    Number.POSITIVE_INFINITY,
    Number.NEGATIVE_INFINITY,
  ])("rejects a clock at %d", (now) => {
    const rejection = rejectionOf(() => setup({ now }).generateId("JOB"));
    expect(rejection.code).toBe("invalid_option");
    expect(rejection.message).toContain("2024-01-01");
  });

  it("recovers once its clock is valid again", () => {
    const { clock, generateId } = setup({ now: Number.NaN });
    expect(rejectionOf(() => generateId("JOB")).code).toBe("invalid_option");
    clock.now = NOW;
    const id = generateId("JOB");
    clock.now = Number.NaN;
    expect(rejectionOf(() => generateId("JOB")).code).toBe("invalid_option");
    clock.now = NOW;
    expect(generateId("JOB") > id).toBe(true);
  });

  it.each(["job", "JO", "JOBS", "J0B", "", "JOB\n", undefined, null, 5])(
    "rejects %j as a namespace and keeps working",
    (namespace) => {
      const { generateId } = setup();
      for (const _ of [1, 2]) {
        expect(rejectionOf(() => generateId(namespace as string))).toMatchObject({
          code: "invalid_id",
          details: { fault: "namespace" },
        });
      }
      expect(idParts(generateId("JOB")).sequence).toBe(0);
    },
  );

  it.each([-1, 1024, 1.5, Number.NaN, "5", undefined, null])("rejects the node %j", (node) => {
    const rejection = rejectionOf(() => createIdGenerator({ node: node as number, clock: () => NOW }));
    expect(rejection.code).toBe("invalid_option");
    expect(rejection.message).toContain("0 to 1023");
  });

  it("rejects a clock that is not a function, and an unknown option", () => {
    expect(rejectionOf(() => createIdGenerator({ node: 1, clock: NOW as never })).code).toBe("invalid_option");
    const options = { node: 1, clock: () => NOW, nodes: 2 };
    const rejection = rejectionOf(() => createIdGenerator(options));
    expect(rejection.code).toBe("unknown_option");
    expect(rejection.message).toContain('"nodes"');
  });
});
