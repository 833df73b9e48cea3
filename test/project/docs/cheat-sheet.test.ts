/** Every call that the cheat sheet recommends exists. Its example runs with the other samples. */

import { expect, it } from "vitest";
import * as echomq from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { readText } from "../tidy/repository.ts";

const PAGE = readText("docs/start/cheat-sheet.md");
const advice = [...PAGE.matchAll(/^\| .+? \| (.+) \|$|^- .*/gm)].map(([line, cell]) => cell ?? line).join("\n");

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

it("stays near 1,000 tokens, at about 3.5 characters each", () => {
  expect(PAGE.length).toBeLessThan(3800);
});
