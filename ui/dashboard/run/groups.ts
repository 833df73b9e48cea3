/** Groups neighbouring lines: the turns of a loop, and steps whose names differ only in a number or an ID. */

import { namePattern } from "../../../src/integrations/dashboard/short-names.ts";
import { type Line, parentOf } from "./line.ts";
import { NOISE_MS } from "./segments.ts";

/**
 * This many steps of one kind form a group if their names differ only in numbers and IDs, or after the last `:` or `/`.
 */
const GROUP_MIN = 4;
/** A step starts a loop's turn if it occurs this often, most turns have other steps too, and no turns overlap. */
const TURNS_MIN = 3;

/** About as many characters as fit in a member's row. */
const LABEL_MAX = 18;

const patternOf = ({ label }: Line) => namePattern(label);

/** Leaves out the start of a long name, which its group shows. Otherwise its row would cut off the part that differs. */
export function memberLabel(line: Line): string {
  const start = patternOf(line).indexOf("*");
  return line.label.length > LABEL_MAX && start > 1 ? `…${line.label.slice(start)}` : line.label;
}

const numberOf = ({ label }: Line) => /\d+/.exec(label)?.[0];
const stemOf = (pattern: string) => pattern.replace(/[\W_]*\*.*/s, "") || pattern;

function positionsBy(keys: readonly string[]): Map<string, number[]> {
  const positions = new Map<string, number[]>();
  for (const [at, key] of keys.entries()) {
    const known = positions.get(key);
    if (known) known.push(at);
    else positions.set(key, [at]);
  }
  return positions;
}

/**
 * Returns the turns that begin at `starts`, if those are a loop: each turn ends before the next begins, and most have
 * other steps too. The last one includes the steps that have its number, or look like those of earlier turns.
 */
function turnsAt(lines: Line[], patterns: string[], starts: number[]): Line[][] | undefined {
  const [first = 0, last = 0] = [starts[0], starts.at(-1)];
  const withOthers = starts.filter((start, at) => (starts[at + 1] ?? 0) > start + 1).length;
  if (starts.length < TURNS_MIN || withOthers < (starts.length - 1) / 2) return undefined;
  const turns: Line[][] = [];
  for (const [at, next] of starts.slice(1).entries()) {
    const turn = lines.slice(starts[at], next);
    // The loser of a race, or a step that is undone later, does not hold up the next turn.
    const isOver = ({ to, status }: Line) => status === "cancelled" || to <= (lines[next]?.from ?? 0) + NOISE_MS;
    if (!turn.every(isOver)) return undefined;
    turns.push(turn);
  }
  const seen = new Set(patterns.slice(first, last));
  const number = numberOf(lines[last] as Line);
  const belongs = (line: Line, at: number) => seen.has(patterns[at] ?? "") || (!!number && numberOf(line) === number);
  let end = last + 1;
  while (end < lines.length && belongs(lines[end] as Line, end)) end++;
  return [...turns, lines.slice(last, end)];
}

/** Replaces each loop with one line. Grouping its steps by name would lose their order. */
function withLoops(lines: Line[], patterns: string[], prefix: string): Line[] {
  const result: Line[] = [];
  let done = 0;
  for (const [pattern, starts] of positionsBy(patterns)) {
    const [first = 0] = starts;
    const turns = first >= done ? turnsAt(lines, patterns, starts) : undefined;
    if (turns === undefined) continue;
    const below = turns.map((turn, at) => {
      const head = turn[0] as Line;
      const key = `${prefix}{turn}${head.label}`;
      const number = /^\D*(\d{1,6})\D*$/.exec(head.label)?.[1] ?? at + 1;
      return parentOf(byName(turn, turn.map(patternOf), key), { key, type: "turn", label: `Turn ${number}` });
    });
    const end = first + turns.flat().length;
    const stems = [...new Set(patterns.slice(first, end).map(stemOf))];
    const label = stems.slice(0, 2).join(", ") + (stems.length > 2 ? ", …" : "");
    for (const line of lines.slice(done, first)) result.push(line);
    result.push(parentOf(below, { key: `${prefix}{loop}${pattern}`, type: "loop", label }));
    done = end;
  }
  return done === 0 ? lines : result.concat(lines.slice(done));
}

/** A group takes the place of its first member. */
function byName(lines: Line[], patterns: string[], prefix: string): Line[] {
  const kinds = lines.map(({ type, step }, at) => `${type === "step" ? step?.kind : type} ${patterns[at]}`);
  const result: (Line | undefined)[] = [...lines];
  for (const [kind, positions] of positionsBy(kinds)) {
    if (positions.length < GROUP_MIN) continue;
    const [first = 0] = positions;
    const members = positions.map((at) => lines[at] as Line);
    const last = /^\D*(\d{1,6})$/.exec(members.at(-1)?.label ?? "")?.[1];
    const label = last === undefined ? (patterns[first] ?? "") : `${members[0]?.label}…${last}`;
    for (const at of positions) result[at] = undefined;
    result[first] = parentOf(members, { key: `${prefix}{group}${kind}`, type: "group", label });
  }
  return result.filter((line) => line !== undefined);
}

/** `prefix` starts the keys of the new lines. */
export function grouped(lines: Line[], prefix: string): Line[] {
  const patterns = lines.map(patternOf);
  const looped = withLoops(lines, patterns, prefix);
  return byName(looped, looped === lines ? patterns : looped.map(patternOf), prefix);
}
