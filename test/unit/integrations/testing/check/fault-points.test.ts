/** Which calls of a fake can be struck by a fault, how faults are named, and how the story of a run is printed. */

import { describe, expect, it } from "vitest";
import type { Frame } from "../../../../../src/integrations/testing/check/activity.ts";
import {
  covers,
  FAULT_KINDS,
  faultsAfter,
  type Point,
  planOf,
  withoutIds,
} from "../../../../../src/integrations/testing/check/fault-plan.ts";
import { isBeginOrRollback, PoolConnections } from "../../../../../src/integrations/testing/check/pool-connections.ts";
import { resultKindOf } from "../../../../../src/integrations/testing/check/query-builder.ts";
import { SecondFaults } from "../../../../../src/integrations/testing/check/second-faults.ts";
import { Story } from "../../../../../src/integrations/testing/check/story.ts";
import { type WrappedCall, wrapService } from "../../../../../src/integrations/testing/check/wrap-service.ts";
import { VirtualClock } from "../../../../../src/integrations/testing/index.ts";

describe("a story", () => {
  it("shows the time since its start whenever that changes", () => {
    const clock = new VirtualClock({ now: 0 });
    const story = new Story(clock);
    for (const ms of [0, 0, 1250, 59_000, 60_000, 5_400_000, 86_400_000]) {
      clock.shift(7 + ms - clock.now());
      story.add("runs", ms === 59_000 ? "!" : undefined);
    }
    expect(story.toString().split("\n")).toEqual([
      "     0 s   runs",
      "           runs",
      "   1.3 s   runs",
      "    59 s ! runs",
      "   1 min   runs",
      "   1.5 h   runs",
      "     1 d   runs",
    ]);
  });

  it("shows seven lines on each side of a fault and at the end", () => {
    const story = new Story(new VirtualClock());
    for (let line = 0; line < 30; line++) story.add(`${line}`, line === 10 ? "!" : " ");
    expect(story.toString().trim().replaceAll(/\s+/g, " ")).toBe(
      "… 0 s 3 4 5 6 7 8 9 ! 10 11 12 13 14 15 16 17 … 0 s 23 24 25 26 27 28 29",
    );
  });

  it.each([
    [240, ""],
    [241, "…"],
  ])("ends a line of %i characters with %j", (length, end) => {
    const story = new Story(new VirtualClock());
    story.add("x".repeat(length));
    expect(story.toString()).toBe(`     0 s   ${"x".repeat(240)}${end}`);
  });
});

describe("the name of a fault", () => {
  it.each([
    ["page-12-of-30", "page-*-of-*"],
    ["copy 0F8FAD5B-D9CB-469F-A165-70867728950E", "copy *"],
    ["cus_abcdefghijk1", "cus_*"],
    ["cus_abcdefghij1", "cus_abcdefghij*"],
    ["reconciliation", "reconciliation"],
  ])("has the step %s as %s", (step, name) => {
    expect(withoutIds(step)).toBe(name);
  });

  it.each([
    ["crash", true],
    ["crash at order/pay", true],
    ["crash at order/pay/db.set", true],
    ["error at order, then crash at order/pay/db.set#2", true],
    ["error", false],
    ["crash at order/pa", false],
    ["crash at other", false],
  ])("is covered by %j: %s", (entry, isCovered) => {
    expect(covers(entry, ["error at order", "crash at order/pay/db.set#2"])).toBe(isCovered);
  });

  it("may contain the words that separate two faults", () => {
    const plan = ["error at order/wash, then dry", "lost-reply at order/pay"];
    expect(planOf(plan.join(", then "))).toEqual(plan);
  });
});

