/** Reduces error messages to causes, by masking the parts that vary from job to job. */

import type { JobSummary } from "../../features/search/job-summary.ts";

/** This many messages that differ only in quoted values, URL paths or unresolved hosts count as one cause. */
const VARIANTS_MIN = 5;

/** The text by which a job is grouped. A mismatch has no error of its own, and its last one may be long past. */
export function failureOf({ error, blocked }: Pick<JobSummary, "error" | "blocked">): string | undefined {
  return blocked === undefined || blocked.reason === "failing" ? error : "The deployed code does not match the steps";
}

/** Masks addresses, IDs and numbers. HTTP and SMTP error statuses stay. */
export function causeOf(error: string | undefined): string {
  if (!error) return "No error was recorded";
  return error.slice(0, 300).replace(/[\w.+-]+@[\w.-]+|[\w-]+(?:\.\d+)*/g, (word, at: number, text: string) => {
    const isStatus =
      /^[45]\d\d$/.test(word) && /(?:http|smtp|status|code|error|returned)\W{1,2}$/i.test(text.slice(0, at));
    const isTerm = /^[A-Z]{1,5}\d$|Error$/.test(word);
    return /[\d@]/.test(word) && !isStatus && !isTerm ? "…" : word;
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

/** Whether an error belongs to a group of {@link groupByCause}. */
export function hasCause(error: string | undefined, cause: string): boolean {
  const own = causeOf(error);
  return own === cause || patternOf(own) === cause;
}

/** Groups jobs by cause, keeping their order. Causes with one pattern merge if there are several. */
export function groupByCause<Job extends { readonly error: string | undefined }>(
  jobs: readonly Job[],
): Map<string, Job[]> {
  const described = jobs.map((job) => {
    const cause = causeOf(job.error);
    return { job, cause, pattern: patternOf(cause) };
  });
  const variants = new Map<string, Set<string>>();
  for (const { cause, pattern } of described)
    variants.set(pattern, (variants.get(pattern) ?? new Set<string>()).add(cause));
  const groups = new Map<string, Job[]>();
  for (const { job, cause, pattern } of described) {
    const causes = variants.get(pattern) ?? new Set();
    // An action on a group named like the pattern covers every variant, so they must be listed together.
    const name = causes.size >= VARIANTS_MIN || causes.has(pattern) ? pattern : cause;
    const members = groups.get(name) ?? [];
    members.push(job);
    groups.set(name, members);
  }
  return groups;
}
