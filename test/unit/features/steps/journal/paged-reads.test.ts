/** A large journal or mailbox that is read in parts gives what a whole read would. */

import { describe, expect, it, vi } from "vitest";
import { readJournal, readOutline } from "../../../../../src/features/steps/journal/journal-reader.ts";
import { StepCommands } from "../../../../../src/features/steps/journal/step-commands.ts";
import { loggedShop } from "../logged-shop.ts";

/** Stores a result of the size that each message asks for. It has had two such messages, and one that stays unread. */
async function large() {
  const site = loggedShop({
    async flow(step) {
      await step.run("early", () => "e".repeat(200));
      for (let at = 0; ; at++) {
        const { data } = await step.wait<{ go: number }>(`go-${at}`, { for: "go" });
        await step.run(`page-${at}`, () => "x".repeat(data));
      }
    },
  });
  const id = await site.run();
  const go = (bytes: number) => site.settled(site.queue.send(id, "go", bytes));
  await go(33_000);
  await site.queue.send(id, "other", 1);
  await go(300);
  const commands = new StepCommands(site.engine, { id, queueName: "q" });
  const edit = (verb: string, ...args: string[]) => site.engine.command([verb, `emq:{q}:job:${id}:steps`, ...args]);
  return { ...site, id, go, commands, edit };
}

async function found<Read>(reading: Promise<Read | "gone">): Promise<Read> {
  const read = await reading;
  return read === "gone" ? expect.unreachable() : read;
}

it("an outline has the size of each long result, and follows a step that is redone", async () => {
  const { commands, queue, id, go, settled } = await large();
  const outline = async () => {
    const { entries, messages } = (await found(readOutline(commands))).journal;
    expect(messages).toMatchObject([{ name: "other" }]);
    return ["early", "page-0", "page-1"].map((name) => entries.get(name)?.result ?? entries.get(name)?.resultBytes);
  };
  expect(await outline()).toEqual([202, 33_002, 302]);
  await settled(queue.cancel(id));
  await settled(queue.retry(id, { fromStep: "go-1", messages: "discard" }));
  await go(2);
  expect(await outline()).toEqual([202, 33_002, '"xx"']);
});

it("an outline ignores the header copies after an older worker's write", async () => {
  const { commands, edit } = await large();
  await edit("HSET", "w:index", "1", "w:h:s:early", '{"kind":"run","state":"failed"}');
  expect((await found(readOutline(commands))).journal.entries.get("early")?.state).toBe("completed");
});

type Site = Awaited<ReturnType<typeof large>>;

it.each<[string, (site: Site, copy: Map<string, string>) => Promise<unknown>, boolean]>([
  ["new steps and messages", ({ go, queue, id }) => go(400).then(() => queue.send(id, "other", 2)), true],
  [
    "discarded steps",
    ({ queue, id, settled }) =>
      settled(queue.cancel(id)).then(() => settled(queue.retry(id, { fromStep: "go-1", messages: "discard" }))),
    true,
  ],
  [
    "a gap in the log",
    ({ go, edit }, copy) => go(400).then(() => edit("HDEL", `w:log:${Number(copy.get("writes")) + 2}`)),
    false,
  ],
  [
    "a log entry of another write",
    ({ go, edit }, copy) =>
      go(400).then(() =>
        edit("HSET", `w:log:${Number(copy.get("writes")) + 2}`, `${Number(copy.get("writes")) + 2}000 x`),
      ),
    false,
  ],
  [
    "a failover that has replaced its last write",
    ({ edit }, copy) => edit("HSET", `w:log:${copy.get("writes")}`, `${copy.get("writes")} other`),
    false,
  ],
  ["a failover that has lost writes", (_, copy) => Promise.resolve(copy.set("writes", "99")), false],
])("a cached journal is up to date after %s", async (_, change, isReused) => {
  const site = await large();
  const { commands } = site;
  const copy = new Map((await found(readJournal(commands))).fields);
  await change(site, copy);
  const reads = vi.spyOn(commands, "readFields");
  const { journal, fields } = await found(readJournal(commands, copy));
  const whole = (await found(commands.read())).journal;
  expect([journal.entries, journal.messages]).toEqual([whole.entries, whole.messages]);
  expect([fields !== undefined, reads.mock.calls.flat(2).includes("s:page-0")]).toEqual([true, !isReused]);
});

it("a read starts over if the job runs between its pages", async () => {
  const { commands, go } = await large();
  const listed = await commands.listFields();
  vi.spyOn(commands, "listFields").mockImplementationOnce(() => go(3).then(() => listed));
  expect((await found(readJournal(commands))).journal.entries.get("page-2")?.result).toBe('"xxx"');
});

it("many fields are scanned to the last page, or listed at once if the scan is refused", async () => {
  const { commands, engine } = await large();
  const all = await commands.listFields();
  const command = vi
    .spyOn(engine, "command")
    .mockResolvedValueOnce(["7", ["a", "b"]])
    .mockResolvedValueOnce(["0", ["b", "c"]]);
  expect(await commands.listFields(2001)).toEqual(["a", "b", "c"]);
  expect(command.mock.calls.map(([args]) => args[2])).toEqual(["0", "7"]);
  command.mockRejectedValueOnce(new Error("NOPERM"));
  expect(await commands.listFields(2001)).toEqual(all);
});

describe("a backlog with several names", () => {
  const names = "ä ä ä b ä b b c ä c b ä ä".split(" ");

  it.each([
    ["one job", 13],
    ["successors", 3],
  ])("reaches the waits of %s in order", { tags: "slow" }, async (_, perJob) => {
    const wanted = names.toSorted();
    const taken: unknown[] = [];
    const { queue, world } = loggedShop({
      async flow(step) {
        const from = await step.run("from", () => taken.length);
        for (const [at, name] of wanted.slice(from, from + perJob).entries()) {
          const { data } = await step.wait(`next-${at}`, { for: name });
          await step.run(`note-${at}`, () => taken.push(Number(data)));
          if (at % 3 === 1) await step.sleep(`nap-${at}`, 1);
        }
      },
    });
    for (const [at, name] of names.entries())
      await queue.send("ada", name, String(at).padEnd(2000), { add: { name: "flow", opts: { delay: 1 } } });
    await world.clock.advance(50);
    expect(taken).toEqual([3, 5, 6, 10, 7, 9, 0, 1, 2, 4, 8, 11, 12]);
  });
});
