/** The recipe for step metrics measures workflows on virtual time, and `promtool` evaluates its queries. */

import { execFileSync, spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Counter, Registry } from "prom-client";
import { expect, it, onTestFinished } from "vitest";
import { type Handler, Limiter, type StepContext, UnrecoverableError } from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { runInScope } from "../../project/docs/load-recipe.ts";
import { blocksOf } from "../../project/docs/page.ts";
import { readText, root } from "../../project/tidy/repository.ts";
import { tempFolder } from "../../support/temp-folder.ts";

const PAGE = "docs/recipes/step-metrics.md";
const program = blocksOf(PAGE)[0]!.code.replace("export ", "");
const [slowest, failing, waiting] = readText(PAGE).match(/(?<=```promql\n)[^`]+/g)!;

interface Recipe {
  measureSteps(registry: Registry): void;
}

/** Runs three orders at once, and returns each series with one sample a minute for an hour. */
async function scrapeOrders(): Promise<Map<string, number[]>> {
  const listen: typeof subscribe = (name, listener) => {
    subscribe(name, listener);
    onTestFinished(() => void unsubscribe(name, listener));
  };
  const { measureSteps } = await runInScope<Recipe>(program, { Counter, subscribe: listen }, ["measureSteps"]);
  const registry = new Registry();
  measureSteps(registry);

  await using world = createTestWorld();
  const limiter = new Limiter("model", { connection: world.connection, rate: { max: 1, duration: "1m" } });
  const pause = (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve));
  const charge = ({ attempt }: StepContext) => (attempt < 3 ? Promise.reject(new Error("HTTP 503")) : undefined);
  const order: Handler = async ({ data }, context) => {
    const { step } = context;
    await step.run(`upload-${String(data)}.pdf`, () => pause(8000), { undo: () => pause(2000) });
    await step.run("turn-1", () => limiter.run(context, () => {}));
    await step.run("charge", charge, { attempts: 3, backoff: "2m" });
    if (data === "Erika") await step.run("notify Erika", () => Promise.reject(new UnrecoverableError()));
  };
  world.worker("orders", order, { concurrency: 5 });

  const series = new Map<string, number[]>();
  for (let minute = 0; minute <= 60; minute++) {
    for (const [, name, value] of (await registry.metrics()).matchAll(/^(step_.+) (\S+)$/gm))
      series.set(name!, [...(series.get(name!) ?? []), Number(value)]);
    if (minute === 5) for (const name of ["Erika", "Max", "Jo"]) await world.queue("orders").add("order", name);
    await world.clock.advance("1m");
  }
  return series;
}

it("the queries rank the steps, and no series has a step's own name", { timeout: 600_000 }, async () => {
  const series = await scrapeOrders();
  expect([...series.keys()].join()).not.toContain("Erika");

  const check = (query: string | undefined, values: Record<string, number>) => ({
    expr: `round(${query})`,
    eval_time: "60m",
    exp_samples: Object.entries(values).map(([step, value]) => ({ labels: `{queue="orders",step="${step}"}`, value })),
  });
  const test = {
    interval: "1m",
    // Two worker processes report the same figures.
    input_series: ["a", "b"].flatMap((instance) =>
      [...series].map(([name, values]) => ({
        series: name.replace("{", `{instance="${instance}",`),
        values: values.join(" "),
      })),
    ),
    promql_expr_test: [
      check(slowest, { upload: 8, "undo upload": 2 }),
      check(failing, { charge: 12, other: 2 }),
      check(waiting, { model: 60 }),
    ],
  };
  const file = join(tempFolder(), "test.yml");
  writeFileSync(file, JSON.stringify({ tests: [test] }));
  const script = join(root, "tools/server/find-promtool.ts");
  const promtool = execFileSync(process.execPath, [script], { encoding: "utf8" }).trim();
  const { status, stdout, stderr } = spawnSync(promtool, ["test", "rules", file], { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
});
