/** The current transitions do what the latest release's did. This file needs no build of the checkout. */

import { beforeAll, describe, expect, it } from "vitest";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import type { Server, Transition } from "../../../../src/transition/server.ts";
import { TRANSITIONS } from "../../../../src/transition/transitions.generated.ts";
import { BUILD_MS_MAX, LATEST_RELEASE, releasedBuild } from "../release.ts";
import { firstDifference } from "./compare.ts";
import { BASE, type Program, programs } from "./program.ts";
import { embeddedSide } from "./side.ts";

const PROGRAMS = programs(Number(process.env["ECHOMQ_PROGRAMS"] ?? 30), 1000);

let released: typeof TRANSITIONS;

beforeAll(async () => {
  const build = await releasedBuild(LATEST_RELEASE);
  released = (build.load("./dist/transition/transitions.generated.js") as { TRANSITIONS: typeof TRANSITIONS })
    .TRANSITIONS;
}, BUILD_MS_MAX);

function compare(current: typeof TRANSITIONS, program: Program): Promise<string | undefined> {
  const commands = Object.keys(released) as Verb[];
  return firstDifference({ released: embeddedSide(released), current: embeddedSide(current), commands }, program);
}

it.each(PROGRAMS)("program $seed has the same effects as in the latest release", async (program) => {
  const report = await compare(TRANSITIONS, program);
  if (report !== undefined) expect.fail(report);
});

describe("the comparison", () => {
  it.each<[string, (s: Server) => unknown]>([
    ["key extra:", (s) => s.call("SET", `${BASE}extra`, "1")],
    ["messages:", (s) => s.call("PUBLISH", `${BASE}events`, "extra")],
    ["atMaxmemory:", (s) => s.call("DEL", `${BASE}nothing`)],
  ])("reports a difference in %s", async (part, slip) => {
    const ENQUEUE: Transition = (s, keys, args) => {
      slip(s);
      return released.ENQUEUE(s, keys, args);
    };
    const [report] = await Promise.all(programs(1, 1000).map((program) => compare({ ...released, ENQUEUE }, program)));
    expect(report).toMatch(/^Step \d+ of .*\nENQUEUE /);
    expect(report).toContain(`\n${part}\n`);
  });
});
