/** The recipe for a daily digest puts each event in exactly one mail, also around the time of sending. */

import { expect, it } from "vitest";
import { type Handlers, Worker } from "../../../src/index.ts";
import { blocksOf } from "./page.ts";
import { pageFixture } from "./page-fixture.ts";

const [code = ""] = blocksOf("docs/recipes/daily-digest.md")[0]!.code.split("// Try it");
/** 07:00 in Berlin on the world's first day. */
const MORNING = Date.UTC(2026, 0, 1, 6);
const DAY = 86_400_000;

interface Recipe {
  handlers: Handlers;
  notify: (user: string, event: { id: string; text: string }) => Promise<unknown>;
}

/** Each mail takes a minute to send. */
async function startRecipe() {
  const { world, launch } = pageFixture<Recipe>(code, ["handlers", "notify"]);
  const mails: [at: string, text: string][] = [];
  const { handlers, notify, connection } = await launch((work) => ({
    queue: world.queue("digests"),
    async sendMail(_user: string, text: string) {
      mails.push([new Date(world.clock.now()).toISOString().slice(0, 13), text]);
      await work("mail", 60_000);
    },
  }));
  return {
    mails,
    startWorker: () => new Worker("digests", handlers, { connection }),
    notify: (text: string) => notify("ada", { id: text, text }),
    until: (time: number) => world.clock.advanceTo(time),
  };
}

it("keeps an event that arrives during the mail for the next day, and sends no empty digest", async () => {
  const { mails, startWorker, notify, until } = await startRecipe();
  startWorker();
  await notify("early");
  await until(MORNING + 30_000);
  await notify("late");
  await until(MORNING + 3 * DAY);
  expect(mails).toEqual([
    ["2026-01-01T06", "early"],
    ["2026-01-02T06", "late"],
  ]);
});

it("sends an overdue digest when a worker returns, without the events since 07:00", async () => {
  const { mails, startWorker, notify, until } = await startRecipe();
  await notify("first");
  await notify("second");
  await until(MORNING + DAY / 4);
  await notify("late");
  startWorker();
  await until(MORNING + 2 * DAY);
  expect(mails).toEqual([
    ["2026-01-01T12", "first, second"],
    ["2026-01-02T06", "late"],
  ]);
});

it("sends 200 events early, and the rest in the morning", async () => {
  const { mails, startWorker, notify, until } = await startRecipe();
  const events = Array.from({ length: 202 }, (_, number) => String(number));
  for (const event of events) await notify(event);
  startWorker();
  await until(MORNING + DAY);
  expect(mails).toEqual([
    ["2026-01-01T00", events.slice(0, 200).join(", ")],
    ["2026-01-01T06", "200, 201"],
  ]);
});
