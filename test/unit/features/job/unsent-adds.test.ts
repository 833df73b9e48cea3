/** `details.sent: false` tells a caller that it is safe to add again, so it must hold for every request of a call. */

import { expect, it, onTestFinished, vi } from "vitest";
import { FlowProducer, Queue } from "../../../../src/index.ts";
import { createTestPorts, EmbeddedEngine } from "../../../../src/integrations/testing/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";

interface Clients {
  readonly queue: Queue;
  readonly flows: FlowProducer;
}

const job = { name: "job", queueName: "q" };
const flat = { ...job, children: [job] };
const items = Array.from({ length: 250 }, (_, data) => ({ name: "job", data }));

const CALLS: Record<string, (clients: Clients) => Promise<unknown>> = {
  add: ({ queue }) => queue.add("job", {}),
  addBulk: ({ queue }) => queue.addBulk(items),
  addAndWait: ({ queue }) => queue.addAndWait("job", {}, { timeout: 0 }),
  upsertJobScheduler: ({ queue }) => queue.upsertJobScheduler("s", { every: "1m" }),
  "a flat flow": ({ flows }) => flows.add(flat),
  "a nested flow": ({ flows }) => flows.add({ ...job, children: [flat] }),
  "a bulk of flows": ({ flows }) => flows.addBulk([job, { ...job, queueName: "other" }, flat]),
};

/** Makes a call over a connection that goes down after `allowed` requests, and may lose the reply to the last. */
async function interrupt(call: (clients: Clients) => Promise<unknown>, allowed: number, losesReply: boolean) {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const options = { connection: engine, retryOnDisconnect: 200, node: 1 };
  const clients = { queue: new Queue("q", options), flows: new FlowProducer(options) };
  onTestFinished(() => Promise.all([clients.queue.close(), clients.flows.close()]).then(() => engine.close()));
  let count = 0;
  const spies = (["act", "command"] as const).map((method) => {
    const send = engine[method].bind(engine) as (...args: unknown[]) => Promise<never>;
    return vi.spyOn(engine, method).mockImplementation(async (...args: unknown[]) => {
      const number = ++count;
      if (number > allowed) throw new EchoMQError("disconnected", "nothing was sent", { details: { sent: false } });
      const reply = await send(...args);
      if (number === allowed && losesReply) throw new EchoMQError("disconnected", "cut", { details: { sent: true } });
      return reply;
    });
  });
  const ended = Promise.allSettled([call(clients)]);
  await ports.clock.advance(2000);
  const [{ reason }] = await ended;
  for (const spy of spies) spy.mockRestore();
  const counts = Object.values(await clients.queue.getJobCounts());
  const hasStored = counts.some((each) => each > 0) || (await clients.queue.getJobScheduler("s")) !== undefined;
  return { error: reason as EchoMQError | undefined, hasStored, wasInterrupted: count > allowed };
}

it.for(Object.entries(CALLS))("%s reports that nothing was sent only if it stored nothing", async ([, call]) => {
  expect(await interrupt(call, 0, false)).toMatchObject({ error: { details: { sent: false } }, hasStored: false });
  const wrong = [];
  for (const losesReply of [false, true]) {
    for (let allowed = 1; ; allowed++) {
      const { error, hasStored, wasInterrupted } = await interrupt(call, allowed, losesReply);
      const saysUnsent = error?.details["sent"] === false || error?.message.includes("nothing was sent");
      if (hasStored && saysUnsent) wrong.push({ allowed, losesReply });
      if (!wasInterrupted) break;
    }
  }
  expect(wrong).toEqual([]);
});
