/**
 * Reduces error messages to causes, by masking the parts that vary from job to job.
 *
 * Invariant: {@link hasCause} is true for exactly the members of a group, because actions select jobs by it. When in
 * doubt, causes stay apart: an extra group is safer than a retry that reaches the jobs of another fault.
 */

import type { JobSummary } from "../../features/search/job-summary.ts";

/** This many messages that differ only in quoted values, URL paths or unresolved hosts count as one cause. */
const VARIANTS_MIN = 5;

/** A place in a message that has more values than this holds data, not a code. */
const CODES_MAX = 16;

const CHARACTERS_MAX = 500;

const MASK = "…";

/** A mask, or a number that may turn out to be data. An error status after one of these words never does. */
const VALUE =
  /…|(?<![\w.-])(?!(?<=(?:http|smtp|status|code|error|returned|responded|replied)(?: with)?\W{1,2})[45]\d\d\b)\d+(?![\w-])/gi;

/** What comes before a code or a port, and after a quantity. */
const CODE_LABEL = /(?:(?:code|status|errno|signal|error)\W{1,3}|(?:[a-z\]]|\.\d+|::1):)$/i;
const UNIT = /^ ?(?:ms|s|seconds|bytes|[kmg]i?b)\b/i;

/** The text by which a job is grouped. A mismatch has no error of its own, and its last one may be long past. */
export function failureOf(job: Pick<JobSummary, "error" | "errorDetail" | "blocked">): string | undefined {
  const { error, errorDetail, blocked } = job;
  if (blocked !== undefined && blocked.reason !== "failing") return "The deployed code does not match the steps";
  return errorDetail === undefined ? error : `${error} — ${errorDetail}`;
}

/**
 * Masks addresses, IDs and quantities. Numbers that may be codes stay: those of three digits, ports and named codes.
 */
export function causeOf(error: string | undefined): string {
  if (!error) return "No error was recorded";
  const words = /[\w.+-]+@[\w.-]+|[\w-]+(?:\.\d+)*/g;
  return error.slice(0, CHARACTERS_MAX).replace(words, (word, at: number, text: string) => {
    if (!/[\d@]/.test(word) || /^[A-Z]{1,5}\d$|Error$/.test(word)) return word;
    const isNamed = /^\d{1,5}$/.test(word) && CODE_LABEL.test(text.slice(Math.max(0, at - 20), at));
    const mayBeCode = (isNamed || /^(?:0|[1-9]\d\d)$/.test(word)) && !UNIT.test(text.slice(at + word.length));
    return mayBeCode ? word : MASK;
  });
}

/** Whether an error belongs to the group named `cause`. */
export function hasCause(error: string | undefined, cause: string): boolean {
  const wanted = valuesOf(cause);
  const fits = (own: string) =>
    shapeOf(own) === shapeOf(cause) && valuesOf(own).every((value, at) => wanted[at] === MASK || wanted[at] === value);
  const own = causeOf(error);
  return fits(own) || fits(patternOf(own));
}

/** Groups jobs by cause, keeping their order. */
export function groupByCause<Job extends { readonly error: string | undefined }>(
  jobs: readonly Job[],
): Map<string, Job[]> {
  return mergeCauses(jobs.map((job) => [causeOf(job.error), job]));
}

/**
 * Groups items by their causes, and masks what the causes together show to be data. A group's name is a cause again, so
 * the groups of several batches can be merged later.
 */
export function mergeCauses<Item>(items: readonly (readonly [cause: string, item: Item])[]): Map<string, Item[]> {
  const causes = [...new Set(items.map(([cause]) => cause))];
  const merged = maskNumbers(maskVariants(causes));
  const names = new Map(causes.map((cause, at) => [cause, merged[at]]));
  const groups = new Map<string, Item[]>();
  for (const [cause, item] of items) {
    const name = names.get(cause) ?? cause;
    const members = groups.get(name) ?? [];
    members.push(item);
    groups.set(name, members);
  }
  return groups;
}

/** Replaces causes by their pattern if it has several variants. */
function maskVariants(causes: readonly string[]): string[] {
  const variants = setsOf(causes.map((cause) => [shapeOf(patternOf(cause)), shapeOf(cause)]));
  return causes.map((cause) => {
    const pattern = patternOf(cause);
    const shapes = variants.get(shapeOf(pattern)) ?? new Set();
    // An action on a group named like the pattern covers every variant, so they must be listed together.
    return shapes.size >= VARIANTS_MIN || shapes.has(shapeOf(pattern)) ? pattern : cause;
  });
}

/** Masks a number if the same message has many others in its place, or one that cannot be a code. */
function maskNumbers(causes: readonly string[]): string[] {
  const placeOf = (cause: string, at: number) => `${at} ${shapeOf(cause)}`;
  const seen = setsOf(
    causes.flatMap((cause) => valuesOf(cause).map((value, at) => [placeOf(cause, at), value] as const)),
  );
  return causes.map((cause) => {
    let at = 0;
    return cause.replace(VALUE, (value) => {
      const values = seen.get(placeOf(cause, at++)) ?? new Set();
      return values.has(MASK) || values.size > CODES_MAX ? MASK : value;
    });
  });
}

/**
 * Also masks quoted values, URL paths and unresolved hosts, which can be data or can be what tells two faults apart.
 */
function patternOf(cause: string): string {
  return cause
    .replace(/(?<!\w)(["'`]).*?\1(?!\w)/g, "$1…$1")
    .replace(/(:\/\/[^\s/]+\/)[^\s"'`]+/g, "$1…")
    .replace(/(getaddrinfo \w+ )[^\s)]+/g, "$1…");
}

function shapeOf(cause: string): string {
  return cause.replace(VALUE, MASK);
}

function valuesOf(cause: string): string[] {
  return cause.match(VALUE) ?? [];
}

function setsOf(entries: readonly (readonly [key: string, value: string])[]): Map<string, Set<string>> {
  const sets = new Map<string, Set<string>>();
  for (const [key, value] of entries) sets.set(key, (sets.get(key) ?? new Set<string>()).add(value));
  return sets;
}
