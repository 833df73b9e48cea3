/** The message of an error inside a value reaches neither HTTP callers nor the clear text of an encrypted queue. */

import { describe, expect, it } from "vitest";
import { type Handler, UnrecoverableError, watchResponse } from "../../../src/index.ts";
import { json, withEncryption } from "../../../src/integrations/codec/index.ts";
import { createHttpApi } from "../../../src/integrations/http/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";
import { isLost } from "../features/payload/lossy-values.ts";
import { sandboxedWorker } from "../runtime/sandbox/simulated-sandboxes.ts";

const TOKEN = "a-long-random-secret";
const codec = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32) }] });

class ClientError extends Error {
  toJSON(): object {
    return { message: this.message, stack: this.stack, status: 401 };
  }
}

const failure = () => Object.assign(new Error("GET /?key=sk-1"), { code: "E_CRM" });
const outcomes = () => ({
  failed: [failure(), failure()],
  client: new ClientError("sk-1"),
  declined: new UnrecoverableError("Declined"),
  plain: { name: "Error", message: "Hello" },
});

const SHOWN = {
  failed: Array.from({ length: 2 }, () => ({ name: "Error", code: "E_CRM" })),
  client: { status: 401 },
  declined: expect.objectContaining({ message: "Declined" }),
  plain: { name: "Error", message: "Hello" },
};

/** The value has been stored once before it is stored as progress, output and result. */
const run: Handler = async (_, { step, progress, output }) => {
  const value = await step.run("sync", outcomes);
  await progress(value);
  await output(value);
  await step.sleep("pause", "1m");
  return value;
};

describe.each(["a worker", "a sandbox"])("the errors in the values of %s", (place) => {
  it("have no message over HTTP and in server-sent events, but have one for the application", async () => {
    await using own = createTestWorld();
    const { world, queue } =
      place === "a sandbox" ? await sandboxedWorker({ run }) : { world: own, queue: own.queue("mail") };
    if (place === "a worker") own.worker("mail", run);
    const { id } = await queue.add("run", {}, { removeOnComplete: false });
    await world.advance(5000);
    const request = new Request(`http://localhost/queues/mail/jobs/${id}`, {
      headers: { authorization: `Bearer ${TOKEN}` },
    });
    const stream = watchResponse(queue, id, request).text();
    await world.advance(120_000);
    const events = [...(await stream).matchAll(/^data: (.*)$/gm)].map(([, data]) => JSON.parse(data!) as unknown);
    const reply: unknown = await (await createHttpApi({ queues: [queue], token: TOKEN }).fetch(request)).json();
    expect(reply).toEqual(expect.objectContaining({ result: SHOWN, progress: SHOWN }));
    for (const shown of [{ progress: SHOWN }, { data: SHOWN }, { result: SHOWN }])
      expect(events).toContainEqual(expect.objectContaining(shown));
    expect((await queue.getJob(id))!.returnValue).toMatchObject({ failed: [{ message: "GET /?key=sk-1" }, {}] });
  });
});

it.each(["the handler", "a job", "the queue"])(
  "progress from %s keeps only an error's name and code on an encrypted queue",
  async (sender) => {
    await using world = createTestWorld();
    const queue = world.queue("q", { codec });
    const value = { done: 1, error: Object.assign(failure(), { query: "sk-1" }), client: new ClientError("sk-1") };
    const { id } = await queue.add("run", {}, { removeOnComplete: false });
    if (sender === "the queue") await queue.updateProgress(id, value);
    else if (sender === "a job") await (await queue.getJob(id))!.updateProgress(value);
    else world.worker("q", async (job) => void (await job.updateProgress(value)), { codec });
    await world.advance("1s");
    const stored = String(await world.connection.command(["HGET", `emq:{q}:job:${id}`, "progress"]));
    expect(JSON.parse(stored)).toEqual({ done: 1, error: { name: "Error", code: "E_CRM" }, client: { name: "Error" } });
    const { error } = (await queue.getJob(id))!.progress as typeof value;
    expect(isLost(() => error.message)).toBe(true);
  },
);
