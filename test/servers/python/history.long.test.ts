/** Lasting history with only Python workers, and no archiver. */

import { expect, it } from "vitest";
import { defineQueue, Queue } from "../../../src/index.ts";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT);

const PRODUCER = `
from echomq import EchoMQError
try:
    Queue("models").add("job", 1)
except EchoMQError as error:
    say(f"{error.code}: {error}")`;

it("a Python worker's endings are recorded, and a full backlog refuses a Python producer", async (context) => {
  const { server, options, closing, start } = await openFixture(python, context);
  const models = defineQueue("models", { jobs: { job: {} }, history: { age: "1d", maxBacklogBytes: 1024 } });
  const queue = closing(new Queue(models, { ...options, history: false }));
  await queue.addBulk([1, 0].map((data) => ({ name: "job", data, opts: { attempts: 1 } })));
  start(`Worker("models", lambda job: 1 / job.data).run()`);
  const entries = async () => (await server.command("ZRANGE", "emq:{models}:past:waiting", "0", "-1")) as string[];
  await until(async () => (await entries()).length === 2);
  expect((await entries()).map((entry) => / (\w+)@/.exec(entry)![1]).toSorted()).toEqual(["completed", "dead"]);
  const producer = start(PRODUCER);
  await producer.untilLines(1);
  expect(producer.lines).toEqual([expect.stringMatching(/^backlog_full: .*history/)]);
});

it("a full backlog costs a Python handler's own add no attempt", async (context) => {
  const { options, closing, start } = await openFixture(python, context);
  const models = defineQueue("models", { jobs: { job: {} }, history: { age: "1d", maxBacklogBytes: 1024 } });
  const queue = closing(new Queue(models, { ...options, history: false }));
  const { id } = await queue.add("job", "forward", { attempts: 1 });
  await queue.cancel((await queue.add("job", "x".repeat(1024), { delay: "1h" })).id);
  const worker = start(`
def handle(job):
    say(job.data)
    if job.data == "forward":
        Queue("models").add("job", "forwarded")
Worker("models", handle).run()`);
  await until(async () => worker.lines.length > 1 || (await queue.getState(id)) === "dead");
  expect(await queue.getState(id)).not.toBe("dead");
  await queue.setHistory("off");
  await until(() => worker.lines.includes("forwarded"));
});
