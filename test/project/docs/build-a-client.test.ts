/** Replays the calls of "Build a client" with the published scripts. */

import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { useServer } from "../../support/server/use-server.ts";
import { readText } from "../tidy/repository.ts";

const server = useServer();

async function send(line: string): Promise<unknown> {
  const [command = "", ...args] = [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
  const folder = command === "EMQ.FLOW" ? "flow" : "job";
  const head = command.startsWith("EMQ.")
    ? ["EVAL", readText(`lua/${folder}/${command.slice(4).toLowerCase()}.lua`)]
    : [command];
  return await server()
    .command(...head, ...args)
    .catch((error: Error) => ({ error: error.message }));
}

it("every call returns the reply that the page shows", async () => {
  const calls = [...readText("docs/protocol/build-a-client.md").matchAll(/^> (.+)\n(.+)$/gm)];
  expect(calls.length).toBeGreaterThan(10);
  for (const [, line = "", reply = ""] of calls) expect(await send(line), line).toEqual(JSON.parse(reply));
});

it("a job that COMPLETE retains with an empty result has no result", async () => {
  const queue = new Queue("q", { connection: server().url });
  onTestFinished(() => queue.close());
  const job = await queue.add("job", 1);
  await send("EMQ.TAKE 2 emq:{q}: emq:{q}:pending worker 30000 1");
  await send(`EMQ.COMPLETE 3 emq:{q}:active emq:{q}:job:${job.id} emq:{q}: ${job.id} 1 '' 5`);
  expect(await job.result({ timeout: 0 })).toBeUndefined();
});
