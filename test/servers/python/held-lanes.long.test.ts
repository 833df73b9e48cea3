/** A job that runs out of attempts in a Python worker holds its ordered lane, and a rejected one does not. */

import { expect, it } from "vitest";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT);

const WORKER = `
from echomq import UnrecoverableError
seen = set()
def apply(job):
    is_first = job.id not in seen
    seen.add(job.id)
    if job.data == "deposit" and is_first:
        raise ValueError("The database is down")
    if job.data == "junk":
        raise UnrecoverableError("Junk")
    say(job.data)
with Queue("models") as queue:
    for lane, data in [("a", "deposit"), ("a", "withdrawal"), ("b", "junk"), ("b", "after junk")]:
        queue.add("apply", data, lane=lane, attempts=1)
Worker("models", apply).run()`;

it("waits for a job's retry, which goes first", async (context) => {
  const { queue, start } = await openFixture(python, context);
  await queue.setLimits({ lanes: { ordered: true } });
  const program = start(WORKER);
  await until(async () => program.lines.length === 1 && (await queue.getHeldLaneCount()) === 1);
  const problem = (await queue.getProblems()).find(({ code }) => code === "lane_held");
  await queue.retry(problem!.jobId!);
  await until(() => program.lines.length === 3);
  expect(program.lines).toEqual(["after junk", "deposit", "withdrawal"]);
});
