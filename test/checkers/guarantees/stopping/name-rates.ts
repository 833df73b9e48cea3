/** Runs a backlog of one rate-limited name in several lanes under virtual time, beside other jobs and a workflow. */

import type * as Api from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";

const JOBS_PER_LANE = 60;

function programOf(seed: number) {
  const { int, chance, oneOf, times } = new Draw(seed, 1);
  const lanes: (string | undefined)[] = times(1, 4, (at) => `tenant-${at}`);
  return {
    seed,
    lanes: chance() ? [...lanes, undefined] : lanes,
    rate: { max: int(1, 3), duration: oneOf(500, 1000, 3000), algorithm: oneOf("window", "sliding", "bucket") },
    limits: oneOf<Api.LimitsChange>({}, { fairness: "slots" }, { lanes: { concurrency: 1 } }, { concurrency: 2 }),
    isFifo: chance(0.3),
    concurrency: int(1, 10),
  } as const;
}

export const nameRates = runnerOf({ generate: programOf, play });

async function play(program: ReturnType<typeof programOf>, { testing }: Build, check: Check): Promise<void> {
  const { seed, lanes, rate, limits, isFifo, concurrency } = program;
  await using world = testing.createTestWorld({ seed });
  const queue = world.queue("q", { logger: SILENT });
  await queue.setLimits({ ...limits, names: { sms: rate } });
  if (isFifo) await queue.setOrder("fifo");
  const starts: { readonly at: number; readonly lane: unknown }[] = [];
  const done = new Set<string>();
  const handlers = {
    mail: () => void done.add("mail"),
    async sms({ data }: Api.WorkerJob, { step }: Api.Context) {
      if (data !== "workflow") return void starts.push({ at: world.clock.now(), lane: data });
      await step.run("charge", () => {}, { undo: () => void done.add("refund") });
      await step.wait("approve");
      await step.run("ship", () => void done.add("ship"));
      await step.wait("delivered");
    },
  };
  world.worker("q", handlers, { concurrency, logger: SILENT });
  const workflow = await queue.add("sms", "workflow", { lane: lanes[0] });
  await world.advance(3 * rate.duration);
  const backlog = lanes.map((lane) => ({ name: "sms", data: lane ?? "", opts: { lane } }));
  await queue.addBulk(Array.from({ length: JOBS_PER_LANE }, () => backlog).flat());
  await world.advance(0);

  await queue.add("mail", {}, { lane: "other" });
  await queue.send(workflow.id, "approve");
  await world.advance(0);
  await queue.cancel(workflow.id);
  await world.advance(0);
  check("Another name in another lane waited", done.has("mail"));
  check("A started workflow or its refund waited", done.has("ship") && done.has("refund"));

  await world.advance(Math.ceil(JOBS_PER_LANE / rate.max) * rate.duration);
  const first = starts[0].at;
  const isAllowed = ({ at }: (typeof starts)[number], before: number) =>
    before < rate.max * (1 + (at - first) / rate.duration);
  check("The rate was exceeded", starts.every(isAllowed));
  check("The rate went unused", starts.length >= JOBS_PER_LANE * 0.9);
  check("A lane was starved", new Set(starts.map(({ lane }) => lane)).size === lanes.length);
  check("The doctor has findings", (await testing.checkInvariants(world.connection, "q")).length === 0);
}
