/** What `echomq resume` says about a rate limit, and what `--lift-rate-limit` ends. */

import { expect, it, onTestFinished } from "vitest";
import { EchoMQError, RateLimitError } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { run } from "../run.ts";
import { lasting, setupStore } from "../store.ts";

it.each([
  ["queue", false],
  ["queue", true],
  ["lane", false],
  ["lane", true],
] as const)(
  "the command that resume prints lifts the back-off of a %s (with a rate: %s)",
  { tags: "slow" },
  async (scope, hasRate) => {
    const world = createTestWorld();
    onTestFinished(() => world.close());
    const env = { ECHOMQ_URL: "valkey://store" };
    const echomq = async (line: string) => {
      const { out } = await run(line.split(" "), {
        env,
        openEngine: ({ logger }) => lasting(world.connection, logger),
      });
      await world.clock.advance("1s");
      return out;
    };
    const queue = world.queue("api");
    const rate = { max: 2, duration: "1h" } as const;
    if (hasRate) await (scope === "lane" ? queue.lane("acme").rate(rate) : queue.setLimits({ rate }));
    let calls = 0;
    world.worker("api", () => ++calls === 1 && Promise.reject(new RateLimitError("3d", { scope })));
    for (const name of ["a", "b", "c"]) await queue.add(name, {}, { lane: "acme" });
    await world.clock.advance("1s");

    const [, lift] = /still held for 2d 23h by a RateLimitError. To lift it: echomq (.*)/.exec(
      await echomq("resume api"),
    )!;
    expect(JSON.parse(await echomq("resume api --lane acme --json"))).toMatchObject({
      rateLimits: [{ isBackOff: true }],
    });
    await echomq("resume api --lane other --lift-rate-limit");
    expect(calls).toBe(1);

    await echomq(lift!.replace("--lane acme", "--lane other --lane acme --lane third"));
    expect(calls).toBe(hasRate ? 2 : 4);
    expect(await echomq("resume api --lane acme")).toMatch(
      hasRate ? /by its configured rate\n$/ : /^resumed the lane acme\n$/,
    );
    expect((await queue.doctor()).findings).toEqual([]);
  },
);

it.each(["queue", "lane"] as const)("resuming a %s in code warns only while its back-off holds", async (scope) => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("api");
  const target = scope === "lane" ? queue.lane("acme") : queue;
  let calls = 0;
  world.worker("api", () => ++calls === 1 && Promise.reject(new RateLimitError("40s", { scope })));
  await queue.setLimits({ rate: { max: 2, duration: "1h" } });
  for (const name of ["a", "b"]) await queue.add(name, {}, { lane: "acme" });
  await world.clock.advance("10s");
  await target.resume();
  await world.clock.advance("1m");
  await target.resume();
  const warnings = world.logger.lines.filter(({ message }) => message.includes("--lift-rate-limit"));
  expect(warnings).toMatchObject([{ message: expect.stringMatching(`still holds the ${scope}.* for 30`) }]);
});

it("resumes for a user who may not read rate limits", async () => {
  const store = setupStore();
  await store.queue.pause();
  failCalls(store.engine, "command", {
    error: new EchoMQError("permission", "NOPERM"),
    only: ([name]) => name === "ZSCORE",
  });
  expect([(await store.run(["resume", "mail"])).out, await store.queue.isPaused()]).toEqual(["resumed\n", false]);
});