describe("the faults that are tried", () => {
  const pointOf = (id: string, fields: Partial<Point> = {}, struck = 0): Point => ({
    id,
    place: id.split("#")[0]!,
    owner: "job",
    canFail: true,
    chances: new Map(FAULT_KINDS.map((kind) => [kind, struck])),
    ...fields,
  });

  it.each<[Partial<Point>, string]>([
    [{ canFail: false }, "replay crash cancel"],
    [{}, "replay error lost-reply crash slow outage cancel"],
    [{ hasResponse: true }, "replay error http-503 lost-reply crash slow outage cancel"],
  ])("at a point with %j are %s", (fields, kinds) => {
    const faults = faultsAfter(0, [pointOf("a", fields), pointOf("later", {}, 1)]);
    expect(faults.map(({ kind }) => kind).join(" ")).toBe(kinds);
  });

  it.each([
    [5, 1, 5],
    [6, 1, 3],
    [20, 20, 20],
  ])("in %i calls with %i subjects strike %i of them", (length, subjects, count) => {
    const points = Array.from({ length }, (_, at) => pointOf(`db#${at}`, { subject: `${at % subjects}` }));
    expect(faultsAfter(0, points).filter(({ kind }) => kind === "error")).toHaveLength(count);
  });

  const [pay, ship] = [pointOf("pay"), pointOf("ship", { owner: "other" })];
  const second = (id: string, kind: (typeof FAULT_KINDS)[number], owner = "job") =>
    pointOf(id, { owner, chances: new Map([[kind, 1]]) });

  it.each<[string, Point[], boolean, string[]]>([
    ["error", [second("undo", "crash"), second("undo#2", "crash")], false, ["error at pay, crash at undo"]],
    ["error", [second("pay#2", "crash"), second("ship", "cancel", "other")], false, []],
    ["error", [second("pay#2", "cancel")], false, ["error at pay, cancel at pay#2"]],
    ["lost-reply", [second("pay#2", "cancel")], false, ["lost-reply at pay, cancel at pay#2"]],
    ["crash", [second("pay#2", "cancel")], false, []],
    ["crash", [second("undo", "crash")], false, ["crash at pay, crash at undo"]],
    ["cancel", [second("undo", "cancel")], false, []],
    ["outage", [second("undo", "outage")], true, []],
    ["lost-reply outage", [second("pay#2", "outage")], false, []],
    ["lost-reply crash", [second("pay#2", "outage")], true, []],
    ["error outage", [second("pay#2", "outage")], true, []],
    [
      "lost-reply outage",
      [second("pay#2", "outage"), second("pay#3", "outage")],
      true,
      ["lost-reply at pay, outage at pay#2"],
    ],
  ])(
    "after the first faults %s are only those that reach new code or a doubt (%#)",
    (kinds, points, hasGivenUp, plans) => {
      const seconds = new SecondFaults({ injector: { points: [pay, ship] } } as never, () => false);
      for (const kind of kinds.split(" ")) {
        const first = faultsAfter(0, [pay]).find((fault) => fault.kind === kind)!;
        seconds.collect(first, { injector: { points, struck: [first] }, watch: { hasGivenUp } } as never);
      }
      expect([...seconds.plans.values()].map((plan) => plan.join(", "))).toEqual(plans);
    },
  );
});

