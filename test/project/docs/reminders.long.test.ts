/** The samples of reminders with an expiry, through crashes and outages. */

import { expect, it } from "vitest";
import { type Handler, type Handlers, Worker } from "../../../src/index.ts";
import { blocksOf } from "./page.ts";
import { pageFixture } from "./page-fixture.ts";

const DAY = 86_400_000;
const [code = ""] = blocksOf("docs/recipes/reminders.md")[0]!.code.split("// Try it");
const REMINDERS = ["7: Days left: 7", "11: Days left: 3", "13: Days left: 1"];

async function invite(guests: readonly string[]) {
  const { world, launch } = pageFixture<{ handlers: Handlers }>(code, ["handlers"]);
  const startedAt = world.clock.now();
  const provider = { isDown: false, replyMs: 1000, calls: 0, mails: new Map<string, { to: string; text: string }>() };
  async function startWorker() {
    const { handlers, connection, crash } = await launch((work) => ({
      async sendMail(to: string, subject: string, key: string) {
        if (provider.isDown) throw new Error("HTTP 503");
        provider.calls++;
        const text = `${Math.floor((world.clock.now() - startedAt) / DAY)}: ${subject}`;
        if (!provider.mails.has(key)) provider.mails.set(key, { to, text });
        await work("mail", provider.replyMs);
      },
    }));
    const worker = new Worker("invitations", handlers, { connection, concurrency: 10 });
    return () => {
      crash();
      void worker.close({ timeout: 0 }).catch(() => {});
    };
  }
  const queue = world.queue("invitations");
  for (const to of guests) await queue.add("invite", { to, expiresAt: startedAt + 14 * DAY }, { jobId: to });
  return {
    provider,
    startWorker,
    crash: await startWorker(),
    accept: (guest: string) => queue.send(guest, "accept", {}),
    untilDay: (day: number, ms = 0) => world.clock.advanceTo(startedAt + day * DAY + ms),
    mailsTo: (guest: string) => [...provider.mails.values()].filter(({ to }) => to === guest).map(({ text }) => text),
  };
}

it("sends each mail once and on its day, although a worker crashes while it sends", async () => {
  const silent = Array.from({ length: 30 }, (_, at) => `guest-${at}`);
  const { provider, startWorker, crash, accept, untilDay, mailsTo } = await invite(["early", "late", ...silent]);
  await accept("early");
  await untilDay(7, 1500);
  crash();
  await startWorker();
  await untilDay(14, -60_000);
  await accept("late");
  await untilDay(15);
  expect(mailsTo("early")).toEqual(["0: Welcome"]);
  expect(mailsTo("late")).toEqual([...REMINDERS, "13: Welcome"]);
  for (const guest of silent) expect(mailsTo(guest)).toEqual([...REMINDERS, "14: Expired"]);
  expect(provider.calls).toBeGreaterThan(provider.mails.size);
});

it("keeps the invitation open when a reminder fails for good", async () => {
  const { provider, untilDay, mailsTo } = await invite(["ada"]);
  provider.isDown = true;
  await untilDay(8);
  provider.isDown = false;
  await untilDay(15);
  expect(mailsTo("ada")).toEqual([...REMINDERS.slice(1), "14: Expired"]);
});

it("after days without a worker, sends only the current reminder, unless the guest accepted before it", async () => {
  const { startWorker, crash, accept, untilDay, mailsTo } = await invite(["ada", "bob"]);
  await untilDay(1);
  crash();
  await untilDay(9);
  await accept("bob");
  await untilDay(11.25);
  await startWorker();
  await untilDay(12);
  expect([mailsTo("ada"), mailsTo("bob")]).toEqual([["11: Days left: 3"], ["11: Welcome"]]);
});

it("judges an answer by when it was sent, if no worker runs at the expiry", async () => {
  const { startWorker, crash, accept, untilDay, mailsTo } = await invite(["ada", "bob"]);
  await untilDay(1);
  crash();
  await untilDay(13.5);
  await accept("ada");
  await untilDay(14.5);
  await accept("bob");
  await startWorker();
  await untilDay(15);
  expect([mailsTo("ada"), mailsTo("bob")]).toEqual([["14: Welcome"], ["14: Expired"]]);
});

it("expires on time while a reminder hangs", async () => {
  const { provider, untilDay, mailsTo } = await invite(["ada"]);
  await untilDay(12);
  provider.replyMs = 2 * DAY;
  await untilDay(14, 600_000);
  expect(mailsTo("ada")).toEqual([...REMINDERS, "14: Expired"]);
});

it.each([
  { what: "a reminder", crashDay: 1 },
  { what: "a reminder's retry", crashDay: 7 },
])("does not remind a guest who accepted while $what waited for a worker", async ({ crashDay }) => {
  const { provider, startWorker, crash, accept, untilDay, mailsTo } = await invite(["ada", "bob"]);
  provider.isDown = true;
  await untilDay(crashDay, 60_000);
  crash();
  provider.isDown = false;
  await untilDay(7.125);
  await accept("bob");
  await untilDay(7.25);
  await startWorker();
  await untilDay(8);
  expect([mailsTo("ada"), mailsTo("bob")]).toEqual([["7: Days left: 7"], ["7: Welcome"]]);
});

it.each([
  { day: 4, expected: "approve" },
  { day: 6, expected: undefined },
])("the guide's deadline of five days holds without a worker: an approval on day $day", async ({ day, expected }) => {
  const sample = blocksOf("docs/guide/workflow-messages.md").find((block) => block.code.includes("function review("))!;
  const { world, launch } = pageFixture<{ review: Handler }>(sample.code, ["review"]);
  const { review } = await launch(() => ({ remind: () => {} }));
  const queue = world.queue("expenses");
  const job = await queue.add("review", {});
  const worker = world.worker("expenses", { review });
  await world.clock.advance("1d");
  await worker.close();
  await world.clock.advance((day - 1) * DAY);
  await queue.send(job.id, "approve", {});
  await world.clock.advance("3d");
  world.worker("expenses", { review });
  await world.drain();
  expect((await job.result())?.name).toBe(expected);
});
