/** Lane defaults and exemptions, scheduler settings, positions in a stream, and the doctor's advice on memory. */

import { describe, expect, it } from "vitest";
import { memoryAdvice } from "../../../../src/cli/queue/memory-advice.ts";
import { memoryLines } from "../../../../src/cli/queue/memory-report.ts";
import type { Engine } from "../../../../src/core/engine/engine.ts";
import { Streams } from "../../../../src/features/stream/stream-commands.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { firstRecordIdAt } from "../../../../src/protocol/record-id.ts";
import { fakeHost } from "../fake-host.ts";
import { start } from "../start.ts";
import { setupStore } from "../store.ts";

function setup() {
  const store = setupStore();
  return { ...store, echomq: (line: string) => store.run(line.split(" ")) };
}

describe("limits", () => {
  it("sets the caps and lane defaults, which a lane can override, be exempt from and return to", async () => {
    const { echomq, queue } = setup();
    const defaults = "--lane-concurrency 2 --lane-rate 5/s --lane-max-waiting 7";
    expect((await echomq(`limits mail --max-waiting 50 --fairness slots ${defaults}`)).out.split("\n")).toEqual([
      "at once  no limit",
      "rate     no limit",
      "cap      50",
      "fairness slots",
      "per lane 2 at once; 5 in 1000 ms, window; cap 7",
      "",
    ]);
    const settingsAfter = async (flags: string) => {
      await echomq(`limits mail --lane acme ${flags}`);
      const { rate, maxWaiting } = await queue.lane("acme").status();
      return [rate?.max, maxWaiting];
    };
    expect(await settingsAfter("--max-waiting 3")).toEqual([5, 3]);
    expect(await settingsAfter("--rate 10/2s")).toEqual([10, 3]);
    expect((await echomq("lanes mail --sort turn")).out).toBe(
      "acme  0 pending  0 active  limit 2  rate 10/2000ms  cap 3\n",
    );
    expect(await settingsAfter("--rate unlimited --max-waiting unlimited")).toEqual([undefined, undefined]);
    expect(await settingsAfter("--rate none --max-waiting none")).toEqual([5, 7]);
    expect(JSON.parse((await echomq("limits mail --json")).out)).toMatchObject({
      concurrency: null,
      rate: null,
      maxWaiting: 50,
    });
  });

  it.each([
    [2, "--algorithm bucket", true],
    [2, "--algorithm bucket --burst 3", false],
    [10, "--algorithm bucket", false],
  ])("for a bucket of %i, a new rate with %s warns of a reset: %s", async (burst, flags, isWarned) => {
    const { echomq, queue } = setup();
    await queue.setLimits({ rate: { max: 10, duration: "1s", algorithm: "bucket", burst } });
    const { code, err } = await echomq(`limits mail --rate 20/1s ${flags}`);
    expect([code, err.includes("the rate was")]).toEqual([0, isWarned]);
  });

  it.each(["--lane acme", "--job-name sms"])("%s needs --rate", async (flags) => {
    const err = expect.stringContaining("need --rate");
    expect(await setup().echomq(`limits mail ${flags}`)).toEqual({ code: 2, out: "", err });
  });
});

describe("repeat", () => {
  it("names every setting that a replacement resets, as its flag takes it", async () => {
    const { echomq } = setup();
    const settings = [
      "start 2100-01-01T00:00:00.000Z",
      "end 2101-01-01T00:00:00.000Z",
      "offset 5000ms",
      "jitter 2000ms",
      "times 9",
      "missed 3",
      "missing-time skip",
      "repeated-time last",
    ];
    const add = "repeat add mail daily --pattern @daily --tz Europe/Berlin";
    expect(await echomq(`${add} --${settings.join(" --")}`)).toMatchObject({ code: 0, err: "" });
    expect((await echomq(add)).err).toBe(
      `warning: this replaced the whole scheduler. Set these again to keep them: ${settings.join(", ")}\n`,
    );
  });

  it("takes a policy for missed runs by name, and one rule for daylight saving without the other", async () => {
    const { out } = await setup().echomq("repeat add mail a --pattern @daily --missed skip --missing-time skip --json");
    expect(JSON.parse(out)).toMatchObject({ missed: "skip", dst: { missing: "skip", repeated: "first" }, data: {} });
  });

  it("previews nothing for a missing scheduler, and needs its ID", async () => {
    const { echomq } = setup();
    expect(await echomq("repeat preview mail a --json")).toEqual({
      code: 1,
      out: '{"id":"a","slots":null}\n',
      err: "",
    });
    expect(await echomq("repeat preview mail")).toMatchObject({ code: 2, err: expect.stringContaining("a scheduler") });
  });
});

