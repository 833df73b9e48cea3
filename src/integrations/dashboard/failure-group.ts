/**
 * Says which group of the Failures page a job is in. The page's counts and its actions both ask here, so they agree.
 *
 * A job's summary has only the start of its error and one code, so a group is decided by the stored error.
 */

import { detailOf, headlineOf } from "../../core/support/error-headline.ts";
import { ENDING_MARK, ERROR_MARKS, REJECTION_MEMBER } from "../../core/support/error-text.ts";
import { readEach } from "../../features/command/job-place.ts";
import { QueueKeys, type QueuePlace } from "../../features/command/queue-keys.ts";
import { type Candidate, type JobSummary, readCandidate } from "../../features/search/job-summary.ts";
import { withStepFailures } from "../../features/search/workflow-steps.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { ERROR_BYTES_MAX } from "../../protocol/shared-values.ts";
import { type Cause, causeOf, checksumOf, hasCause } from "./failure-cause.ts";
import type { ShownJob, TextRedactor } from "./text-redactor.ts";

/** How many different messages {@link variantsOf} returns. */
const VARIANTS_MAX = 5;

const MISMATCH = "The deployed code does not match the steps";

const INNER_ERROR = new RegExp(`${ERROR_MARKS.cause}|${ERROR_MARKS.member}`);
const CODE_LINE = new RegExp(`${ERROR_MARKS.code}"?(.*?)"?$`, "m");
const CLASS_NAME = /^([\w$.]+)(?:: |$)/;

/** These say only that a step or job has failed, and its cause says how. */
const WRAPPERS = ["Error", "EchoMQError", "code step_failed"];

/** The statuses and the named codes in a message. Unlike its other words and numbers, they cannot be personal data. */
const CODES_IN_TEXT = /\b[45]\d\d\b|(?:code|type|reason|status)\\?["']: ?\\?["'][a-z_]+\\?["']/gi;

/** Reads those of the jobs that have failed, with their errors. `bytes` is about how much that has read. */
export async function readFailures(
  place: QueuePlace,
  ids: readonly string[],
): Promise<{ failures: Candidate[]; bytes: number }> {
  const keys = new QueueKeys(place.queue);
  const read = (await readEach(ids, (id) => readCandidate(place.engine, keys, id))).flatMap((each) => each ?? []);
  // A blocked job has the error that blocks it in its hash.
  const own = read.map((each) => (each.job.blocked === undefined ? each : { ...each, isAtStep: false }));
  const { candidates, bytes } = await withStepFailures(place, own);
  return {
    failures: candidates.filter(
      ({ job, isWithdrawn }) => !isWithdrawn || job.state !== "dead" || job.cleanUp === "failed",
    ),
    bytes: read.reduce((sum, { lastError = "" }) => sum + bytesOf(lastError).length, bytes),
  };
}

/** The cause of one job's failure, as a viewer may see it. */
export function failureCause({ job, lastError = "" }: Candidate, redactor: TextRedactor): Cause {
  // A mismatch has no error of its own, and its last one may be long past.
  if (job.blocked !== undefined && job.blocked.reason !== "failing") return causeOf(MISMATCH);
  if (redactor.hidesChild(job.blocked)) return causeOf(redactor.summary(job).error);
  const { message, kinds } = describe(lastError);
  const whole = causeOf(message, kinds.length === 0 ? "" : ` (${kinds.join(", ")})`);
  if (!redactor.isActive) return whole;
  const shown = redactor.summary(job).error;
  const codes = [...kinds, ...(whole.join("").match(CODES_IN_TEXT) ?? [])];
  const hidden = codes.filter((code) => !shown?.includes(`(${code})`));
  return causeOf(shown, hidden.length === 0 ? "" : ` ${checksumOf(hidden.join())}`);
}

/** Returns the jobs that are in the group named `cause`. The page lists blocked jobs apart from retrying ones. */
export async function inGroup<Job extends Pick<JobSummary, "id">>(
  place: QueuePlace,
  jobs: readonly Job[],
  { cause, state }: { readonly cause: string; readonly state?: string | undefined },
  redactor: TextRedactor,
): Promise<Job[]> {
  const { failures } = await readFailures(
    place,
    jobs.map(({ id }) => id),
  );
  const members = failures.filter(
    (each) => !(state === "retrying" && each.job.blocked) && hasCause(failureCause(each, redactor), cause),
  );
  const ids = new Set(members.map(({ job }) => job.id));
  return jobs.filter(({ id }) => ids.has(id));
}

/** The most frequent of the jobs' messages, without masks. */
export function variantsOf(jobs: readonly ShownJob[]): { text: string; count: number }[] {
  const textOf = ({ error, errorDetail, blocked }: ShownJob) =>
    blocked !== undefined && blocked.reason !== "failing" ? blocked.message : withDetail(error ?? "", errorDetail);
  return [...Map.groupBy(jobs, textOf)]
    .map(([text, { length }]) => ({ text, count: length }))
    .sort((a, b) => b.count - a.count)
    .slice(0, VARIANTS_MAX);
}

/** Returns the messages of a stored error and all that it wraps, and the classes and codes that those do not show. */
function describe(text: string): { message: string; kinds: string[] } {
  // After a failed clean-up, the text goes on with the error that ended the job.
  const [own = ""] = text.split(ENDING_MARK, 1);
  const lines = new Map<string, string>();
  const kinds = new Set<string>();
  for (const part of own.replace(/\n(?: {4}\| )+/g, "\n").split(INNER_ERROR)) {
    if (part.startsWith(REJECTION_MEMBER)) continue;
    const whole = { characters: ERROR_BYTES_MAX };
    const line = withDetail(headlineOf(part, whole), detailOf(part, whole));
    const [label = "", name = "Error"] = CLASS_NAME.exec(line) ?? [];
    const said = line.slice(label.length);
    // A wrapper often repeats the message of its cause, and the members of an error often repeat each other.
    if (said !== "" && lines.values().some((earlier) => earlier.includes(said))) kinds.add(name);
    else lines.set(causeOf(line).join(""), line);
    const code = CODE_LINE.exec(part)?.[1];
    if (code) kinds.add(`code ${code}`);
  }
  const [first = "", ...inner] = lines.values();
  const message = first + inner.map((line) => ` (caused by ${line})`).join("");
  return { message, kinds: [...kinds].filter((kind) => !WRAPPERS.includes(kind)) };
}

function withDetail(headline: string, detail: string | undefined): string {
  return detail ? `${headline} — ${detail}` : headline;
}
