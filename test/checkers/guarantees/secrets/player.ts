/** Runs a program with or without encryption, and records what the store, handlers, operators and HTTP callers got. */

import { inspect } from "node:util";
import type * as Api from "../../../../src/index.ts";
import type * as Codecs from "../../../../src/integrations/codec/index.ts";
import { SILENT } from "../../../support/silent-logger.ts";
import { playOn, type Stage } from "../../runner/stage.ts";
import type { Target } from "../../runner/target.ts";
import type { Ending, Part, Program, Spec } from "./program.ts";

/** In libraries' errors, log lines and cancellation reasons. */
export const PRIVATE = "made-up-secret";

/** The message of each `UnrecoverableError`. */
export const FOR_CALLER = "made-up-rejection";

const TOKEN = "a-long-made-up-token";

export interface Ledger {
  /** The calls to the store that had one of the two texts. */
  readonly sent: string[];
  /** What handlers caught, and what an operator with the key read. */
  readonly seen: string[];
  /** The `error` that an HTTP caller read of the top job before and after the operator's action. */
  readonly replies: { readonly error: string | undefined; readonly lastError: string | undefined }[];
}

export function play(program: Program, target: Target, isEncrypted: boolean): Promise<Ledger> {
  return playOn(target, program, (stage) => run(program, stage, isEncrypted));
}

function recording(engine: Api.Engine, { sent }: Ledger): Api.Engine {
  return new Proxy(engine, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== "function") return member;
      return (...args: unknown[]): unknown => {
        const call = inspect(args, { maxArrayLength: null, maxStringLength: null, breakLength: Infinity });
        if (call.includes(PRIVATE) || call.includes(FOR_CALLER)) sent.push(call);
        return member.apply(target, args);
      };
    },
  });
}