describe("a wrapped service", () => {
  function wrapped<Fake extends object>(fake: Fake) {
    const paths: string[] = [];
    const onCall = (call: WrappedCall) => paths.push(call.path) && call.wrapResult(call.invoke());
    return { paths, service: wrapService(fake, { path: "sdk", results: new WeakMap(), onCall }) };
  }

  it("hands out data as it is, and passes assignments on to the fake", () => {
    const fake = { rows: [() => {}], index: new Map(), settings: { a: { b: 1 } }, count: 0, list: () => fake.rows };
    const { service, paths } = wrapped(fake);
    for (const key of ["rows", "index", "settings", "constructor"] as const) expect(service[key]).toBe(fake[key]);
    service.count = 2;
    expect([service.list() === fake.rows, fake.count, paths]).toEqual([true, 2, ["sdk.list"]]);
  });

  it("reports a function's call, apply and bind once each, and leaves its mock records alone", () => {
    const fake = Object.assign((value: number) => value + 1, { mock: { clear() {} }, retry: () => 0 });
    const { service, paths } = wrapped(fake);
    const results = [service.call(paths, 1), service.apply(paths, [2]), service.bind(paths)(3), service.retry()];
    expect([results, paths]).toEqual([
      [2, 3, 4, 0],
      ["sdk", "sdk", "sdk", "sdk.retry"],
    ]);
    expect(service.mock).toBe(fake.mock);
  });

  it("leaves a member alone that cannot be replaced", () => {
    const fake = Object.defineProperties<Record<string, () => void>>(
      {},
      {
        fixed: { value() {} },
        writable: { value() {}, writable: true },
        configurable: { value() {}, configurable: true },
      },
    );
    const { service, paths } = wrapped(fake);
    for (const name of ["fixed", "writable", "configurable"]) service[name]!();
    expect(paths).toEqual(["sdk.writable", "sdk.configurable"]);
  });

  it("has one place for all pages of a result, and does not wrap another service twice", () => {
    const page = { next: (): object => ({ ...page }) };
    const other = wrapped({ ping() {} });
    const { service, paths } = wrapped({ list: () => page, pass: <Value>(value: Value) => value });
    (service.list().next() as typeof page).next();
    expect(service.pass(other.service)).toBe(other.service);
    expect(paths).toEqual(["sdk.list", "sdk.list.next", "sdk.list.next", "sdk.pass"]);
  });

  it("tells a query builder from a promise", () => {
    const builder = Object.assign(Promise.resolve(), { table: "users" });
    const subclass = new (class Query extends Promise<void> {})(() => {});
    const kinds = [1, Promise.resolve(), builder, subclass].map(resultKindOf);
    expect(kinds).toEqual(["value", "promise", "builder", "builder"]);
  });

  it("wraps a nested client that has a tag of its own, but no built-in data type", () => {
    const data = [
      [new Set(), new WeakMap(), new Date(), /a/, new TypeError("a"), Buffer.from("a"), new ArrayBuffer(1)],
      [new Response(), new Headers(), new URL("memory:"), new FormData(), new Blob([]), new ReadableStream()],
      [Promise.resolve(), [].values(), (async function* () {})(), new Intl.NumberFormat(), AbortSignal.abort()],
    ];
    for (const value of data.flat()) expect(wrapped({ value }).service.value).toBe(value);
    const { service, paths } = wrapped({ client: { [Symbol.toStringTag]: "Client", ping() {} } });
    service.client.ping();
    expect(paths).toEqual(["sdk.client.ping"]);
  });
});

describe("a database connection", () => {
  it.each<[string, boolean, unknown, boolean]>([
    ["db.query", false, "BEGIN", true],
    ["db.query", false, { text: "begin isolation level read committed;" }, true],
    ["db.query", false, "rollback", true],
    ["db.reserve", true, Object.assign(["rollback"], { raw: ["rollback"] }), true],
    ["db.query", false, "COMMIT", false],
    ["db.query", false, "BEGIN; DELETE FROM rows", false],
    ["db.query", false, "SELECT begin", false],
    ["db.query", false, null, false],
    ["db.query", false, ["BEGIN"], false],
    ["db.begin.rollback", true, undefined, true],
    ["db.begin.rollbackPayment", true, undefined, false],
    ["deploys.rollback", false, undefined, false],
  ])("spares %s (on a result: %s) with %j from faults: %s", (path, isOnResult, query, isSpared) => {
    expect(isBeginOrRollback({ path, isOnResult, args: [query] } as never)).toBe(isSpared);
  });

  it("is destroyed once if a fault has hit its holder, unlike a lock or a connection that is still in use", () => {
    const released: string[] = [];
    const named = (name: string) => ({
      query() {},
      release: (isBroken: boolean) => released.push(`${name} ${isBroken}`),
    });
    const [hit, healthy, lock] = [named("hit"), named("healthy"), { release: named("lock").release }];
    const pool = new PoolConnections();
    for (const value of [hit, healthy, lock, { query() {} }]) pool.note(value, { isHit: value !== healthy } as Frame);
    const calls = [hit, lock].flatMap((self) => ["db.release", "db.query"].map((path) => ({ self, path }) as never));
    expect(calls.map((call) => pool.isRelease(call))).toEqual([true, false, false, false]);
    pool.close();
    pool.destroy(hit);
    expect(released).toEqual(["hit true"]);
  });
});
