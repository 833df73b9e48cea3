/** Random applications with three tenants, one of which is erased. */

import { Draw } from "../runner/draw.ts";

/** The name of the one that is erased occurs in no other text, so a dump must not contain it afterwards. */
export const ERASED = "zorro";
export const OTHERS = ["alpha", "bravo"] as const;

/** Where a queue keeps its finished jobs. */
export type Keeping = "history" | "memory" | "both" | "nowhere";

/** What a job does. It is also the job's data. All times are in the target's units. */
export interface Work {
  readonly tenant: string;
  readonly number: number;
  readonly name: "mail" | "order" | "import";
  readonly units: number;
  /** How an order gives its charge back. A `shield` and a `called job` are in `finally`, and a `broken` undo fails. */
  readonly refund: "undo" | "added job" | "called job" | "shield" | "broken";
  /** How many levels of children it has. They are in a queue without lanes and tags. */
  readonly depth: number;
  /** Only an order can wait, and it then answers an ask. */
  readonly end: "completes" | "fails" | "waits";
}

export interface Add extends Work {
  readonly at: number;
  /** A producer without the definition stores no lane, and at most tags of its own. */
  readonly by: "definition" | "name" | "name, with another tag";
  readonly delayUnits: number;
  readonly identity: "jobId" | "throttle" | undefined;
}

export interface Program {
  readonly seed: number;
  readonly namedBy: "tag" | "lane" | "both";
  readonly keeping: Readonly<Record<"orders" | "pages" | "payments", Keeping>>;
  readonly storesEvents: boolean;
  readonly adds: readonly Add[];
  /** How each tenant's scheduler is added. */
  readonly scheduler: "definition" | "name" | undefined;
  readonly hasLaneLimits: boolean;
  readonly isPaused: boolean;
  /** Whether the tenant's jobs are cancelled first. */
  readonly cancelsFirst: boolean;
  /** Whether the first calls of `erase` have the definitions. */
  readonly hasDefinitions: boolean;
  /** What the operator does about an undo in a paused lane. */
  readonly ifPaused: "resume" | "force";
  /** After the last add. */
  readonly eraseAfter: number;
  /** After how many commands each of the first calls of `erase` is killed. */
  readonly eraserKills: readonly number[];
  /** In units from the start of the erasure. */
  readonly workerKills: readonly { readonly at: number; readonly afterCalls: number }[];
}

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 1);
  const keepsNothing = draw.chance(0.15);
  const keeping = () => (keepsNothing ? "nowhere" : draw.oneOf("history", "memory", "both"));
  const hasDefinitions = draw.chance(0.7);
  const orders = keeping();
  return {
    seed,
    namedBy: draw.oneOf("tag", "lane", "tag", "lane", "both"),
    keeping: { orders, pages: keeping(), payments: keeping() },
    // Nothing says whose an event or a result was, once its job has left without a record.
    storesEvents: !keepsNothing && draw.chance(),
    adds: draw.times(3, 12, (number) => addOf(draw, number, hasDefinitions)),
    scheduler: draw.oneOf(undefined, "definition", "name"),
    hasLaneLimits: draw.chance(0.4),
    isPaused: draw.chance(0.3),
    // A cancellation deletes waiting jobs, which then leave a record only in history.
    cancelsFirst: (orders === "history" || orders === "both") && draw.chance(0.3),
    hasDefinitions,
    ifPaused: draw.oneOf("resume", "force"),
    eraseAfter: draw.oneOf(0, draw.int(0, 10), 40),
    eraserKills: draw.chance(0.4) ? draw.times(1, 3, () => draw.int(20, 250)) : [],
    workerKills: draw.chance(0.3) ? draw.times(1, 2, () => ({ at: draw.int(0, 5), afterCalls: draw.int(0, 8) })) : [],
  };
}

/** Without the definition, nothing tells a job with a tag of its own from another tenant's. */
function addOf(draw: Draw, number: number, hasDefinitions: boolean): Add {
  const name = draw.oneOf("mail", "order", "order", "import");
  return {
    tenant: draw.oneOf(ERASED, ERASED, ...OTHERS),
    number,
    name,
    units: draw.int(0, 6),
    refund: draw.oneOf("undo", "undo", "added job", "added job", "called job", "called job", "shield", "broken"),
    depth: name === "mail" ? 0 : draw.int(name === "import" ? 1 : 0, 2),
    end: name === "order" ? draw.oneOf("completes", "fails", "waits", "waits") : draw.oneOf("completes", "fails"),
    at: draw.int(0, 3),
    by: draw.oneOf("definition", "definition", "name", hasDefinitions ? "name, with another tag" : "definition"),
    delayUnits: draw.oneOf(0, 0, 0, 8, 100_000),
    identity: draw.oneOf(undefined, "jobId", "throttle"),
  };
}

/** The program without one of its parts, for each part. */
export function smallerPrograms(program: Program): Program[] {
  const without = <Name extends "adds" | "eraserKills" | "workerKills">(name: Name) =>
    program[name].map((_, at) => ({ [name]: program[name].toSpliced(at, 1) }));
  const flags = ["storesEvents", "hasLaneLimits", "isPaused", "cancelsFirst"] as const;
  const changes: Partial<Program>[] = [
    ...without("adds"),
    ...without("eraserKills"),
    ...without("workerKills"),
    ...flags.flatMap((flag) => (program[flag] ? { [flag]: false } : [])),
    ...(program.scheduler ? [{ scheduler: undefined }] : []),
  ];
  return changes.map((change) => ({ ...program, ...change }));
}
