/** The step commands skip the lane settings that a queue lacks. These cases give it one at a time. */

import { describe, expect, it } from "vitest";
import { A, NEVER } from "../raw-queue.ts";
import { useStoreScene } from "../store-scene.ts";

const q = useStoreScene();

const suspend = () => q.act("SPARK", { id: A, token: 1, version: 0, due: NEVER, children: 0, messages: "go" });
const send = () => q.act("SSEND", { id: A, name: "go", data: "", key: "" });

/** The writes that keep lane `a` from being served. */
const BLOCKS = {
  paused: () => q.command("SADD", "paused", "a"),
  rest: () => q.command("ZADD", "rest", NEVER, "a"),
  glimit: () => Promise.all([q.command("HSET", "glimit", "a", 2), q.command("HSET", "gactive", "a", 2)]),
};

it.each(Object.entries(BLOCKS))("a message leaves a lane off the ring if only `%s` blocks it", async (_, block) => {
  await q.started(A, "g", "a");
  await suspend();
  await block();
  await send();
  expect([await q.members("g:a:pending"), await q.list("ring")]).toEqual([[A], []]);
});

it.each([
  ["SADD", "gordered", ["a"]],
  ["HSET", "meta", ["lane_ordered", "1"]],
])("a suspended job keeps a lane that only %s %s has ordered", async (command, key, values) => {
  await q.started(A, "g", "a");
  await q.command(command, key, ...values);
  await suspend();
  expect([await q.field(A, "held"), await q.hash("gactive")]).toEqual(["1", { a: "1" }]);
});

describe.each([false, true])("with other lane settings: %s", (hasOthers) => {
  const KEYS = [...Object.keys(BLOCKS), "gactive", "ring", "g:a:pending"];

  async function expectUnchanged(key: string, call: () => Promise<unknown>): Promise<void> {
    if (hasOthers) for (const block of Object.values(BLOCKS)) await block();
    await q.command("SET", key, "damaged");
    const read = () => Promise.all([q.hash(`job:${A}`), q.journal(A), q.members("active"), q.members("schedule")]);
    const before = await read();
    await expect(call()).rejects.toThrow("WRONGTYPE");
    expect(await read()).toEqual(before);
  }

  it.each(KEYS)("a damaged `%s` fails a suspension before its first write", async (key) => {
    await q.started(A, "g", "a");
    await expectUnchanged(key, suspend);
  });

  it.each(KEYS)("a damaged `%s` fails a message before its first write", async (key) => {
    await q.started(A, "g", "a");
    await suspend();
    await expectUnchanged(key, send);
  });
});
