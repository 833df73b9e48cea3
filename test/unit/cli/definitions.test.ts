/** Every command that writes a job's data applies `--definitions`. */

import { expect, it, onTestFinished } from "vitest";
import { runCli } from "../../../src/cli/cli.ts";
import { writeModule } from "../../servers/integration/sandbox/sandboxed.ts";
import { until } from "../../support/until.ts";
import { fakeHost } from "./fake-host.ts";
import { setupStore } from "./store.ts";

const DEFINITIONS = `
import { defineQueue } from "echomq";
const has = (key, type) => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value) => (typeof value[key] === type ? { value } : { issues: [{ message: "is wrong", path: [key] }] }),
  },
});
export const mail = defineQueue("mail", {
  workflows: { review: { data: has("tenant", "string"), messages: { decision: has("approved", "boolean") } } },
  lane: (data) => data.tenant,
  tags: (data) => ["tenant:" + data.tenant],
});`;

async function setup() {
  const store = setupStore();
  const flag = ["--definitions", writeModule(DEFINITIONS)];
  await store.queue.add("review", { tenant: "acme" }, { jobId: "note" });
  const run = (line: string) => store.run([...line.split(" "), ...flag]);
  async function openDashboard(...args: string[]) {
    const host = fakeHost({ env: { ECHOMQ_URL: "valkey://store" } });
    const ended = runCli(["dashboard", "--port", "0", "--json", ...flag, ...args], host, store.openEngine);
    onTestFinished(async () => {
      host.interrupt();
      await ended;
    });
    await until(() => host.stdout() !== "" || host.stderr());
    const api = `${(JSON.parse(host.stdout()) as { url: string }).url}_api/`;
    const headers = { "Content-Type": "application/vnd.echomq+json" };
    return {
      read: async (queue: string): Promise<unknown> =>
        (await fetch(`${api}definition?input=${JSON.stringify({ queue })}`)).json(),
      post: async (action: string, input: object): Promise<unknown> =>
        (
          await fetch(api + action, { method: "POST", headers, body: JSON.stringify({ queue: "mail", ...input }) })
        ).json(),
    };
  }
  return { ...store, run, openDashboard };
}

it.each([
  'send mail note decision {"approved":"false"}',
  'ask mail note decision {"approved":"false"} --timeout 10ms',
  'repeat add mail daily {"tenant":7} --name review --every 1d',
])("rejects invalid data: %s", async (line) => {
  const { run } = await setup();
  expect(await run(line)).toMatchObject({ code: 2, err: expect.stringContaining("is wrong") });
});

it("sends a valid message, and gives a scheduler's jobs their lane", async () => {
  const { run, queue } = await setup();
  expect((await run('send mail note decision {"approved":false}')).out).toContain("has the message");
  await run('repeat add mail daily {"tenant":"globex"} --name review --every 1d');
  const { id } = await queue.runJobScheduler("daily");
  expect((await queue.getJob(id!))?.lane).toBe("globex");
});

it("the dashboard checks adds and messages, and derives the lane and tags", async () => {
  const { openDashboard, queue } = await setup();
  const { post } = await openDashboard();
  expect(await post("addJob", { name: "review", payload: "{}" })).toMatchObject({ code: "invalid_payload" });
  const { id } = (await post("addJob", { name: "review", payload: '{"tenant":"globex"}' })) as { id: string };
  expect(await queue.getJob(id)).toMatchObject({ lane: "globex", tags: ["tenant:globex"] });
  const message = { id, name: "decision", payload: '{"approved":"false"}' };
  expect(await post("sendMessage", message)).toMatchObject({ code: "invalid_payload" });
});

it("the dashboard reports which of its queues have a definition", async () => {
  const { read } = await (await setup()).openDashboard("--queue", "mail", "legacy");
  expect([await read("mail"), await read("legacy")]).toMatchObject([{ isDefined: true }, { isDefined: false }]);
});
