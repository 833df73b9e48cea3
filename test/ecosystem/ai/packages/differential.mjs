/**
 * Compares what a page shows through EchoMQ with what it shows from the SDK's own stream, for one provider. It exits
 * with an error at the first difference. Given the folder of a release, it compares mixed releases instead.
 *
 *   node differential.mjs PROVIDER [FOLDER]
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { pathToFileURL } from "node:url";
import { convertToModelMessages, isStepCount, streamText, toUIMessageStream } from "ai";
import { Queue, sendWatch, Worker } from "echomq";
import { readAnswer, writeAnswer } from "echomq/ai";
import { Page } from "./page.mjs";
import { listen, mockSettings, PROVIDERS } from "./providers.mjs";
import { QUESTION, SCENARIOS, TOOLS } from "./scenarios.mjs";

globalThis.AI_SDK_LOG_WARNINGS = false;

const provider = PROVIDERS[process.argv[2]];
const queue = new Queue("chat", { connection: "memory:" });
const origin = await listen((request, response) => sendWatch(queue, request.url.slice(1), response));

/** What the step of each job does, and what its handler does afterwards. */
const plans = [];
const worker = new Worker(
  "chat",
  async (job, { step, output }) => {
    const plan = plans[job.data];
    await step.version(1);
    // As in the guide, the step has its own attempts. Otherwise an outage would block the job while its page waits.
    const retries = { attempts: 3, backoff: 0 };
    await step.run("model", ({ signal }) => plan.attempt({ output, signal, number: ++plan.attempts }), retries);
    if (plan.waits) await step.wait("done");
  },
  { connection: "memory:" },
).on("dead", () => {});

/** Starts a job, and a page that follows it. */
async function ask({ messages = [QUESTION] }, attempt, { onData, read = readAnswer, waits = false } = {}) {
  const plan = { attempt, attempts: 0, waits };
  const { id } = await queue.add("turn", plans.push(plan) - 1);
  const open = () => read(`${origin}/${id}`);
  const page = new Page({ messages, open, onData });
  return { id, plan, open, page, ended: page.sendMessage() };
}

async function answer(...question) {
  const asked = await ask(...question);
  await asked.ended;
  return asked;
}

const responsesOf = ({ replies }) =>
  replies.map(({ blocks, finish }) => provider.events({ blocks, finish: provider.reasons[finish] }));

async function callModel(scenario, abortSignal, responses = responsesOf(scenario)) {
  const settings = mockSettings(responses);
  return streamText({
    model: provider.model(settings),
    tools: { ...TOOLS, ...provider.tools?.(settings) },
    messages: await convertToModelMessages(scenario.messages ?? [QUESTION]),
    stopWhen: isStepCount(5),
    maxRetries: 0,
    abortSignal,
    onError() {},
    _internal: { generateId: () => "generated" },
  }).stream;
}

function chunksOf({ messages = [QUESTION], options, toChunks = toUIMessageStream }, stream) {
  return toChunks({ stream, originalMessages: messages, generateMessageId: () => "answer", ...options });
}

/** Writes a scenario's answer. `disturb(next)` runs before the chunk with the index `at`, or after the last one. */
async function write(scenario, { output, signal }, { responses, at, disturb } = {}) {
  let count = 0;
  const check = (next) => (count++ === at ? disturb(next) : undefined);
  const disturber = new TransformStream({
    async transform(chunk, next) {
      await check(next);
      next.enqueue(chunk);
    },
    flush: check,
  });
  const parts = await callModel(scenario, signal, responses);
  await writeAnswer(output, parts, ({ stream }) => chunksOf(scenario, stream).pipeThrough(disturber));
}

/** The page that has had these chunks from the SDK, as JSON, without EchoMQ. */
async function directPage({ messages = [QUESTION] }, chunks) {
  const page = new Page({ messages, open: () => ReadableStream.from(JSON.parse(JSON.stringify(chunks))) });
  await page.sendMessage();
  return page;
}

