/**
 * Removes the variables, objects and jumps that the compiler and inlining leave. The server then runs fewer operations,
 * and parses fewer tokens when it loads the script.
 *
 * Every variable is a distinct node, so blocks are flattened freely. print.mjs keeps the number of Lua variables low.
 */

import { joinShortCircuit, moveIntoBranches, shortenIf, withoutBreaks } from "./branches.mjs";
import { folded } from "./fold.mjs";
import { binary, declare, literal, mapChildren } from "./parse.mjs";
import { alwaysLeaves, substituted } from "./usage.mjs";
import {
  declareLate,
  dropUnused,
  isOnlyOffset,
  mergeWithCopy,
  moveToUse,
  propagateCopy,
  splitObject,
} from "./variables.mjs";

const DECLARATION_RULES = [
  declareLate,
  dropUnused,
  propagateCopy,
  joinShortCircuit,
  splitObject,
  moveToUse,
  mergeWithCopy,
  moveIntoBranches,
];

/** One rule often enables another. Further rounds find next to nothing. */
const ROUNDS = 4;

/** Returns a function's body, simplified. */
export function simplified(body) {
  let result = body;
  for (let round = 0; round < ROUNDS; round += 1) result = block(folded(result));
  return folded(result);
}

/** Blocks to which no rule applies. */
const finished = new WeakSet();

/** Works backwards, so that a rule sees the simplified scope of a declaration. */
function block(statements) {
  if (finished.has(statements)) return statements;
  let result = [];
  for (const node of statements.flatMap(statement).reverse()) result = applyRule(node, result) ?? [node, ...result];
  if (result.length !== statements.length || result.some((node, at) => node !== statements[at])) return result;
  finished.add(statements);
  return statements;
}

function applyRule(node, rest) {
  if (rest.length > 0 && alwaysLeaves([node])) return [node];
  if (node.type === "if") return shortenIf(node, rest);
  if (node.type !== "local" || node.variables.length > 1) return undefined;
  for (const rule of DECLARATION_RULES) {
    const result = rule(node.variables[0], node.values[0], rest);
    if (result !== undefined) return result;
  }
  return undefined;
}

/** Returns the statements that replace one, with its own blocks simplified. */
function statement(node) {
  if (node.type === "local" && node.variables.length > 1 && node.variables.length === node.values.length)
    return node.variables.map((variable, at) => declare(variable, node.values[at]));
  if (node.body === undefined) return [node];
  if (node.type === "do") return node.body.flatMap(statement);
  const result = mapChildren(node, (child) => (child === node.body || child === node.otherwise ? block(child) : child));
  if (node.type === "once") return withoutBreaks(result.body) ?? [result];
  return [node.keyword === "=" ? countedFromOne(result) : result];
}

/** Shifts a loop whose counter only serves in indexes such as `[i + 1]`. */
function countedFromOne(loop) {
  const [counter] = loop.variables;
  const [first, last, ...step] = loop.values;
  if (last.op !== "-" || last.right.text !== "1" || !isOnlyOffset(counter, loop.body)) return loop;
  const one = literal("1");
  const body = substituted(loop.body, counter, binary("-", counter, one));
  return { ...loop, values: [binary("+", first, one), last.left, ...step], body };
}
