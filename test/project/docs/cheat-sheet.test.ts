/** Every call that the cheat sheet recommends exists. Its example runs with the other samples. */

import { expect, it } from "vitest";
import * as echomq from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { readText } from "../tidy/repository.ts";

const PAGE = readText("docs/start/cheat-sheet.md");
const advice = [...PAGE.matchAll(/^\| .+? \| (.+) \|$|^- .*(?:\n {2}.*)*/gm)]
  .map(([line, cell]) => cell ?? line)
  .join("\n");

it("recommends only members and exports that exist", async () => {
  const shop = echomq.defineQueue("shop", { workflows: { order: { opts: { removeOnComplete: false } } } });
  const world = createTestWorld();
  const queue = world.queue(shop);
  const owners: Record<string, object | undefined> = { queue };
  world.worker(
    shop,
    shop.handlers({ order: (_job, { step }) => Promise.resolve(void Object.assign(owners, { step })) }),
  );
  const { id } = await queue.add("order", {});
  await world.drain();
  owners["job"] = await queue.getJob(id);
  await world.close();

  const members = [...advice.matchAll(/\b(queue|job|step)\.(\w+)/g)];
  const exported = advice.match(/(?<=`|throw |new )(?:[A-Z]\w+|snooze)/g) ?? [];
  expect([members.length > 10, exported.length > 3]).toEqual([true, true]);
  expect(members.filter(([, owner = "", name = ""]) => !(name in owners[owner]!)).map(([call]) => call)).toEqual([]);
  expect(exported.filter((name) => !(name in echomq))).toEqual([]);
});

it.each([
  ["repeat", "queue.syncJobSchedulers", (queue: echomq.Queue) => queue.add("a", {}, { repeat: {} } as object)],
  ["limiter", "limits: { rate", () => new echomq.Queue("shop", { limiter: {} } as object)],
  ["limiter", "limits: { rate", () => new echomq.Worker("shop", () => {}, { limiter: {} } as object)],
])("gives the same advice for %s as the error does", async (option, call, misuse) => {
  await using world = createTestWorld();
  expect(PAGE.split("\n").find((line) => line.startsWith(`| \`${option}\``))).toContain(call);
  await expect(Promise.resolve(world.queue("shop")).then<unknown>(misuse)).rejects.toThrow(call);
});
