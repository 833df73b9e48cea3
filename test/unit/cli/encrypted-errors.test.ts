/** The commands that show errors, reasons or log lines decrypt them with `--definitions`, and only then. */

import { expect, it, onTestFinished } from "vitest";
import { borrowed } from "../../../src/core/support/engine-lease.ts";
import { QueueCore } from "../../../src/features/queue/queue.ts";
import { WorkerCore } from "../../../src/features/worker/worker.ts";
import { defineQueue, UnrecoverableError } from "../../../src/index.ts";
import { json, withEncryption } from "../../../src/integrations/codec/index.ts";
import { writeModule } from "../../servers/integration/sandbox/sandboxed.ts";
import { setupStore } from "./store.ts";

const KEYS = [{ id: "k1", key: btoa("0123456789abcdef") }];
const JOBS = { workflows: { send: {} }, jobs: { hang: {} } };

const DEFINITIONS = `
import { defineQueue } from "echomq";
import { json, withEncryption } from "echomq/codec";
export const mail = defineQueue("mail", { codec: withEncryption(json, { keys: ${JSON.stringify(KEYS)} }), ...${JSON.stringify(JOBS)} });`;

async function setup() {
  const store = setupStore();
  const mail = defineQueue("mail", { codec: withEncryption(json, { keys: KEYS }), ...JOBS });
  const queue = new QueueCore(mail, borrowed(store.engine));
  const handlers = mail.handlers({
    async send(job, { step }) {
      await job.log("writing to ada@example.com");
      await step.run("deliver", () => Promise.reject(new UnrecoverableError("ada@example.com is unknown")));
    },
    hang: (_job, { signal }) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error))),
  });
  const worker = new WorkerCore(mail, handlers, borrowed(store.engine), {});
  const { id } = await queue.add("send", {});
  await new Promise((resolve) => worker.once("dead", resolve));
  onTestFinished(() => worker.close());
  const flag = ["--definitions", writeModule(DEFINITIONS)];
  async function printed(line: string, flags: string[] = []) {
    const { out, err } = await store.run([...line.replace("ID", id).split(" "), ...flags]);
    return out + err;
  }
  return { queue, worker, flag, printed };
}

it.each(["job mail ID", "dead mail", "explain mail ID", "steps mail ID", "logs mail ID", "result mail ID"])(
  "%s shows the text only with the key",
  async (line) => {
    const { flag, printed } = await setup();
    expect(await printed(line, flag)).toContain("ada@example.com");
    expect(await printed(line)).not.toMatch(/ada@example\.com|echomq-encrypted/);
  },
);

it("cancel encrypts its reason", async () => {
  const { queue, worker, flag, printed } = await setup();
  const once = (event: "active" | "dead") => new Promise((resolve) => worker.once(event, resolve));
  const [{ id }] = await Promise.all([queue.add("hang", {}), once("active")]);
  await Promise.all([printed(`cancel mail ${id} --reason bob@example.com`, flag), once("dead")]);
  expect(await printed(`job mail ${id}`, flag)).toContain("bob@example.com");
  expect(await printed(`job mail ${id}`)).not.toContain("bob@example.com");
});
