/**
 * Rules for simplify.mjs that remove variables. Each takes a declaration and the statements in its scope, and returns
 * what replaces them all, or `undefined`.
 */

import { isAtom, isInteger, itemsOf, unpacked } from "./fold.mjs";
import { assign, contains, declare, Variable } from "./parse.mjs";
import { isFunctionName, mentions, rewritten, substituted, usageOf, writes } from "./usage.mjs";

/** Whether an expression can yield several values, of which a declaration keeps only the first. */
const isMultiple = ({ callee }) => callee?.name === "unpack" || ["find", "gsub", "byte"].includes(callee?.name);

const lastMention = (statements, variable) => statements.findLastIndex((node) => mentions(node, variable) > 0);

/** Moves a declaration without a value to the variable's first use. */
export function declareLate(variable, value, rest) {
  if (value !== undefined) return undefined;
  const at = rest.findIndex((node) => mentions(node, variable) > 0);
  if (at < 0) return rest;
  const { targets, values } = rest[at];
  if (targets?.length === 1 && targets[0] === variable && mentions(values, variable) === 0)
    return rest.with(at, declare(variable, ...values));
  return at === 0 ? undefined : rest.toSpliced(at, 0, declare(variable));
}

export function dropUnused(variable, value, rest) {
  if (value === undefined || mentions(rest, variable) > 0) return undefined;
  if (value.type === "call") return [{ type: "perform", values: [value] }, ...rest];
  if ((value.op === "==" || value.op === "~=") && isAtom(value.right)) return dropUnused(variable, value.left, rest);
  return isOptional(value) ? rest : undefined;
}

/** Replaces a copy with its source. So is `at + 1` if it only serves in indexes such as `[copy + 2]`. */
export function propagateCopy(variable, value, rest) {
  if (value === undefined || writes(rest, variable)) return undefined;
  const isOffset = value.op === "+" && value.left instanceof Variable && isInteger(value.right);
  if (!isAtom(value) && !(isOffset && isOnlyOffset(variable, rest))) return undefined;
  if (writes(rest.slice(0, lastMention(rest, variable) + 1), isOffset ? value.left : value)) return undefined;
  return substituted(rest, variable, value);
}

/** Whether every use of a variable is an index of the form `[variable + 1]`. */
export function isOnlyOffset(variable, statements) {
  let count = 0;
  rewritten(statements, variable, ({ key }) => {
    if (key?.op === "+" && key.left === variable && isInteger(key.right)) count += 1;
  });
  return count === mentions(statements, variable);
}

/** Merges a variable with the one that it is finally copied to. */
export function mergeWithCopy(variable, value, rest) {
  const at = lastMention(rest, variable);
  const last = rest[at];
  const [target, ...others] = last?.targets ?? (last?.type === "local" ? last.variables : []);
  if (!(target instanceof Variable) || target === variable || others.length > 0 || last.values[0] !== variable)
    return undefined;
  const before = rest.slice(0, at);
  if (mentions(before, target) > 0 || usageOf(before).breaks) return undefined;
  const values = value === undefined ? [] : [value];
  const start = last.type === "local" ? [declare(target, ...values)] : values.map((first) => assign(target, first));
  return [...start, ...substituted(before, variable, target), ...rest.slice(at + 1)];
}

/** Gives each field its own variable if an object is only ever indexed by constants, or only spread. */
export function splitObject(variable, value, rest) {
  if (value?.type !== "table" || value.items.some((item) => isMultiple(item.value))) return undefined;
  let position = 0;
  const keys = value.items.map(({ name }) => (name === "" ? `[${++position}]` : name));
  const fields = new Map(keys.map((key) => [key, new Variable()]));
  const items = itemsOf(value).map((item, at) => ({ ...item, value: fields.get(keys[at]) }));
  let isSpread = false;
  let isIndexed = false;
  const split = rewritten(rest, variable, (node) => {
    isSpread ||= unpacked(node) === variable;
    isIndexed ||= node.object === variable;
    if (unpacked(node) === variable) return { ...node, values: [{ ...value, items }] };
    return node.object === variable ? fields.get(`[${node.key?.text}]`) : undefined;
  });
  // An assignment to an index may change how many values a spread yields.
  if (mentions(split, variable) > 0 || (isSpread && isIndexed)) return undefined;
  return [...value.items.map((item, at) => declare(fields.get(keys[at]), item.value)), ...split];
}

/** Moves a value to its only use, or into the only branch that needs it. */
export function moveToUse(variable, value, rest) {
  if (value === undefined || isMultiple(value)) return undefined;
  const at = rest.findIndex((node) => mentions(node, variable) > 0);
  if (at < 0 || at !== lastMention(rest, variable)) return undefined;
  if (!rest.slice(0, at).every((node) => canPass(value, node))) return undefined;
  const node = rest[at];
  if (mentions(node, variable) === 1 && !writes([node], variable) && isReached(variable, value, headOf(node)))
    return rest.with(at, substituted(node, variable, value));
  if (node.type !== "if" || mentions(node.test, variable) > 0 || !isOptional(value) || !canPass(value, node.test))
    return undefined;
  const branch = ["body", "otherwise"].find((name) => mentions(node[name], variable) === mentions(node, variable));
  return branch && rest.with(at, { ...node, [branch]: [declare(variable, value), ...node[branch]] });
}

/** Whether nothing is lost if an expression is not evaluated. */
export const isOptional = (value) => !usageOf(value).calls && !usageOf(value).computes;

/** Whether an expression can be evaluated after a node instead of before it. */
function canPass(value, node) {
  const [moved, passed] = [usageOf(value), usageOf(node)];
  if ([...passed.writes].some((variable) => moved.mentions.has(variable))) return false;
  const hasEffect = passed.calls || passed.stores;
  if (isOptional(value)) return !(moved.loads && hasEffect);
  if (hasEffect || passed.breaks || contains(node, ({ type }) => type === "return")) return false;
  return !(moved.calls && (passed.loads || passed.computes));
}

/** Returns the expressions that a statement evaluates once, before anything else, in order. */
function headOf(node) {
  if (node.type === "if") return [node.test];
  return [...(node.targets ?? []).flatMap(operandsOf), ...(node.values ?? [])];
}

function operandsOf(node) {
  if (node.type === "table") return node.items.map((item) => item.value);
  if (node.type === "call") return [node.callee, ...node.values];
  return isFunctionName(node) ? [] : [node.object, node.key, node.left, node.right, node.operand].filter(Boolean);
}

/** Whether `value` can be evaluated where one of the expressions mentions the variable, instead of before them. */
function isReached(variable, value, expressions) {
  const at = expressions.findIndex((node) => mentions(node, variable) > 0);
  if (at < 0 || !expressions.slice(0, at).every((node) => canPass(value, node))) return false;
  const node = expressions[at];
  if (node === variable) return true;
  const isConditional = (node.op === "and" || node.op === "or") && mentions(node.right, variable) > 0;
  return (!isConditional || isOptional(value)) && isReached(variable, value, operandsOf(node));
}
