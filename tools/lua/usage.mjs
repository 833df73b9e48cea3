/** Says what a syntax tree (parse.mjs) reads and changes. Trees are never modified, so the results are cached. */

import { mapChildren, Variable } from "./parse.mjs";

const LOOPS = new Set(["for", "while", "once"]);

/** Operators that raise an error for a damaged number, which `tonumber` has turned into `nil`. */
const NUMERIC = new Set(["+", "-", "*", "/", "%", "<", ">", "<=", ">="]);

const FLAGS = ["calls", "stores", "loads", "computes", "breaks"];

const cache = new WeakMap();

export const isLoop = (node) => LOOPS.has(node.type);

/** Whether a node names a function, such as `math.min`, which no call changes. */
export const isFunctionName = (node) =>
  node.type === "reference" || (node.type === "global" && node.name !== INSTANT) || node.object?.type === "global";

/** The script's variables for `redis.call` and for the time, once it is read. */
export const CALL = "S";
export const INSTANT = "T";

/**
 * Returns, for a node or block:
 *
 * - `mentions`: how often each variable occurs, and `writes`: the variables that it assigns
 * - `size`: roughly its number of tokens
 * - whether it `calls` a function, `stores` to or `loads` from a table or the time, `computes` with numbers, or
 *   `breaks` out of an enclosing loop
 */
export function usageOf(node) {
  if (!cache.has(node)) cache.set(node, measure(node));
  return cache.get(node);
}

function measure(node) {
  const targets = node.targets ?? [];
  const usage = {
    mentions: new Map(node instanceof Variable ? [[node, 1]] : []),
    writes: new Set(targets.filter((target) => target instanceof Variable)),
    size: Array.isArray(node) ? 0 : 1,
    calls: node.type === "call",
    stores: targets.some((target) => !(target instanceof Variable)),
    loads: node.op === "#" || (["index", "field", "global"].includes(node.type) && !isFunctionName(node)),
    computes: NUMERIC.has(node.op),
    breaks: node.type === "break",
  };
  for (const child of Object.values(node)) {
    if (typeof child !== "object") continue;
    const inner = usageOf(child);
    for (const [variable, count] of inner.mentions)
      usage.mentions.set(variable, count + (usage.mentions.get(variable) ?? 0));
    for (const variable of inner.writes) usage.writes.add(variable);
    for (const flag of FLAGS) usage[flag] ||= inner[flag];
    usage.size += inner.size;
  }
  if (isLoop(node)) usage.breaks = false;
  return usage;
}

/** Counts the occurrences of a variable in a node or block. */
export function mentions(node, variable) {
  if (!Array.isArray(node)) return usageOf(node).mentions.get(variable) ?? 0;
  return node.reduce((sum, child) => sum + mentions(child, variable), 0);
}

export const writes = (statements, variable) => statements.some((node) => usageOf(node).writes.has(variable));

/** Replaces the nodes that mention a variable and for which `change` returns a node. */
export function rewritten(node, variable, change) {
  if (mentions(node, variable) === 0) return node;
  return change(node) ?? mapChildren(node, (child) => rewritten(child, variable, change));
}

export const substituted = (node, variable, value) =>
  rewritten(node, variable, (child) => (child === variable ? value : undefined));

/** Whether every path through a block ends with `return` or `break`. */
export function alwaysLeaves(statements) {
  const last = statements.at(-1);
  if (last?.type === "if") return alwaysLeaves(last.body) && alwaysLeaves(last.otherwise);
  return last?.type === "return" || last?.type === "break";
}
