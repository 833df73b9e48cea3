/** An encrypted child's error stays encrypted in a parent that has no codec. */

import { expect, it } from "vitest";
import { UNREADABLE_TEXT } from "../../../../src/features/payload/stored-texts.ts";
import { type Context, defineQueue, type FlowJob, QueueEvents, UnrecoverableError } from "../../../../src/index.ts";
import { json, withEncryption } from "../../../../src/integrations/codec/index.ts";
import { dumpQueue } from "../../../../src/integrations/testing/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const SECRET = "X0000042";
const MESSAGE = `Passport "${SECRET}" has expired`;
const codec = withEncryption(json, { keys: [{ id: "k1", key: new Uint8Array(32).fill(7) }] });
const defineChecks = () => defineQueue("checks", { codec, jobs: { verify: {} }, defaultJobOptions: { attempts: 1 } });

type Code = (context: Context, verify: FlowJob, log: (line: string) => Promise<unknown>) => unknown;

async function signUp(code: Code, thrown: unknown = new UnrecoverableError(MESSAGE)) {
  const world = openWorld();
  const options = { heartbeatInterval: "1m", attempts: 2, backoff: "1s", removeOnComplete: false } as const;
  world.worker("checks", () => Promise.reject(thrown as Error), { codec, heartbeatInterval: "1m" });
  /** A new worker gets the child's key only when the handler comes to its call. */
  function start() {
    const verify = defineChecks().job("verify", {}) as FlowJob;
    return world.worker("signups", (job, context) => code(context, verify, (line) => job.log(line)), options);
  }
  const worker = start();
  const heard: unknown[] = [];
  await using events = new QueueEvents("signups", { connection: world.connection });
  await events.on("dead", (event) => void heard.push(event)).waitUntilReady();
  const queue = world.queue("signups");
  const { id } = await queue.add("signup", {});
  await world.advance("1m");
  const stored = async () => JSON.stringify([await dumpQueue(world.connection, "signups"), heard]);
  return { world, queue, id, worker, start, stored };
}

const messageOf = (error: unknown) => ((error as Error).cause as Error).message;
const charge = ({ step }: Context) => step.run("charge", () => {}, { undo() {} });

it.each<[string, Code, unknown?]>([
  ["throws it", ({ step }, verify) => step.call("verify", verify)],
  ["throws it after an undo", (context, verify) => charge(context).then(() => context.step.call("verify", verify))],
  ["dies of a required child", (context, verify) => charge(context).then(() => context.children.run({ verify }))],
  [
    "is blocked by a call",
    (context, verify) => charge(context).then(() => context.step.call("verify", verify)),
    new Error(MESSAGE),
  ],
  [
    "is blocked by a required child that throws a string",
    (context, verify) => charge(context).then(() => context.children.run({ verify })),
    MESSAGE,
  ],
  [
    "rewords it",
    (context, verify) =>
      charge(context)
        .then(() => context.step.call("verify", verify))
        .catch((error: unknown) => Promise.reject(new Error(`Refused (${messageOf(error)})`))),
  ],
  [
    "throws it in a step",
    ({ step }, verify) =>
      step
        .call("verify", verify)
        .catch((error: unknown) => step.run("tell", () => Promise.reject(new UnrecoverableError(messageOf(error))))),
  ],
  [
    "has no steps, and throws what children.failures() returns",
    async ({ children }, verify) => {
      await children.run({ verify: { ...verify, opts: { onFailure: "ignore" } } });
      throw new UnrecoverableError((await children.failures())[0]!.error);
    },
  ],
])("only the child's key reads the error of a parent that %s", async (_, code, thrown) => {
  const { world, id, stored } = await signUp(code, thrown);
  expect(await stored()).not.toContain(SECRET);
  const { lastError, blocked } = (await world.queue("signups", { codec }).getJob(id))!;
  expect(blocked?.message ?? lastError).toContain(MESSAGE);
});

it("encrypts only the log lines and errors that quote it", async () => {
  const { queue, id, stored } = await signUp(async ({ step }, verify, log) => {
    await step.call("verify", verify).catch((error: unknown) => log(JSON.stringify({ why: messageOf(error) })));
    await log("Asking for another document");
    throw new UnrecoverableError("No other document");
  });
  expect(await stored()).not.toContain(SECRET);
  expect(await queue.getLogs(id)).toEqual([UNREADABLE_TEXT, "Asking for another document"]);
  expect((await queue.getJob(id))?.error?.message).toBe("No other document");
});

it("takes no short part of a longer message for a quotation", async () => {
  const code: Code = ({ step }, verify, log) => step.call("verify", verify).catch(() => log("Asking again"));
  const { queue, id } = await signUp(code, new UnrecoverableError(`Ask: ${MESSAGE}`));
  expect(await queue.getLogs(id)).toEqual(["Asking again"]);
});

it.each([
  ["is short", new UnrecoverableError("HIV"), "HIV"],
  ["has only a code", Object.assign(new UnrecoverableError(""), { code: SECRET }), SECRET],
  ["has a cause", new UnrecoverableError("No", { cause: new Error(MESSAGE) }), SECRET],
])("encrypts an error that %s", async (_, thrown, secret) => {
  const { stored } = await signUp(({ step }, verify) => step.call("verify", verify), thrown);
  expect((await stored()).replaceAll(/\[echomq-encrypted:.*?\]/g, "")).not.toContain(secret);
});

it("replays the error in a worker that does not list the child's definition", async () => {
  const { world, queue, id, worker, start, stored } = await signUp(async ({ step }, verify) => {
    const message = await step.call("verify", verify).catch(messageOf);
    await step.wait("go");
    throw new UnrecoverableError(String(message));
  });
  await worker.close();
  start();
  await queue.send(id, "go");
  await world.advance("1m");
  expect((await world.queue("signups", { codec }).getJob(id))?.error?.message).toBe(MESSAGE);
  expect(await stored()).not.toContain(SECRET);
});

it("stays encrypted in a called workflow, and in its caller", async () => {
  const { world, stored } = await signUp(({ step }, verify) => step.call("verify", verify));
  world.worker("top", (_, { step }) => step.call("signup", { queueName: "signups", name: "signup" }));
  const { id } = await world.queue("top").add("top", {});
  await world.advance("1m");
  expect(await world.queue("top").getState(id)).toBe("dead");
  expect((await stored()) + JSON.stringify(await dumpQueue(world.connection, "top"))).not.toContain(SECRET);
});
