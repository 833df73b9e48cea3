/** The Python client gives the same facts as Node.js, whatever the texts. */

import { describe, expect, it } from "vitest";
import {
  DISK_FULL,
  DISK_NEARLY_FULL,
  errorFromReply,
  HEAP_FULL,
  NOT_READ,
  withoutScriptPrefix,
} from "../../../src/core/engine/rejection.ts";
import { type Handler, Queue, Worker } from "../../../src/index.ts";
import { bytesOf } from "../../../src/protocol/bytes.ts";
import { readText } from "../../project/tidy/repository.ts";
import { FIXED_TEXTS } from "../../support/fixed-texts.ts";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT);
const IN_SCRIPT = "ERR Error running script (call to f_1): @user_script:1: @user_script: 1: ";
const WRONG_TYPE = "WRONGTYPE Operation against a key holding the wrong kind of value";

/** A reply, the class that valkey-py raises for it, and its reason. */
const REPLIES = [
  ["EMQSTALE job gone", "ResponseError", "job_gone"],
  ["EMQSTALE the call arrived too late, at 17", "ResponseError", "late_call"],
  ["EMQSTATE child exists JOB00000000001", "ResponseError", "child_exists"],
  ["EMQSTATE job is its own parent", "ResponseError", "own_parent"],
  ["EMQSTATE active", "ResponseError", "jobs_active"],
  ["EMQBACKLOG no room in lane WRONGTYPE", "ResponseError", "lane_full"],
  ["EMQBACKLOG history is full", "ResponseError", "history_full"],
  ["NOPERM No permissions to access the key emq:{models}:meta", "NoPermissionError", "key_denied"],
  ["ERR ACL failure in script: No permissions to access emq:{models}:meta", "ResponseError", "key_denied"],
  [`ERR ${NOT_READ} a value`, "ResponseError", "unreadable"],
  [HEAP_FULL, "OutOfMemoryError", "heap_full"],
  [DISK_FULL, "OutOfMemoryError", "disk_full"],
  [DISK_NEARLY_FULL, "OutOfMemoryError", "disk_nearly_full"],
  [WRONG_TYPE, "ResponseError", "wrong_type"],
  [IN_SCRIPT + WRONG_TYPE, "ResponseError", "wrong_type"],
  ["READONLY You can't write against a read only replica.", "ReadOnlyError", "not_primary"],
  ["ERR Bad argument", "ResponseError", "bad_argument"],
  ["ERR Protocol error: invalid bulk length", "ResponseError", "too_large"],
  ["ERR wrong number of arguments for 'get' command", "ResponseError", "wrong_arity"],
  ["ERR no such key", "ResponseError", "no_such_key"],
  ["ERR The ID is equal or smaller than the target stream top item", "ResponseError", "id_not_above_top"],
  ["ERR WAIT cannot be used with replica instances", "ResponseError", "replica"],
  ["ERR This instance has cluster support disabled", "ResponseError", "cluster_disabled"],
  ["ERR syntax error", "ResponseError", "other_error"],
  ["EMQKIND wrong kind of id", "ResponseError", undefined],
  ["NOPERM No permissions to run the command", "NoPermissionError", undefined],
  ["OOM command not allowed when used memory > 'maxmemory'.", "OutOfMemoryError", undefined],
  [`${IN_SCRIPT}-OOM command not allowed when used memory > 'maxmemory'.`, "ResponseError", undefined],
] as const;

describe("a rejection", () => {
  it("has a reply here for each reason of Node.js", () => {
    const reasons = readText("src/core/engine/rejection-reason.ts").match(/(?<=^ {2})\w+(?=: \/)/gm);
    expect(new Set(REPLIES.map(([, , reason]) => reason))).toEqual(new Set([...reasons!, undefined]));
  });

  it("keeps its class, and has the reason that Node.js gives", async (context) => {
    const { proxy, start } = await openFixture(python, context);
    const program = start(
      `
queue = Queue("models")
queue.add("a", 0)
say("ready")
for _ in sys.stdin:
    try:
        say(queue.add("a", 0))
    except Exception as error:
        say(type(error).__name__, error.reason)`,
      "?commandTimeout=500",
    );
    await program.untilLines(1);
    for (const [at, [error]] of REPLIES.entries()) {
      const fault = proxy.inject({ does: "reply-error", error, to: { script: "ADMIT" } });
      program.proceed();
      await program.untilLines(at + 2);
      fault.lift();
    }
    expect(program.lines.slice(1)).toEqual(REPLIES.map(([, name, reason]) => `${name} ${reason ?? "None"}`));
    const inNode = REPLIES.map(([error]) => errorFromReply(withoutScriptPrefix(bytesOf(error))).details["reason"]);
    expect(inNode).toEqual(REPLIES.map(([, , reason]) => reason));
  });
});

it("an error or a reason that equals one of EchoMQ's texts fails a call like any other", async (context) => {
  const { options, queue, closing, start } = await openFixture(python, context);
  const program = start(
    `
async def handle(job):
    if job.name == "cancelled":
        say(job.id, job.data["at"])
        await asyncio.sleep(3600)
    raise (UnrecoverableError if job.name == "rejects" else Exception)(job.data["text"])
Worker("models", handle, concurrency=50).run()`,
  );
  const flow: Handler = ({ name, data }, { step }) =>
    step.call("ask", { queueName: "models", name, data, opts: { attempts: 1 } }).catch(() => "caught");
  closing(new Worker("flows", flow, options));
  const flows = closing(new Queue("flows", { ...options, defaultJobOptions: { keepResult: "1m" } }));
  const jobs = await flows.addBulk(
    ["raises", "rejects", "cancelled"].flatMap((name) => FIXED_TEXTS.map((text, at) => ({ name, data: { text, at } }))),
  );
  await until(() => program.lines.length === FIXED_TEXTS.length);
  for (const [id, at] of program.lines.map((line) => line.split(" "))) await queue.cancel(id, FIXED_TEXTS[Number(at)]);
  expect(await Promise.all(jobs.map((job) => job.result()))).toEqual(jobs.map(() => "caught"));

  for (const text of FIXED_TEXTS) {
    const { id } = await queue.add("raises", { text }, { attempts: 1, removeOnFail: true, keepResult: "1m" });
    await until(async () => (await queue.getState(id)) === "absent");
    await expect(queue.result(id)).rejects.toThrow(`Job ${id} is dead: Exception: `);
  }
});

it("the prefix of a kept outcome decides whether the job was cancelled", async (context) => {
  const { server, start } = await openFixture(python, context);
  const reports = { JOB00000000001: "\0cause:reqstopped", JOB00000000002: "\0cause:faino reason was given" };
  for (const [id, report] of Object.entries(reports))
    await server.command("SET", `emq:{models}:job:${id}:result`, `k${report}`);
  const program = start(`
for id in ${JSON.stringify(Object.keys(reports))}:
    try:
        Queue("models").result(id, wait=0)
    except EchoMQError as error:
        say(error)`);
  await program.untilLines(2);
  expect(program.lines).toEqual([
    "Job JOB00000000001 was cancelled: stopped",
    "Job JOB00000000002 is dead: no reason was given",
  ]);
});
