/** Evaluates at build time what inlining has made constant, and replaces library calls that have a cheaper form. */

import { binary, literal, mapChildren, not } from "./parse.mjs";
import { CALL } from "./usage.mjs";

const COMPARISONS = new Set(["==", "~=", "<", ">", "<=", ">="]);

const ON_INTEGERS = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "<": (a, b) => a < b,
  ">": (a, b) => a > b,
  "<=": (a, b) => a <= b,
  ">=": (a, b) => a >= b,
};

/** How a comparison of `indexOf` with 0 tests the result of `string.find`. */
const ON_INDEX = { ">=": ["~=", "nil"], "<": ["==", "nil"], "==": ["==", "1"] };

const isLiteral = (node) => node.type === "literal";
const isFalsy = (node) => node.text === "false" || node.text === "nil";
export const isInteger = (node) => isLiteral(node) && /^-?\d{1,15}$/.test(node.text);
const isText = (node) => isLiteral(node) && /^"[^\\]*"$/.test(node.text);

/** Whether evaluating a node is free, has no effect, and gives the same value after any call. */
export const isAtom = (node) =>
  isLiteral(node) || node.type === "variable" || (node.type === "global" && node.name === CALL);

/** Whether an expression can be neither `false` nor `nil`. */
export function isTruthy(node) {
  return (
    node.type === "table" || ["+", "-", "*", "/", "..", "#"].includes(node.op) || (isLiteral(node) && !isFalsy(node))
  );
}

/** Whether an expression can only be `true` or `false`. */
export function isBoolean(node) {
  if (node.op === "and" || node.op === "or") return isBoolean(node.left) && isBoolean(node.right);
  return node.op === "not" || COMPARISONS.has(node.op) || node.text === "true" || node.text === "false";
}

/** Returns the boolean opposite of an expression. */
export function negated(node) {
  if (isLiteral(node)) return literal(`${isFalsy(node)}`);
  if (node.op === "==" || node.op === "~=") return { ...node, op: node.op === "==" ? "~=" : "==" };
  return node.op === "not" && isBoolean(node.operand) ? node.operand : not(node);
}

/** Nodes in which nothing is left to evaluate. */
const finished = new WeakSet();

/** Returns a node or block with its constant parts evaluated. */
export function folded(original) {
  if (finished.has(original)) return original;
  const result = foldedNode(mapChildren(original, folded));
  if (result === original) finished.add(result);
  return result;
}

function foldedNode(node) {
  if (node.type === "binary") return foldedBinary(node);
  if (node.op === "-" && /^[1-9]\d*$/.test(node.operand.text)) return literal(`-${node.operand.text}`);
  if (node.type === "call") return foldedCall(node);
  if (node.op === "not" && negated(node.operand).operand !== node.operand) return negated(node.operand);
  if (node.type === "if" && isLiteral(node.test))
    return { type: "do", body: isFalsy(node.test) ? node.otherwise : node.body };
  return node;
}

function foldedBinary(node) {
  const { op, left, right } = node;
  if ((op === "and" || op === "or") && isLiteral(left)) return isFalsy(left) === (op === "and") ? left : right;
  if (right.text === `${op === "and"}` && (op === "and" || op === "or") && isBoolean(left)) return left;
  if (op === ".." && (left.op === ".." || isText(left))) return foldedConcatenation(left, right);
  if (op in ON_INDEX && right.text === "0" && isIndexOf(left))
    return binary(ON_INDEX[op][0], left.left.left, literal(ON_INDEX[op][1]));
  if (op in ON_INTEGERS && isInteger(right)) return foldedArithmetic(node);
  const isComparable = [left, right].every(
    (side) => isText(side) || isInteger(side) || /^(?:true|false)$/.test(side.text),
  );
  if ((op === "==" || op === "~=") && isComparable) return literal(`${(left.text === right.text) === (op === "==")}`);
  return node;
}

/** Evaluates an operation whose right operand is an integer. */
function foldedArithmetic(node) {
  const { op, left, right } = node;
  if (isInteger(left)) {
    const result = ON_INTEGERS[op](Number(left.text), Number(right.text));
    if (Number.isSafeInteger(Number(result))) return literal(`${result}`);
  }
  if (op === "+" && (left.op === "+" || left.op === "-") && left.left && isInteger(left.right)) {
    const sum = ON_INTEGERS[left.op](Number(right.text), Number(left.right.text));
    // Without `+ 0`, text would not become a number.
    if (sum === 0 && left.op === "-") return left.left;
    return binary(sum < 0 ? "-" : "+", left.left, literal(`${Math.abs(sum)}`));
  }
  return node;
}

/** Whether a node is `(string.find(…) or 0) - 1`, to which `indexOf` compiles. */
function isIndexOf({ op, left, right }) {
  return (
    op === "-" &&
    right?.text === "1" &&
    left.op === "or" &&
    left.left.callee?.name === "find" &&
    left.right.text === "0"
  );
}

function foldedConcatenation(left, right) {
  if (left.op === "..") return foldedConcatenation(left.left, foldedConcatenation(left.right, right));
  const next = right.op === ".." ? right.left : right;
  if (!isText(left) || !isText(next)) return binary("..", left, right);
  const joined = literal(left.text.slice(0, -1) + next.text.slice(1));
  return next === right ? joined : binary("..", joined, right.right);
}

/** Returns the argument of a call of `unpack`, which is how a spread compiles. */
export const unpacked = (node) =>
  node?.callee?.name === "unpack" && node.values.length === 1 ? node.values[0] : undefined;

/** Returns the items of a list literal. The `nil`s of an empty one only reserve room (tighten.ts). */
export const itemsOf = (list) => list.items.filter(({ value }) => value.text !== "nil");

/** A spread list literal becomes arguments. `math.min` and `math.max` of two atoms become a comparison. */
function foldedCall(node) {
  const { callee, values } = node;
  const list = unpacked(values.at(-1));
  if (list?.type === "table")
    return { ...node, values: [...values.slice(0, -1), ...itemsOf(list).map(({ value }) => value)] };
  const op = callee.object?.type === "global" && callee.object.name === "math" && { min: "<", max: ">" }[callee.name];
  if (!op || values.length !== 2 || !values.every(isAtom)) return node;
  return binary("or", binary("and", binary(op, ...values), values[0]), values[1]);
}
