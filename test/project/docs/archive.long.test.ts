/** The archive recipe, stopped before and after each of its reads and writes. It keeps no state between calls. */

import type { PGlite } from "@electric-sql/pglite";
import { expect, it, onTestFinished, vi } from "vitest";
import { type Handler, type Queue, UnrecoverableError, Worker } from "../../../src/index.ts";
import { closing, ownServer } from "../../servers/integration/connection/everyday-use.ts";
import { recordingPorts } from "../../servers/integration/valkey/setup-engine.ts";
import { until } from "../../support/until.ts";
import { loadRecipe } from "./load-recipe.ts";

interface Recipe {
  readonly queue: Queue;
  readonly database: PGlite;
  readonly archive: (until: Date) => Promise<void>;
}

const ORDERS = 130;

/** Every tenth order dies, and the refund of the first fails. `jsonb` would reject the NUL in a result. */
const handler: Handler = async ({ data }, { step }) => {
  const undo = () => data === 0 && Promise.reject(new UnrecoverableError("no refund"));
  await step.run("charge", () => `receipt\0${Number(data)}`, { undo });
  if (Number(data) % 10 === 0) throw new UnrecoverableError("out of stock");
};

it("archives every run once with its steps, wherever it crashes, and keeps a failed clean-up", async () => {
  vi.stubEnv("ECHOMQ_URL", (await ownServer()).url);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { queue, database, archive } = await loadRecipe<Recipe>("archive", {
    before: "const worker",
    names: ["queue", "database", "archive"],
  });
  for (const each of [queue, database, new Worker("orders", handler, { logger: recordingPorts().logger })])
    closing(each);
  await queue.addBulk(Array.from({ length: ORDERS }, (_, data) => ({ name: "order", data })));
  await until(() => queue.getOverview().then(({ counts }) => counts.completed + counts.dead === ORDERS));

  let pointsLeft = 0;
  const pass = () => {
    if (pointsLeft-- === 0) throw new Error("crash");
  };
  for (const [owner, name] of [
    [database, "query"],
    [queue, "getSteps"],
    [queue, "removeJobs"],
  ] as const) {
    const real = (Reflect.get(owner, name) as (...args: unknown[]) => Promise<unknown>).bind(owner);
    Reflect.set(owner, name, (...args: unknown[]) => {
      pass();
      return real(...args).finally(pass);
    });
  }
  for (let point = 0; point < 15; point++) {
    pointsLeft = point;
    await expect(archive(new Date())).rejects.toThrow("crash");
  }
  await archive(new Date());

  const { rows } = await database.query<{ state: string; run: { data: number } }>("SELECT state, run FROM runs");
  expect(rows.sort((a, b) => a.run.data - b.run.data)).toMatchObject(
    Array.from({ length: ORDERS }, (_, data) => ({
      state: data % 10 === 0 ? "dead" : "completed",
      run: { data, steps: expect.arrayContaining([expect.objectContaining({ result: `receipt\0${data}` })]) },
    })),
  );
  expect((await queue.searchJobs()).jobs).toMatchObject([{ cleanUp: "failed" }]);
});
