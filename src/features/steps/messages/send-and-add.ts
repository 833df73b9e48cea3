/** The option `add` of `send`: adds the job together with its message, unless an unfinished job has the `jobId`. */

import type { Engine } from "../../../core/engine/engine.ts";
import { assertKnownOptions, assertName } from "../../../core/support/option-check.ts";
import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import {
  ADMIT_LETTER_ALIAS,
  ADMIT_LETTER_DEDUP,
  ADMIT_LETTER_DEDUP_TTL,
  ADMIT_LETTER_LANE,
} from "../../../transition/spec-names.generated.ts";
import { type AdmitBytesRow, admitArguments } from "../../command/admit-rows.ts";
import { backlogFull, historyFull } from "../../command/backlog-full.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { isJobId } from "../../deduplication/dedup-name.ts";
import { COLLISIONS_MAX, idCollision } from "../../id/id-collision.ts";
import type { JobAdder } from "../../job/job-adder.ts";
import { rowOf, withStoredOptions } from "../../job/job-draft.ts";
import { SHARED_OPTIONS, type SharedJobOptions } from "../../job/job-options.ts";
import { tracedDraft } from "../../job/telemetry.ts";
import type { TraceCarrier } from "../../job/trace-carrier.ts";
import type { SendOutcome, SentMessage } from "../journal/step-commands.ts";

/** The job that `send` adds if there is none. */
export interface JobToAdd {
  readonly name: string;
  readonly data?: unknown;
  readonly opts?: SharedJobOptions | undefined;
}

/** The queue that gets the job, and its `jobId` there. */
export interface AddTarget {
  readonly engine: Engine;
  readonly queue: string;
  readonly adder: JobAdder;
  readonly jobId: string;
  /** The trace context of the message, which the job joins. */
  readonly carrier?: TraceCarrier | undefined;
}

const ADD_TABLE = {
  owner: "the add option of send",
  known: ["name", "data", "opts"],
  foreign: { options: "use opts" },
};
const OPTS_TABLE = {
  owner: "a job that send adds",
  known: SHARED_OPTIONS,
  foreign: { jobId: "it is the first argument of send", deduplication: "the jobId already makes the job unique" },
};

/** Validates and encodes the job. Throws the validation errors of `add`. */
export async function prepareAdd({ adder, jobId, carrier }: AddTarget, add: JobToAdd): Promise<AdmitBytesRow> {
  assertKnownOptions(add, ADD_TABLE);
  assertName(add.name, "job name", { mayBeEmpty: true });
  if (add.opts !== undefined) assertKnownOptions(add.opts, OPTS_TABLE);
  if (jobId === undefined || isJobId(jobId)) {
    const message = `With the option add, send needs a jobId of your own, not ${quote(jobId)}`;
    throw new EchoMQError("invalid_job_id", message, { details: { value: jobId } });
  }
  const { draft, payload } = await adder.template(
    add.name,
    add.data,
    { ...add.opts, jobId },
    { copiedBy: "successor" },
  );
  return rowOf(withStoredOptions(tracedDraft(draft, carrier), { mailbox: 1 }), await adder.generateId(0), payload);
}

/** Sends the message and the job. The first command is sent before this returns. */
export async function sendAndAdd(target: AddTarget, job: AdmitBytesRow, message: SentMessage): Promise<SendOutcome> {
  const { engine, queue, adder } = target;
  const head = [bytesOf(message.name), message.data, bytesOf(message.key)];
  const { base, pending } = new QueueKeys(queue);
  let row = withReceipt(job, message);
  for (let collisions = 1; ; collisions++) {
    const reply = await engine.act("SSTART", [base, pending], [...head, ...admitArguments([row])]);
    if (reply === "history_full") throw historyFull(queue);
    if (reply === "queue_full") throw backlogFull(queue, undefined);
    if (reply === "lane_full") throw backlogFull(queue, textOf(row.values[row.shape.indexOf(ADMIT_LETTER_LANE)] ?? ""));
    if (reply !== "id_taken") return reply === "duplicate" ? reply : "sent";
    if (collisions > COLLISIONS_MAX) throw idCollision(row.id);
    row = { ...row, id: await adder.generateId(collisions) };
  }
}

/** `SSTART` takes the receipt as the job's deduplication ID and its duration, which precede the alias. */
function withReceipt(job: AdmitBytesRow, { receipt }: SentMessage): AdmitBytesRow {
  if (receipt === undefined) return job;
  const values = job.values.toSpliced(job.shape.indexOf(ADMIT_LETTER_ALIAS), 0, ...receipt);
  const letters = ADMIT_LETTER_DEDUP + ADMIT_LETTER_DEDUP_TTL + ADMIT_LETTER_ALIAS;
  return { ...job, shape: job.shape.replace(ADMIT_LETTER_ALIAS, letters), values };
}
