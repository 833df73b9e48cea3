/** Advice on jobs that wait. */

import { expect } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { Limiter, RateLimitError } from "../../../../src/index.ts";
import { hang } from "../../features/health/problem-fixture.ts";
import { LANE, MAIL, QUEUE, type Scenario, SHIP } from "./desk.ts";

export const WAITS: Scenario[] = [
  {
    name: "a paused queue and a paused lane are resumed",
    covers: ["The queue is paused.", "The queue is paused:", "The lane is paused.", "Its lane … is paused"],
    async run({ ledger, start, add, advance, cli, status, follow }) {
      start();
      expect(await cli("pause")).toContain("no job starts");
      expect(await cli("pause", "--lane", LANE)).toContain("will not start");
      await cli("explain", await add(MAIL, { lane: LANE }));
      await advance("16m");
      await follow(await status(), "resume");
      expect(ledger).toEqual([]);
      await follow(await status(), "--lane");
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "the lanes that dead jobs hold are opened",
    covers: ["or give that job up with", "To retry every dead job", "is held by job …, which is dead"],
    async run({ queue, ledger, down, start, add, cli, status, follow }) {
      await queue.setLimits({ lanes: { ordered: true } });
      start();
      down.add("mail");
      for (const lane of [LANE, LANE, "b", "b", "c", "c", "d", "d"]) await add(MAIL, { lane });
      await cli("explain", await add(MAIL, { lane: LANE }));
      down.clear();
      await follow(await status(), "remove");
      expect(ledger).toHaveLength(2);
      await follow(await status(), "retry");
      expect(ledger).toHaveLength(4);
      await follow(await status(), "--all");
      expect(ledger).toHaveLength(8);
    },
  },
  {
    name: "a paused worker is resumed",
    covers: [
      "Every worker is paused",
      "All known workers",
      "is paused",
      "was resumed",
      "was already paused",
      "was not paused",
    ],
    async run({ ledger, start, add, advance, cli, status, follow }) {
      const { id } = start();
      await advance("1s");
      await cli("workers", "--pause", id);
      await cli("workers", "--pause", id);
      await cli("explain", await add(MAIL));
      await advance("16m");
      expect(await follow(await status(), "workers")).toContain(id);
      expect(ledger).toEqual([]);
      await cli("workers", "--resume", id);
      await cli("workers", "--resume", id);
      await advance("1m");
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "a lane's mistaken rate limit is lifted",
    covers: ["which also ends a pause", "`echomq resume … --lift", "To lift it"],
    async run({ ledger, work, start, add, cli, status, follow }) {
      let refusals = 2;
      start({
        call: () => (refusals-- > 0 ? Promise.reject(new RateLimitError("3d", { scope: "lane" })) : work("call")()),
      });
      await add("call", { lane: LANE });
      await follow(await cli("resume"), "--lift");
      await cli("pause", "--lane", LANE);
      expect(ledger).toEqual([]);
      await follow(await status(), "--lift");
      expect(ledger).toEqual(["call"]);
    },
  },
  {
    name: "a limiter that was paused by mistake is resumed",
    covers: ["call limiter.resume()"],
    async run({ world, ledger, work, start, add, advance, status }) {
      await using limiter = new Limiter("crm", { connection: world.connection, concurrency: 1 });
      await limiter.pauseFor("20h");
      start({ call: (_, context) => limiter.run(context, work("call")) });
      await add("call");
      await advance("20m");
      await status();
      expect(ledger).toEqual([]);
      await limiter.resume();
      await advance("2s");
      expect(ledger).toEqual(["call"]);
    },
  },
  {
    name: "the job that always gets 429 is cancelled, and not the one that has waited longest",
    covers: ["it holds up the other jobs", "was removed while it waited"],
    async run({ ledger, start, add, advance, sleep, status, follow }) {
      await add(MAIL, { priority: 5 });
      await add("huge");
      start({ huge: () => sleep(200).then(() => Promise.reject(new RateLimitError("3m"))) });
      await advance("16m");
      expect(ledger).toEqual([]);
      await follow(await status(), "cancel");
      await advance("3m");
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "a workflow that always gets 429 is named by the alert, and cancelled as its worker advises",
    covers: ["it holds up the other jobs"],
    async run({ world, ledger, charge, start, add, advance, status, follow }) {
      start({
        order: (_, { step }) => charge(step).then(() => step.run(SHIP, () => Promise.reject(new RateLimitError("3m")))),
      });
      const id = await add("order");
      await add(MAIL);
      await advance("16m");
      expect(await status()).toContain(`refuses job ${id} alone`);
      await follow(world.logger.lines.map(({ message }) => message).join("\n"), "cancel");
      await advance("3m");
      expect(ledger.toSorted()).toEqual(["charge", "mail", "refund"]);
    },
  },
  {
    name: "the limits that hold jobs back are shown",
    covers: ["echomq limits", "The lane is at its"],
    async run({ queue, start, add, advance, status, follow }) {
      const rate = { max: 1, duration: "7h" } as const;
      await queue.setLimits({ lanes: { rate } });
      start();
      await add(MAIL, { lane: LANE });
      await add(MAIL, { lane: LANE });
      await advance("16m");
      expect(await follow(await status(), "lanes")).toContain("rate 1/25200000ms");
      await queue.setLimits({ rate: { max: 1, duration: "9h" } });
      await add(MAIL);
      expect(await follow(await status(), "limits")).toMatch(/9h|32400000/);
    },
  },
  {
    name: "a job that hangs is found and cancelled",
    covers: ["do not keep up", "restart its worker"],
    async run({ ledger, start, add, advance, status, follow }) {
      start({ hang });
      const id = await add("hang");
      await add(MAIL);
      await advance("16m");
      expect(await follow(await status(), "active")).toContain(id);
      await advance("20m");
      await follow(await status(), "cancel");
      await advance("1m");
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "the job that holds an ordered lane is found and cancelled",
    covers: ["The lane is ordered", "End the wait that"],
    async run({ queue, ledger, start, add, advance, sleep, status, follow }) {
      await queue.setLimits({ lanes: { ordered: true } });
      start(
        { slow: (_, { step }) => step.run("work", () => sleep(1_200_000)).then(() => step.wait("approval")) },
        { concurrency: 2 },
      );
      const id = await add("slow", { lane: LANE });
      await add(MAIL, { lane: LANE });
      await advance("16m");
      expect(await follow(await status(), "--lane")).toContain(id);
      await advance("5m");
      const alert = await status();
      expect(await follow(alert, "explain")).toContain("approval");
      await follow(alert, "cancel");
      expect(ledger).toEqual(["mail"]);
    },
  },
  {
    name: "a held scheduler runs again",
    covers: ["skips runs", "If that wait will not end"],
    async run({ queue, ledger, work, start, advance, status, follow }) {
      start({ sync: (_, { step }) => step.run("sync", work("sync")).then(() => step.wait("approval")) });
      await queue.upsertJobScheduler("sync", { every: "1h", overlap: "skip" });
      await advance("4h");
      const alert = await status();
      expect(await follow(alert, "explain")).toContain("approval");
      expect(ledger).toEqual(["sync"]);
      await follow(alert, "cancel");
      await advance("1h");
      expect(ledger).toEqual(["sync", "sync"]);
    },
  },
  {
    name: "only the jobs without a handler are cancelled",
    covers: ["--name … --cancel"],
    async run({ queue, start, add, advance, status, follow }) {
      start();
      await add(`${MAIL}\r`);
      const id = await add(MAIL, { delay: "1d" });
      await advance("11m");
      await follow(await status(), "--cancel");
      expect((await queue.searchJobs({})).jobs).toMatchObject([{ id }]);
    },
  },
  {
    name: "a worker runs a due job, and recovers an expired lease",
    covers: ["a running worker will recover", "it is promoted when", "Nothing is blocking it"],
    async run({ world, queue, ledger, start, add, advance, cli, printed }) {
      const id = await add(MAIL);
      await new Jobs(world.connection).claim(QUEUE, 100);
      await cli("explain", await add(MAIL, { delay: 100 }));
      await cli("explain", id);
      start({}, { concurrency: 5 });
      await advance("2m");
      expect(ledger).toEqual(["mail", "mail"]);
      const next = await add(MAIL, { delay: "1d" });
      printed.push((await Promise.all([queue.promote(next), queue.explain(next)]))[1].text);
      await advance("1s");
      expect(ledger).toEqual(["mail", "mail", "mail"]);
    },
  },
  {
    name: "a duplicate runs after the job that it follows",
    covers: ["It runs after job"],
    async run({ queue, ledger, work, start, add, advance, sleep, cli }) {
      start({ slow: () => sleep(60_000).then(work("slow")) }, { concurrency: 2 });
      const opts = { deduplication: { id: "same", keepLastIfActive: true } };
      await add("slow", opts);
      await add(MAIL, opts);
      await cli("explain", (await queue.searchJobs({ name: MAIL })).jobs[0]!.id);
      await advance("2m");
      expect(ledger).toEqual(["slow", "mail"]);
    },
  },
  {
    name: "a job is delayed, promoted and put first",
    covers: ["is due …", "is now pending", "is not scheduled", "now has priority", "is neither pending"],
    async run({ ledger, start, add, advance, cli }) {
      const late = await add(MAIL, { delay: "1d" });
      await add(MAIL, { priority: 2 });
      const id = await add("sale", { delay: "1d", priority: 3 });
      await cli("delay", late, "5m");
      await cli("promote", id);
      await cli("delay", id, "1d");
      await cli("priority", id, "1");
      start({}, { removeOnComplete: false });
      await advance("4m");
      await cli("priority", id, "0");
      expect(ledger).toEqual(["charge", "ship", "mail"]);
      await advance("1m");
      expect(ledger).toEqual(["charge", "ship", "mail", "mail"]);
    },
  },
  {
    name: "a message arrives once, and reaches a dead job only if it is kept",
    covers: ["has the message", "already had a message", "keeps the message", "the message was not sent"],
    async run({ ledger, down, work, start, add, cli }) {
      start({
        async chat(_, { step }) {
          for (const at of [1, 2, 3, 4]) {
            await step.wait(`wait-${at}`, { for: ["go"] });
            await step.run(`reply-${at}`, work("reply"));
          }
        },
      });
      const id = await add("chat");
      await cli("send", id, "go", "--key", "a");
      await cli("send", id, "go", "--key", "a");
      down.add("reply");
      await cli("send", id, "go");
      down.clear();
      await cli("send", id, "go", "--if-dead", "discard");
      await cli("send", id, "go");
      expect(ledger).toEqual(["reply"]);
      await cli("retry", id);
      expect(ledger).toEqual(["reply", "reply", "reply"]);
    },
  },
];
