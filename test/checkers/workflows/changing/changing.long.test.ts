/** Generated jobs, workflows and successors keep the rules while their schemas and declarations change. */

import { expect, it, onTestFinished } from "vitest";
import { currentBuild } from "../../../servers/upgrade/release.ts";
import { startServer } from "../../../support/server/start-server.ts";
import { randomSeeds } from "../../guarantees/current-build.ts";
import { shrink } from "../../guarantees/shrinker.ts";
import { memoryTarget, realTimeTarget, SILENT, type Target } from "../../guarantees/target.ts";
import { generateProgram, type Program } from "./generator.ts";
import { type History, violationsOf } from "./rules.ts";
import { runProgram } from "./runner.ts";

const COUNT = 60;

/** Without these, the rules would pass by having nothing to judge. */
const SITUATIONS = ["rejected", "blocked for its error", "blocked for its version", "refund", "successor"];

it("changing programs keep the rules on the embedded engine", { timeout: 7_200_000 }, async () => {
  const histories = await checkAll(memoryTarget(currentBuild()), COUNT);
  if (histories.length >= COUNT)
    expect([...new Set(histories.flatMap(situationsIn))]).toEqual(expect.arrayContaining(SITUATIONS));
});

it("changing programs keep the rules with Lua scripts", async () => {
  const server = await startServer({});
  onTestFinished(() => server.stop());
  const build = currentBuild();
  const lease = build.api.connect({ url: server.url, native: "off" }, { logger: SILENT });
  onTestFinished(() => lease.release());
  await lease.engine.ready();
  await checkAll(realTimeTarget(build, lease.engine), 6);
});

async function checkAll(target: Target, count: number): Promise<History[]> {
  const seeds = [...randomSeeds(count)].values();
  const histories: History[] = [];
  const work = async () => {
    for (const seed of seeds) histories.push(await check(generateProgram(seed, target.unitMs), target));
  };
  await Promise.all(Array.from({ length: target.parallel }, work));
  return histories;
}

/** Throws a report of the shortest failing program that it finds. Only virtual time makes shrinking affordable. */
async function check(program: Program, target: Target): Promise<History> {
  let history = await runProgram(program, target);
  if (violationsOf(history).length === 0) return history;
  const smaller = (each: Program) => each.actions.map((_, at) => ({ ...each, actions: each.actions.toSpliced(at, 1) }));
  const stillFails = async (each: Program) => {
    const other = await runProgram(each, target);
    if (violationsOf(other).length > 0) history = other;
    return history === other;
  };
  const { actions, ...rest } = await shrink(program, smaller, stillFails, target.isVirtual ? 100 : 0);
  const lines = [rest, ...actions, ...history.events].map((line) => JSON.stringify(line));
  throw new Error([...violationsOf(history), ...new Set(lines)].join("\n"));
}

function situationsIn({ events }: History): string[] {
  const holders = new Set(events.map((event) => event.type === "sent" && event.holder));
  return events.map(({ type, job }) => (type === "took" && !holders.has(job) ? "successor" : type));
}
