/** The fields and bounds of events, and the IDs of stream records. */

import { describe, expect, it } from "vitest";
import { idFromParts } from "../../../../src/protocol/id.ts";
import { A, B, C, START } from "../raw-queue.ts";
import { recordOf, useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const stored = async () =>
  ((await q.command("XRANGE", "stream:events", "-", "+")) as [string, string[]][]).map(([, fields]) =>
    recordOf(fields),
  );

describe.each([
  ["with", "events_bytes"],
  ["without", "keep_ms"],
])("a queue %s an event stream", (_, setting) => {
  it("announces each claimed job with its own name, alias and lane, and then that it is drained", async () => {
    await q.command("HSET", "meta", setting, 65_536);
    await q.add(A, "nj", "mail", "cart");
    await q.add(B, "n", "sync");
    await q.add(C, "ng", "mail", "acme");
    const events = await q.events(() => q.act("TURN", { worker: "w1", lease_ms: 900, want: 3 }));
    const active = { event: "active", worker: "w1" };
    expect(new Set(events)).toEqual(
      new Set([
        { ...active, job: A, name: "mail", alias: "cart" },
        { ...active, job: B, name: "sync" },
        { ...active, job: C, name: "mail", lane: "acme" },
        { event: "drained", job: "" },
      ]),
    );
    expect(await stored()).toHaveLength(setting === "events_bytes" ? 4 : 0);
  });

  it.each([
    [16_384, { result: "x".repeat(16_384) }],
    [16_385, { resultBytes: "16385" }],
  ])("announces a result of %i bytes whole, or else by its size", async (bytes, fields) => {
    const event = { event: "completed", job: A, attempts: "1", alias: "cart", ...fields };
    await q.command("HSET", "meta", setting, 65_536);
    await q.active(A, "j", "cart");
    expect(
      await q.events(() =>
        q.act("TURN", { worker: "w1", lease_ms: 900, want: 1, rest: ["r", 1, A, 1, "x".repeat(bytes)] }),
      ),
    ).toEqual([event]);
    expect(await stored()).toMatchObject(setting === "events_bytes" ? [event] : []);
  });
});

it("a prefetched job is announced with its alias when it starts", async () => {
  await q.add(A);
  await q.add(B, "nj", "mail", "cart");
  await q.add(C);
  expect(
    await q.events(() => q.act("TURN", { worker: "w1", lease_ms: 900, want: 1, rest: ["p", 1, 1, 0, "i", 1, 5] })),
  ).toMatchObject([{ job: A }]);
  expect(await q.events(() => q.act("TURN", { worker: "w1", lease_ms: 900, want: 0, rest: ["e", 1, B, 1] }))).toEqual([
    { event: "active", job: B, name: "mail", worker: "w1", alias: "cart" },
  ]);
});

it("an error is cut at 1024 bytes on the channel and in the stream", async () => {
  const events = ["failed", "dead"].map((event) => ({ event, error: "x".repeat(1024), alias: "cart" }));
  await q.command("HSET", "meta", "events_bytes", 65_536);
  await q.active(A, "j", "cart");
  expect(
    await q.events(() => q.act("RETRY", { id: A, token: 1, delay_ms: 0, max_attempts: 1, error: "x".repeat(1025) })),
  ).toMatchObject(events);
  expect(await stored()).toMatchObject(events);
});

it.each([
  ["added", () => q.add(C)],
  ["removed", () => q.act("REMOVE", { id: B })],
])("the event '%s' trims those that are too old", async (_, emit) => {
  await q.command("HSET", "meta", "events_bytes", 65_536, "events_ms", 500);
  await q.events(() => q.add(A));
  await q.advance(1);
  await q.add(B);
  await q.advance(500);
  await emit();
  expect(await stored()).toMatchObject([{ job: B }, {}]);
});

it("progress carries the job's alias", async () => {
  await q.active(A, "j", "cart");
  expect(await q.events(() => q.act("PROGRESS", { progress: "40", id: A }))).toEqual([
    { event: "progress", job: A, progress: "40", alias: "cart" },
  ]);
});

it("a drain tells a job's watchers that it is gone", async () => {
  await q.add(A);
  await q.act("OWATCH", { id: A, from: 0, count: 10 });
  expect(await q.published(`watch:${A}`, () => q.act("DRAIN", { budget: 10, lanes: 0 }))).toEqual(["s 1 absent"]);
});

it("a watcher does not end another caller's wait for the result", async () => {
  await q.active(A);
  await q.act("RESULT", { id: A, wait_ms: 500 });
  await q.act("OWATCH", { id: A, from: 0, count: 10 });
  await q.act("COMPLETE", { id: A, token: 1, result: "yes" });
  expect(await q.command("GET", `job:${A}:result`)).toBe("ryes");
});

it.each([
  ["an older entry with a higher tail", `${START - 1}-9`, START, 7],
  ["a lower tail", `${START}-3`, START, 7],
  ["the same ID", `${START}-7`, START, 8],
  ["a newer entry with a lower tail", `${START + 5}-2`, START + 5, 3],
  ["the last tail", `${START}-4194303`, START + 1, 0],
  ["a foreign tail", `${START}-99999999`, START + 1, 0],
])("a record with the tail 7 that follows %s gets the next free ID", async (_, top, ms, sequence) => {
  const record = [idFromParts("EVT", { ms: START, node: 0, sequence: 7 }), START, 7, 1, "kind", "paid"];
  const ids = [sequence, sequence + 1].map((each) => idFromParts("EVT", { ms, node: 0, sequence: each }));
  await q.command("XADD", "stream:log", top, "a", "b");
  expect(await q.act("SAPPEND", { name: "log", rest: [...record, ...record] })).toEqual(ids);
  expect(await q.command("XRANGE", "stream:log", `${ms}-${sequence}`, "+")).toEqual(
    ids.map((id, at) => [`${ms}-${sequence + at}`, ["id", id, "kind", "paid"]]),
  );
});
