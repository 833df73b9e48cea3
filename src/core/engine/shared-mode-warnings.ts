/** Warnings for features that work in shared mode only while no protocol 3 client handles the job. */

import type { Bytes } from "../../protocol/bytes.ts";
import {
  ADMIT_LETTER_DEADLINE,
  ADMIT_LETTER_DEDUP,
  ADMIT_LETTER_DEDUP_TTL,
  ADMIT_LETTER_EXPIRE_IN,
  ADMIT_LETTER_LIFO,
  ADMIT_LETTER_OPTS,
  ADMIT_LETTER_PRIORITY,
} from "../../transition/spec-names.generated.ts";
import type { Engine } from "./engine.ts";
import type { Logger } from "./ports.ts";
import { isSharedMode } from "./shared-mode.ts";

/** What protocol 3 clients do instead, by feature. docs/operate/shared-mode.md lists the same features. */
const CONSEQUENCES = {
  attempts: "they apply their own limit",
  backoff: "they apply their own retry delay",
  timeout: "they let the job keep running",
  keepLogs: "they apply their own limit",
  keepResult: "they store no result",
  removeOnComplete: "they delete every completed job",
  removeOnFail: "they keep every dead job",
  expireIn: "they can run an expired job",
  deadline: "they can run a job after its deadline",
  priority: "they promote and requeue jobs at priority 0",
  lifo: "they promote and requeue jobs in ID order",
  "deduplication without a ttl": "they leave its key behind, which only echomq doctor --repair deletes",
  "addAndWait() and result()": "a job that they complete is reported as job_removed",
  "cancel() of an active job": "they keep running the job and may retry it",
  "ordered lanes": "they run delayed jobs early and let later jobs overtake a retry",
  'onFailure: "continue"': "they can release the parent again, so that it runs twice at once",
  'onFailure: "remove"': 'they treat it as "ignore"',
  "the delay or lane of a parent": "they release the parent immediately and outside its lane",
  QueueEvents: "their commands publish only progress events",
} as const;

type Feature = keyof typeof CONSEQUENCES;

/** The features behind the shape letters of `ADMIT`. */
const FEATURE_OF_LETTER: Readonly<Record<string, Feature>> = {
  [ADMIT_LETTER_PRIORITY]: "priority",
  [ADMIT_LETTER_EXPIRE_IN]: "expireIn",
  [ADMIT_LETTER_DEADLINE]: "deadline",
  [ADMIT_LETTER_LIFO]: "lifo",
};

const warned = new WeakMap<Logger, Set<Feature>>();

/** Logs a warning in shared mode, at most once per feature and logger. */
export function warnIfShared(engine: Pick<Engine, "wireVersion">, logger: Logger | undefined, feature: Feature): void {
  if (logger === undefined || !isSharedMode(engine)) return;
  const features = warned.get(logger) ?? new Set();
  if (features.has(feature)) return;
  warned.set(logger, features.add(feature));
  logger.warn(
    `Shared mode: protocol 3 clients do not honour ${feature}: ${CONSEQUENCES[feature]}. ` +
      "Keep their workers off this queue if you rely on it (node_modules/echomq/docs/operate/shared-mode.md).",
    { feature },
  );
}

/** Warns in shared mode about each of a job's encoded options that protocol 3 clients ignore. */
export function warnOfIgnoredOptions(
  engine: Pick<Engine, "wireVersion">,
  logger: Logger | undefined,
  { shape, values }: { readonly shape: Bytes; readonly values: readonly Bytes[] },
): void {
  if (!isSharedMode(engine)) return;
  const stored = JSON.parse(values[shape.indexOf(ADMIT_LETTER_OPTS)] ?? "{}") as Record<string, unknown>;
  // These two values are what protocol 3 does anyway.
  if (stored.removeOnComplete === true) delete stored.removeOnComplete;
  if (stored.removeOnFail === false) delete stored.removeOnFail;
  const options = Object.keys(stored).filter((name): name is Feature => Object.hasOwn(CONSEQUENCES, name));
  const fields = [...shape].flatMap((letter) => FEATURE_OF_LETTER[letter] ?? []);
  if (shape.includes(ADMIT_LETTER_DEDUP) && !shape.includes(ADMIT_LETTER_DEDUP_TTL))
    fields.push("deduplication without a ttl");
  for (const feature of [...options, ...fields]) warnIfShared(engine, logger, feature);
}
