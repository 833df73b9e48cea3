/** Proposes smaller programs: without one part, or with a block in the place of the node around it. */

import { blocksOf, type Node, type Program, racesOnlySteps } from "./program.ts";

/** Properties that a program is valid without. */
const OPTIONAL = new Set(
  `latencyMs hasTwoWorkers hasOneQueue hasParent hasOrderedLane afterMs force data undo returns how fails attempts isDeaf
  usesLimiter only alsoFor deadline isParallel ends catch finally edit overlapMs rejects pauseMs replyMs askMs freeze`.split(
    /\s+/,
  ),
);

/** How many items each list must keep. */
const LISTS: Record<string, number> = {
  code: 1,
  body: 1,
  catch: 1,
  finally: 1,
  branch: 1,
  branches: 2,
  actions: 0,
  messages: 1,
};

export function smallerPrograms(program: Program): Program[] {
  const { rounds } = program;
  const fewerRounds = rounds.slice(1).map((_, at) => ({ ...program, rounds: rounds.toSpliced(at + 1, 1) }));
  return [...fewerRounds.reverse(), ...(smaller(program, "") as Program[]).filter(({ code }) => racesOnlySteps(code))];
}

function smaller(value: unknown, key: string): unknown[] {
  if (key === "count" && Number(value) > 1) return [1, Math.ceil(Number(value) / 2)];
  if (typeof value !== "object" || value === null) return [];
  if (Array.isArray(value)) return smallerLists(value, key);
  const entries = Object.entries(value);
  const isScript = key === "undo" || ("kind" in value && value.kind === "run");
  const fewer = entries
    .filter(([name]) => OPTIONAL.has(name) || (name === "ms" && isScript))
    .map(([name]) => Object.fromEntries(entries.filter(([other]) => other !== name)));
  return [
    ...fewer,
    ...entries.flatMap(([name, part]) => smaller(part, name).map((less) => ({ ...value, [name]: less }))),
  ];
}

function smallerLists(list: unknown[], key: string): unknown[] {
  const shorter = list.length > (LISTS[key] ?? list.length) ? list.map((_, at) => without(list, at)) : [];
  const unwrapped = list.flatMap((item, at) => {
    const blocks = item instanceof Object && "kind" in item ? blocksOf(item as Node) : [];
    return blocks.filter(({ length }) => length > 0).map((block) => list.toSpliced(at, 1, ...block));
  });
  const itemKey = key === "branches" ? "branch" : "";
  return [
    ...shorter,
    ...unwrapped,
    ...list.flatMap((item, at) => smaller(item, itemKey).map((less) => list.with(at, less))),
  ];
}

/** The next action inherits the pause, so that all others keep their time. */
function without(list: unknown[], at: number): unknown[] {
  const [deleted, next] = list.slice(at) as ({ afterMs?: number } | undefined)[];
  if (deleted?.afterMs === undefined || next === undefined) return list.toSpliced(at, 1);
  return list.toSpliced(at, 2, { ...next, afterMs: deleted.afterMs + (next.afterMs ?? 0) });
}