/** Stacks differ between runs, and generated IDs may. The path of Vitest's helper for `using` has a NUL. */
function comparable(value: unknown): string {
  return JSON.stringify(value)
    .replaceAll(/\\n[ |]+at (?:[^\\"]|\\u0000)*/g, "")
    .replaceAll(/\b[A-Z]{3}[0-9A-Za-z]{11}\b/g, "ID");
}

function handlerOf(api: typeof Api, queueName: string, { seen }: Ledger, { failsToClose }: Program): Api.Handler {
  const end = (ending: Ending): void => {
    if (ending === "return") return;
    using resources = new DisposableStack();
    resources.defer(() => {
      if (failsToClose) throw new Error(`Failed rollback: ${PRIVATE}`);
    });
    const cause = new Error(`Failed query: ${PRIVATE}`);
    throw ending === "throw" ? cause : new api.UnrecoverableError(FOR_CALLER, { cause });
  };
  const note = (error: Api.EchoMQError): void => {
    if (error.code !== "step_failed" && error.code !== "cancelled") throw error;
    seen.push(comparable([error.message, (error.cause as Error | undefined)?.message]));
  };
  const perform = async (part: Part, name: string, { step, log, children }: Api.Context): Promise<unknown> => {
    const opts = { attempts: 2, backoff: 100 };
    const caught = (work: Promise<unknown>) => ("isCaught" in part && part.isCaught ? work.catch(note) : work);
    switch (part.does) {
      case "log":
        return await log(`Saving ${PRIVATE}`);
      case "sleep":
        return await step.sleep(name, "5s");
      case "step": {
        const { ending } = part;
        const once = (attempt: number) => (attempt === 1 ? "throw" : "return");
        return await caught(
          step.run(name, ({ attempt }) => end(ending === "throw once" ? once(attempt) : ending), opts),
        );
      }
      case "undo":
        return await step.run(name, () => 1, { ...opts, undo: () => end(part.ending) });
      case "hook":
        return await step.onFailure(name, ({ error }) => {
          seen.push(comparable(error.message));
          end(part.ending);
        });
      case "call": {
        const child = { queueName, name: "job", data: part.child, opts };
        return await caught(step.call(name, child, part.hasDeadline ? { deadline: "20s" } : {}));
      }
      case "spawn": {
        const onFailure = part.isRequired ? "fail-parent" : "ignore";
        await children.add({ [name]: { queueName, name: "job", data: part.child, opts: { ...opts, onFailure } } });
        await children.wait();
        return seen.push(comparable((await children.failures()).map(({ error }) => error)));
      }
    }
  };
  return async ({ data }, context) => {
    const { parts, ending } = data as Spec;
    for (const [at, part] of parts.entries()) await perform(part, `${part.does}${at}`, context);
    if (ending === "wait")
      await context.step.wait("never").catch((error: Api.EchoMQError) => {
        note(error);
        throw error;
      });
    else end(ending);
  };
}

/** Virtual time does not wait for WebCrypto, so both runs only reverse their payloads. Texts get the real cipher. */
function codecOf({ json, withEncryption }: typeof Codecs, isEncrypted: boolean): Api.Codec {
  const [encrypting] = withEncryption(json, { keys: [{ id: "k", key: new Uint8Array(32).fill(1) }] }).layers!;
  const layer: NonNullable<typeof encrypting> = {
    ...(isEncrypted && encrypting),
    words: ["reversed"],
    apply: async (bytes) => ({ bytes: bytes.toReversed(), word: "reversed", parameter: "" }),
    undo: async (bytes) => bytes.toReversed(),
  };
  return { ...json, layers: [layer] };
}

async function run(program: Program, stage: Stage, isEncrypted: boolean): Promise<Ledger> {
  const { build } = stage.target;
  const { api } = build;
  const ledger: Ledger = { sent: [], seen: [], replies: [] };
  const codec = codecOf(build.codec, isEncrypted);
  const options = { connection: recording(stage.engine, ledger), logger: SILENT, codec };
  const queue = stage.closing(new api.Queue(`${stage.prefix}vault`, options));
  const handler = handlerOf(api, queue.name, ledger, program);
  stage.closing(new api.Worker(queue.name, handler, { ...options, concurrency: 10, removeOnComplete: false }));
  const http = build.http.createHttpApi({ queues: [queue], token: TOKEN });
  const observe = async (id: string) => {
    await stage.sleep(50_000);
    const headers = { authorization: `Bearer ${TOKEN}` };
    const reply = await http.fetch(new Request(`http://localhost/queues/${queue.name}/jobs/${id}`, { headers }));
    const { error } = (await reply.json()) as { error?: string };
    ledger.replies.push({ error, lastError: (await queue.getJob(id))?.lastError });
    ledger.seen.push(...(await readAll(queue)));
  };
  const deadline = program.hasDeadline ? { deadline: "40s" as const } : {};
  const { id } = await queue.add("job", program.job, { attempts: 2, backoff: 100, ...deadline });
  await observe(id);
  const reason = `Asked by ${PRIVATE}`;
  if (program.operator === "retry") await queue.retry(id).catch(({ code }: Api.EchoMQError) => ledger.seen.push(code));
  else if (program.operator === "cancel all") await queue.cancelJobs({ name: "job" }, { reason });
  else if (program.operator !== "nothing") await queue.cancel(id, reason, { force: program.operator === "force" });
  await observe(id);
  const plain = { connection: options.connection, logger: SILENT };
  const front = stage.closing(new api.Queue(`${stage.prefix}front`, plain));
  const queues = { [queue.name]: { codec, defaultJobOptions: { attempts: 2, backoff: 100 } } };
  stage.closing(new api.Worker(front.name, parentOf(program, queue.name, ledger), { ...plain, queues }));
  await front.add("parent", {}, { attempts: 2, backoff: 100 });
  await stage.sleep(50_000);
  return ledger;
}

function parentOf({ job, parent }: Program, queueName: string, { seen }: Ledger): Api.Handler {
  return async (_, { step, children, log }) => {
    const child = { queueName, name: "job", data: job };
    await step.run("charge", () => {}, { undo() {} });
    if (parent === "requires the child") return await children.run({ child });
    return await step.call("child", child, { deadline: "20s" }).catch(async (error: Api.EchoMQError) => {
      seen.push(comparable(error.message));
      if (parent === "logs") return await log(inspect(error));
      throw parent === "throws" ? error : new Error(`Refused: ${error.message}`);
    });
  };
}

/** What an operator reads of each job, in an order that does not depend on IDs. */
async function readAll(queue: Api.Queue): Promise<string[]> {
  const { jobs } = await queue.searchJobs({}, { limit: 1000 });
  const read = jobs.map(async ({ id, error }) => {
    const { state, deathReason, cleanUp, cancelReason, lastError, blocked, history } = (await queue.getJob(id))!;
    const steps = (await queue.getSteps(id)) as Api.StepInfo[];
    return comparable({
      job: [state, deathReason, cleanUp, cancelReason, lastError, error],
      blocked: blocked?.error,
      history: history.map((attempt) => attempt.error?.message),
      steps: steps.map(({ name, state, failures }) => [name, state, failures.map((each) => each.error.message)]),
      logs: [...new Set(await queue.getLogs(id))],
      isFound: (await queue.searchJobs({ id, error: PRIVATE })).jobs.length,
    });
  });
  return (await Promise.all(read)).sort();
}
