/** Commands that succeed, but may not do what was meant: mistyped names, repeated flags and replaced settings. */

import { describe, expect, it } from "vitest";
import { runCli } from "../../../src/cli/cli.ts";
import { Lanes } from "../../../src/features/command/lane-commands.ts";
import { until } from "../../support/until.ts";
import { fakeHost } from "./fake-host.ts";
import { setupStore } from "./store.ts";

function setup() {
  const store = setupStore();
  async function warningsOf(line: string): Promise<string> {
    const { code, err } = await store.runJson(line.split(" "));
    expect(code).toBe(0);
    return err;
  }
  return { ...store, warningsOf };
}

describe("a mistyped name", () => {
  it.each([
    "pause mial",
    "limit mial acme 1",
    "weight mial acme 2",
    "order mial acme on",
    "limits mial --concurrency 1",
    "add mial welcome",
    "add mial welcome --file -",
    "repeat add mial digest --every 1h",
  ])("of a queue is noticed by %s", async (line) => {
    const { warningsOf } = setup();
    expect(await warningsOf(line)).toContain('did you mean "mail"?');
    expect(await warningsOf(line.replace("mial", "mail"))).not.toContain("queue");
  });

  it.each(["events mial", "metrics --port 0 --queue mial", "dashboard --port 0 --queue mial"])(
    "of a queue is noticed by %s, which keeps running",
    async (line) => {
      const { engine, openEngine } = setup();
      const host = fakeHost({ env: { ECHOMQ_URL: "valkey://store" } });
      const ended = runCli(line.split(" "), host, openEngine);
      const isListening = async () => (await engine.command(["EXISTS", "emq:{mial}:listeners"])) === 1;
      await until(async () => host.stdout() !== "" || (await isListening()));
      // A server does not wait for this check before it listens.
      await until(() => host.stderr() !== "");
      host.interrupt();
      expect([await ended, host.stderr()]).toEqual([130, expect.stringContaining('did you mean "mail"?')]);
    },
  );

  it("is still noticed after a pause has created the queue", async () => {
    const { warningsOf } = setup();
    await warningsOf("pause mial");
    expect(await warningsOf("pause mial")).toContain('did you mean "mail"?');
  });

  it.each([
    "pause mail --lane acne",
    "resume mail --lane acne",
    "limit mail acne 1",
    "order mail acne on",
    "limits mail --lane acne --rate 1/1s",
  ])("of a lane is noticed by %s", async (line) => {
    const { warningsOf, queue } = setup();
    await queue.add("welcome", {}, { lane: "acme" });
    expect(await warningsOf(line)).toContain('the lane "acne" has no pending or active jobs');
    expect(await warningsOf(line.replace("acne", "acme"))).toBe("");
  });

  it("is not suspected of a lane whose only job is running", async () => {
    const { warningsOf, queue, engine } = setup();
    await queue.add("welcome", {}, { lane: "acme" });
    await new Lanes(engine).claim("mail", 30_000);
    expect(await queue.lane("acme").status()).toMatchObject({ depth: 0, active: 1 });
    expect(await warningsOf("pause mail --lane acme")).toMatch(/^warning: still active: 1 job\..*\n$/);
  });

  it("of a stream is noticed", async () => {
    expect(await setup().warningsOf("stream trim mail audti --keep 1")).toContain('"audti" has no records');
  });
});

describe("a repeated flag", () => {
  it.each([
    ["--lane", "drain mail --lane a --lane b --yes"],
    ["--limit", "repeat list mail --limit 1 --limit 2"],
    ["--url", "counts mail --url valkey://:secret@store --url valkey://store"],
  ])("warns that only the last %s counts", async (flag, line) => {
    expect(await setup().warningsOf(line)).toBe(
      `warning: ${flag} was given more than once, and only its last value is used\n`,
    );
  });

  it("does not warn if no value is lost", async () => {
    expect(await setup().warningsOf("add mail welcome --tag a --tag b --delay 1m --delay 60s --json")).toBe("");
  });

  it("pauses and resumes every lane", async () => {
    const { warningsOf, queue } = setup();
    const paused = () => Promise.all(["a", "b"].map(async (name) => (await queue.lane(name).status()).isPaused));
    await warningsOf("pause mail --lane a --lane b");
    expect(await paused()).toEqual([true, true]);
    expect(await warningsOf("resume mail --lane a --lane b")).toBe("");
    expect(await paused()).toEqual([false, false]);
  });
});

describe("a change that resets other settings", () => {
  it("prints what a scheduler had", async () => {
    const { warningsOf, queue } = setup();
    const repeat = { pattern: "@daily", tz: "Europe/Berlin", overlap: "skip" } as const;
    await queue.upsertJobScheduler("daily", repeat, { name: "report", data: { n: 1 }, opts: { priority: 3 } });
    expect(await warningsOf("repeat add mail daily --pattern @hourly")).toContain(
      `: name report, data '{"n":1}', tz Europe/Berlin, overlap skip, job priority 3\n`,
    );
    expect(await warningsOf("repeat add mail daily 2 --every 1h --name sales --overlap queue")).toBe("");
  });

  it.each(["--rate", "--lane-rate", "--lane acme --rate", "--job-name welcome --rate"])(
    "prints the algorithm that limits %s had",
    async (flags) => {
      const { warningsOf } = setup();
      await warningsOf(`limits mail ${flags} 10/1s --algorithm bucket --burst 2`);
      expect(await warningsOf(`limits mail ${flags} 20/1s`)).toContain("was 10 in 1000 ms, bucket of 2");
      expect(await warningsOf(`limits mail ${flags} 30/1s`)).toBe("");
    },
  );

  it("prints the limit that a lane had before it was ordered", async () => {
    const { warningsOf } = setup();
    await warningsOf("limit mail acme 5");
    expect(await warningsOf("order mail acme on")).toContain("concurrency limit of 5");
    expect(await warningsOf("order mail acme off")).toBe("");
  });
});
