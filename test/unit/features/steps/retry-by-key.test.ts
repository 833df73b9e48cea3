/** The jobs that `send` has added under one `jobId` run one at a time, also after a retry. */

import { expect, it, vi } from "vitest";
import { stepWorld } from "./step-world.ts";

/** Each message takes a second. A job ends 5 s after its last one, and reads nothing in the last 3 s. */
async function afterOutage(failing: "open" | "credit" = "credit") {
  let isDown = true;
  const log: string[] = [];
  const warn = vi.fn();
  const work = (name: string, line?: string) => () => {
    if (isDown && name === failing) throw new Error("down");
    if (line !== undefined) log.push(line);
  };
  const site = stepWorld(
    async (_, { step }) => {
      await step.run("open", work("open"));
      for (let i = 0; ; i++) {
        const message = await step.wait(`next-${i}`, { for: "credit", timeout: "2s" });
        if (message === undefined) return await step.sleep("linger", "3s");
        await step.run(`begin-${i}`, work("credit", `(${String(message.data)}`));
        await step.sleep(`work-${i}`, "1s");
        await step.run(`end-${i}`, work("credit", ")"));
      }
    },
    { worker: { concurrency: 5 }, queue: { logger: { debug() {}, info() {}, warn, error() {} } } },
  );
  const add = { name: "flow", opts: { attempts: 1 } };
  const send = (n: number) => site.queue.send("ada", "credit", n, { add, key: String(n) });
  for (const n of [1, 2, 3]) {
    await send(n);
    await site.world.clock.advance(10);
  }
  isDown = false;
  const [first = "", second = ""] = (await site.queue.searchJobs({ state: "dead" })).jobs.map(({ id }) => id);
  const handled = async () => {
    await site.world.clock.advance("1m");
    return log.join("");
  };
  return { ...site, send, first, second, handled, warn };
}

it("one bulk retry handles the messages in turn, and knows their keys meanwhile", async () => {
  const { queue, send, first, handled, warn } = await afterOutage();
  expect(await queue.retryJobs({})).toBe(3);
  expect([(await queue.getJob("ada"))?.id, await send(3)]).toEqual([first, "duplicate"]);
  expect(await handled()).toBe("(1)(2)(3)");
  expect(warn).toHaveBeenCalledOnce();
});

it("a retried job waits for a newer one, and says so", async () => {
  const { queue, send, first, handled, warn } = await afterOutage();
  await send(4);
  await queue.retry(first);
  expect(await handled()).toBe("(4)(1)");
  expect(warn.mock.calls.join()).toContain('waits for the unfinished job "ada"');
});

it("a retried job gets new messages, after those that the last dead job left", async () => {
  const { queue, send, first, handled } = await afterOutage("open");
  await queue.retry(first);
  expect([await send(2), await send(4)]).toEqual(["duplicate", "sent"]);
  expect(await handled()).toBe("(1)(2)(3)(4)");
});

it.each([
  [false, "(1)(2)(4)"],
  [true, "(1)(4)"],
])("unread messages go to the waiting job; cancelled: %s", async (isCancelled, expected) => {
  const { queue, world, send, second, handled } = await afterOutage();
  await queue.retryJobs({}, { limit: 2 });
  if (isCancelled) await queue.cancel(second);
  await world.clock.advance("4s");
  await send(4);
  expect(await handled()).toBe(expected);
});

it("removing a waiting job does not start the one behind it", async () => {
  const { queue, second, handled } = await afterOutage();
  await queue.retryDead();
  await queue.remove(second);
  expect(await handled()).toBe("(1)(3)");
});
