/** Every removal by tag or lane halts its jobs, and one over several states follows those that move. */

import { expect, it } from "vitest";
import { defineQueue, type Queue, UnrecoverableError } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { bulkPages } from "../../integrations/dashboard/bulk-fixture.ts";

const ACME = { lane: "acme", tags: ["acme"] };

async function setup(length: number, opts = {}) {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  await queue.addBulk(Array.from({ length }, () => ({ name: "mail", data: {}, opts: { ...ACME, ...opts } })));
  const ran: string[] = [];
  const start = async () => {
    world.worker("q", ({ name }) => void ran.push(name));
    await world.advance(100);
  };
  /** Runs `meanwhile` once, before the call's first command of that name. */
  const before = (command: string, meanwhile: () => Promise<unknown>) => {
    const { connection } = world;
    const act = connection.act.bind(connection);
    connection.act = async (name, keys, args) => {
      if (name === command) {
        connection.act = act;
        await meanwhile();
      }
      return await act(name, keys, args);
    };
  };
  return { world, queue, ran, start, before };
}

it.each([
  ["clean", "CLEAN", (queue: Queue) => queue.clean({ state: "pending", lane: "acme" })],
  ["a lane's drain", "GDRAIN", (queue: Queue) => queue.lane("acme").drain()],
])("%s starts none of its jobs", async (_, command, remove) => {
  const { queue, ran, start, before } = await setup(5);
  before(command, start);
  await remove(queue);
  expect([ran, await queue.count()]).toEqual([[], 0]);
});

it.each([{ lane: "acme" }, { tag: "acme" }])(
  "the dashboard halts %o between its pages, and no longer",
  async (filter) => {
    const { world, queue, ran, start } = await setup(1200);
    const { open } = await bulkPages(world, { queues: ["q"] });
    const { confirm } = await open({ change: "remove", filter: { ...filter, state: "pending" } });
    let started: Promise<unknown> | undefined;
    await confirm(() => {
      started ??= start();
      return started;
    });
    await queue.add("next", {}, ACME);
    await world.advance(10);
    expect(ran).toEqual(["next"]);
  },
);

it.each(
  [{ lane: "acme" }, { tag: "acme" }, { name: "mail" }].flatMap((filter) => [{ filter }, { filter, limit: 999 }]),
)("removeJobs follows a job that is retried meanwhile, with %o", async ({ filter, ...options }) => {
  const { world, queue, before } = await setup(1);
  const worker = world.worker("q", () => Promise.reject(new UnrecoverableError("No"))).on("failed", () => {});
  await world.advance(10);
  await worker.close();
  await queue.add("mail", {}, { tags: ACME.tags, delay: "1h" });
  await queue.add("mail", {}, { lane: ACME.lane, delay: "1h" });
  before("CLEAN", () => queue.retryJobs({}));
  await queue.removeJobs({ ...filter, state: ["pending", "scheduled", "dead"] }, options);
  expect((await queue.searchJobs(filter)).jobs).toEqual([]);
});

it("removeJobs follows a job that dies after it was read", async () => {
  const { world, queue, before } = await setup(1);
  before("CLEAN", async () => {
    world.worker("q", () => Promise.reject(new UnrecoverableError("No"))).on("failed", () => {});
    await world.advance(10);
  });
  expect(await queue.removeJobs({ name: "mail", state: ["pending", "dead"] })).toBe(1);
});

it("removeJobs takes a job that a worker was moving to its lane", async () => {
  const { world, before } = await setup(0);
  const [isClaimed, mayMove] = [Promise.withResolvers<undefined>(), Promise.withResolvers<undefined>()];
  let isSlow = false;
  const validate = async (value: unknown) => {
    if (isSlow) {
      isClaimed.resolve(undefined);
      await mayMove.promise;
    }
    return { value };
  };
  const data = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const mail = defineQueue("q", { jobs: { mail: { data } }, lane: () => "acme" });
  await world.queue("q").add("mail", {});
  const ran: string[] = [];
  // The job is active when the removal first tries it, and in its lane right afterwards.
  before("CLEAN", async () => {
    isSlow = true;
    world.worker(mail, ({ id }) => void ran.push(id));
    await isClaimed.promise;
  });
  const { connection } = world;
  const command = connection.command.bind(connection);
  connection.command = async (args) => {
    if (isSlow && args[0] === "PUBLISH") {
      isSlow = false;
      mayMove.resolve(undefined);
      await world.advance(10);
    }
    return await command(args);
  };
  expect(await world.queue(mail).removeJobs({ lane: "acme", state: "pending" })).toBe(1);
  await world.advance("1m");
  expect(ran).toEqual([]);
});