it.each([
  ["--from 90s", ["b", "c"]],
  ["--from PT1.5M --count 1", ["b"]],
  ["--from 3m --to 30s --count 1", ["a"]],
])("stream read %s counts back from now", async (flags, names) => {
  const { engine, openEngine } = setup();
  const now = Date.parse("2026-03-01T12:00Z");
  for (const [at, n] of ["a", "b", "c"].entries())
    await new Streams(engine).append("mail", "sent", { id: firstRecordIdAt(now - (2 - at) * 60_000), fields: { n } });
  const options = { env: { ECHOMQ_URL: "valkey://store" }, openEngine };
  const { ended } = await start(`stream read mail sent ${flags}`.split(" "), options, { unixMs: () => now });
  expect((await ended).out.match(/(?<=n=)\w/g)).toEqual(names);
});

describe("the doctor's report on memory", () => {
  const { out } = fakeHost();

  it("has no advice while there is room", () => {
    const sizes = [{ queue: "mail", state: "dead", jobs: 3, bytes: 20 } as const];
    expect(memoryLines({ usedBytes: 799, maxBytes: 1000, sizes }, out)).toEqual([
      "memory: 799 B of 1.00 kB",
      "  about    20 B  mail: 3 dead jobs",
    ]);
  });

  it("does not count the jobs of another primary as this server's memory", () => {
    const sizes = [{ queue: "mail", state: "dead", jobs: 3, bytes: 500 } as const];
    const outsideJobs = { sizes: [], foreignKeys: 0, queuesElsewhere: ["mail"] };
    const lines = memoryLines({ usedBytes: 800, maxBytes: 1000, sizes, outsideJobs }, out);
    expect(lines).toContain("  about   800 B  not measured");
  });

  it.each([
    ["completed", 10, "delete completed jobs: echomq clean mail --state completed"],
    ["dead", 10, "delete dead jobs if you will not retry them: echomq clean mail --state dead"],
    ["dead", 9, ""],
    ["pending", 500, "let workers drain the queues, or delete jobs with echomq clean <queue> <state>"],
  ] as const)("advises on %s jobs that take %i of 1000 bytes", (state, bytes, advice) => {
    const sizes = [{ queue: "mail", state, jobs: 3, bytes }];
    const expected = `to make room, raise maxmemory${advice && `, or ${advice}`}`;
    expect(memoryLines({ usedBytes: 800, maxBytes: 1000, sizes }, out)).toContain(expected);
  });

  const serverWith = (command: () => Promise<unknown>) => ({ kind: "valkey", command }) as unknown as Engine;

  it.each([
    [1000, ["hash-max-ziplist-value", "64", "hash-max-listpack-value", "64"], "hash-max-listpack-value"],
    [1000, ["hash-max-ziplist-value", "64"], "hash-max-ziplist-value"],
    [1000, ["hash-max-listpack-value", "65"], undefined],
    [1000, [], undefined],
    [999, ["hash-max-listpack-value", "64"], undefined],
  ])("for %i keys and the settings %j, advises raising %s", async (keys, reply, name) => {
    const advice = await memoryAdvice(
      serverWith(async () => reply),
      keys,
    );
    expect(advice?.split(" ")[1]).toBe(name);
  });

  it("has no advice if the settings are hidden, but reports an outage", async () => {
    const adviceAfter = (error: Error) =>
      memoryAdvice(
        serverWith(() => Promise.reject(error)),
        1000,
      );
    expect(await adviceAfter(new EchoMQError("permission", "NOPERM"))).toBeUndefined();
    await expect(adviceAfter(new EchoMQError("timeout", "late"))).rejects.toThrow("late");
  });
});