/** Starts an answer that pauses before a chunk. Resolves when the page has had all the chunks before it. */
async function askUntil(scenario, at) {
  const [reached, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
  const attempt = (context) =>
    write(scenario, context, {
      at,
      async disturb(next) {
        next.enqueue({ type: "data-paused", data: null, transient: true });
        await Promise.race([resumed.promise, once(context.signal, "abort")]);
        context.signal.throwIfAborted();
      },
    });
  const asked = await ask(scenario, attempt, { onData: reached.resolve });
  await Promise.race([reached.promise, asked.ended]);
  return { ...asked, resume: resumed.resolve };
}

let comparisons = 0;
function same(actual, expected, title) {
  comparisons++;
  assert.deepEqual({ title, actual }, { title, actual: expected });
}

async function compare(name, scenario) {
  const chunks = await Array.fromAsync(chunksOf(scenario, await callModel(scenario)));
  const direct = await directPage(scenario, chunks);
  const expected = direct.shown;
  assert.ok(JSON.stringify(expected).includes(scenario.shows), `${name}: ${JSON.stringify(expected).slice(0, 2000)}`);
  assert.equal(expected.status, "ready");

  const forms = {
    "three arguments": (context) => write(scenario, context),
    "two arguments": async ({ output, signal }) =>
      writeAnswer(output, chunksOf(scenario, await callModel(scenario, signal))),
  };
  for (const [form, attempt] of Object.entries(forms)) {
    const { page, plan } = await answer(scenario, attempt);
    same([page.shown, page.toolCalls, plan.attempts], [expected, direct.toolCalls, 1], `${name}, with ${form}`);
  }

  // The provider ends each of its responses early, before each of its events.
  const whole = responsesOf(scenario);
  for (const [call, events] of whole.entries()) {
    for (let length = 0; length < events.length; length++) {
      const responses = whole.with(call, events.slice(0, length));
      const { page } = await answer(scenario, (context) =>
        write(scenario, context, context.number === 1 ? { responses } : {}),
      );
      same(page.shown, expected, `${name}, response ${call} cut after ${length} events`);
    }
  }

  const replayed = new Page({ messages: direct.messages, open: () => ReadableStream.from(structuredClone(chunks)) });
  await replayed.resumeStream();
  const afterReload = scenario.losesPartsOnReload ? replayed.shown : expected;

  for (let at = 0; at <= chunks.length; at++) {
    const fail = { at, disturb: () => Promise.reject(new Error("The connection was reset")) };
    const retried = await answer(scenario, (context) => write(scenario, context, context.number === 1 ? fail : {}));
    same([retried.page.shown, retried.plan.attempts], [expected, 2], `${name}, retry at ${at}`);

    const left = await askUntil(scenario, at);
    await left.page.stop();
    // A continued message is saved as it was sent. The SDK cannot replay onto one that is half continued.
    const reloaded = new Page({ messages: scenario.messages ?? left.page.messages, open: left.open });
    const resuming = reloaded.resumeStream();
    left.resume();
    await resuming;
    same(reloaded.shown, afterReload, `${name}, reload at ${at}`);

    const stopped = await askUntil(scenario, at);
    await queue.cancel(stopped.id, "Stopped");
    await stopped.ended;
    const before = (await directPage(scenario, chunks.slice(0, at))).shown;
    same([stopped.page.status, stopped.page.shown.messages], ["ready", before.messages], `${name}, stop at ${at}`);
  }
}

/** A failure that no retry repairs: the page gets an error without the provider's text, and the job gets that text. */
async function checkFailure(title, responses, { attempts, text }) {
  const { id, page, plan } = await answer({}, (context) => write({}, context, { responses }));
  const { lastError } = await queue.getJob(id);
  const seen = [page.status, page.error.message.includes("secret"), plan.attempts, lastError.includes(text)];
  same(seen, ["error", false, attempts, true], `${title}: ${lastError}`);
}

/** A job that waits for the page's tool would wait forever if the page did not get that call until the job's end. */
async function checkWaitingJob() {
  const scenario = SCENARIOS["a tool of the page in a second call"];
  const { id, page, ended } = await ask(scenario, (context) => write(scenario, context), { waits: true });
  await page.called("call_locate");
  await queue.send(id, "done", true);
  await ended;
  const direct = await directPage(scenario, await Array.fromAsync(chunksOf(scenario, await callModel(scenario))));
  same([page.shown, page.toolCalls], [direct.shown, direct.toolCalls], "a job that waits for the page");
}

/** Two attempts of this answer would exceed the job's output. */
async function checkLargeFile() {
  const scenario = { replies: [{ blocks: [{ file: "QUJD".repeat(2_500_000) }], finish: "stop" }] };
  const { page, open } = await answer(scenario, async (context) => {
    await write(scenario, context);
    if (context.number < 3) throw new Error("The worker crashed");
  });
  const reloaded = new Page({ messages: page.messages, open });
  await reloaded.resumeStream();
  const { shown } = await directPage(scenario, await Array.fromAsync(chunksOf(scenario, await callModel(scenario))));
  same([page.shown, reloaded.shown], [shown, shown], "a file of 7.5 MB with two retries");
}

/** With a release on one side, a page shows what it shows with that release on both, also after a retry. */
async function checkMixedReleases(root) {
  const old = await import(pathToFileURL(`${root}/dist/esm/integrations/ai/index.js`));
  const partsOf = async (scenario, writer, read) => {
    const attempt = async ({ output, signal, number }) => {
      await writer(output, await callModel(scenario, signal));
      if (number === 1) throw new Error("The worker crashed");
    };
    const { status, error, messages } = (await answer(scenario, attempt, { read })).page.shown;
    return { status, error, parts: messages.flatMap(({ parts }) => parts).filter(({ type }) => type !== "step-start") };
  };
  const newWriter = (output, stream) => writeAnswer(output, stream, toUIMessageStream);
  const oldWriter = (output, stream) => old.writeAnswer(output, toUIMessageStream({ stream }));
  for (const name of ["text with metadata", "a request for approval in a second call", "a file of 3 MB"]) {
    const expected = await partsOf(SCENARIOS[name], oldWriter, old.readAnswer);
    assert.equal(expected.status, "ready");
    same(await partsOf(SCENARIOS[name], newWriter, old.readAnswer), expected, `${name}, on an old page`);
    same(await partsOf(SCENARIOS[name], oldWriter, readAnswer), expected, `${name}, from an old worker`);
  }
}

async function checkProvider() {
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    const blocks = scenario.replies.flatMap((reply) => reply.blocks);
    if (!provider.lacks?.some((kind) => blocks.some((block) => kind in block))) await compare(name, scenario);
  }
  await checkFailure("a wrong request", [{ status: 400, message: "A secret" }], { attempts: 1, text: "A secret" });
  await checkFailure("an overload", [{ status: 503, message: "A secret" }], { attempts: 3, text: "A secret" });
  if (provider.reasons.error !== undefined) {
    const responses = responsesOf({ replies: [{ blocks: [{ text: "Sunny" }], finish: "error" }] });
    await checkFailure("the finish reason error", responses, { attempts: 3, text: 'finish reason is "error"' });
  }
  await checkWaitingJob();
  if (process.argv[2] === "google") await checkLargeFile();
}

await (process.argv[3] === undefined ? checkProvider() : checkMixedReleases(process.argv[3]));
await worker.close();
await queue.close();
console.log(`${comparisons} comparisons`);
