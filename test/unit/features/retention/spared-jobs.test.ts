/** Which dead jobs a retention count spares. */

import { expect, it, onTestFinished } from "vitest";
import { UnrecoverableError, type WorkerOptions } from "../../../../src/index.ts";
import { failing } from "../steps/step-functions.ts";
import { type Added, QUEUE, WorkerFixture } from "../worker/worker-fixture.ts";

function setup() {
  const world = new WorkerFixture();
  onTestFinished(() => world.closeAll());
  const kill = async (options: WorkerOptions, ...jobs: Added[]) => {
    const ids = await world.add(...jobs);
    const worker = world.worker(
      {
        default: failing("no"),
        order: (_, { step }) =>
          step.run("a", failing("no"), { undo: () => Promise.reject(new UnrecoverableError("no")) }),
      },
      { attempts: 1, ...options },
    );
    await world.advance(1000);
    await Promise.all([worker.close(), world.advance(1)]);
    return ids;
  };
  /** Stands for 10,000 newer deaths. */
  const fill = () => {
    const members = Array.from({ length: 10_000 }, (_, at) => [
      String(world.ports.clock.now()),
      `JOB${String(at).padStart(11, "0")}`,
    ]);
    return world.engine.store.command(["ZADD", `emq:{${QUEUE}}:dead`, ...members.flat()]);
  };
  const states = (ids: string[]) => Promise.all(ids.map((id) => world.jobs.getState(QUEUE, id)));
  return { world, kill, fill, states };
}

it.each([
  [{}, "dead"],
  [{ removeOnFail: 10_000 }, "absent"],
  [{ removeOnFail: 5 }, "absent"],
])(
  "with %o, a job with a larger count is %s, and kept jobs and a failed clean-up stay",
  { tags: "slow" },
  async (options, state) => {
    const { world, kill, fill, states } = setup();
    const own = [false, 20_000, { age: "30d" }].map((removeOnFail) => ({ opts: { removeOnFail } }));
    const asked = [...(await kill({}, ...own)), ...(await kill({ removeOnFail: false }))];
    const others = await kill({}, { name: "order" }, {}, { opts: { removeOnFail: 500 } });
    await fill();
    await world.advance(8 * 86_400_000);
    await kill(options);
    expect(await states([...asked, ...others])).toEqual(["dead", state, "dead", "dead", "dead", "absent", "absent"]);
  },
);

it("trims behind more spared jobs than one call reads, also after some are removed", { tags: "slow" }, async () => {
  const { world, kill, states } = setup();
  const kept = await kill({}, ...Array.from({ length: 60 }, () => ({ name: "order" })));
  for (const removed of [kept.shift()!, kept.shift()!, kept.pop()!]) {
    await world.jobs.removeJob(QUEUE, removed);
    const ids = await kill({ removeOnFail: 2 }, ...Array.from({ length: 8 }, () => ({})));
    expect((await states(ids)).filter((state) => state === "dead")).toHaveLength(2);
  }
  expect([new Set(await states(kept)), await world.violations()]).toEqual([new Set(["dead"]), []]);
});
