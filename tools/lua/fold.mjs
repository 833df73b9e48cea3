/** Evaluates at build time what inlining has made constant, and replaces library calls that have a cheaper form. */

import { literal, mapChildren, Variable } from "./parse.mjs";

const isLiteral = (node) => node.type === "literal";
const isFalsy = (node) => node.text === "false" || node.text === "nil";
const isInteger = (node) => isLiteral(node) && /^\d{1,15}$/.test(node.text);
const isText = (node) => isLiteral(node) && /^"[^\\]*"$/.test(node.text);
const binary = (op, left, right) => ({ type: "binary", op, left, right });

/** Whether evaluating a node is free, has no effect, and gives the same value after any call. */
export const isAtom = (node) => isLiteral(node) || node.type === "variable";

/** Returns a node or block with its constant parts evaluated. */
export function folded(original) {
  const node = mapChildren(original, folded);
  if (node.type === "binary") return foldedBinary(node);
  if (node.type === "call") return foldedCall(node);
  if (node.type === "unary" && node.op === "not" && isLiteral(node.operand)) return literal(`${isFalsy(node.operand)}`);
  if (node.type === "if" && isLiteral(node.test))
    return { type: "do", body: isFalsy(node.test) ? node.otherwise : node.body };
  return node;
}

function foldedBinary(node) {
  const { op, left, right } = node;
  if ((op === "and" || op === "or") && isLiteral(left)) return isFalsy(left) === (op === "and") ? left : right;
  if (op === "..") return foldedConcatenation(left, right);
  if (op === "+" && isInteger(right)) {
    const sum = (other) => literal(`${Number(other.text) + Number(right.text)}`);
    if (isInteger(left)) return sum(left);
    if (left.op === "+" && isInteger(left.right)) return binary("+", left.left, sum(left.right));
  }
  const isComparable = [left, right].every(
    (side) => isText(side) || isInteger(side) || /^(?:true|false)$/.test(side.text),
  );
  if ((op === "==" || op === "~=") && isComparable) return literal(`${(left.text === right.text) === (op === "==")}`);
  return node;
}

function foldedConcatenation(left, right) {
  if (left.op === "..") return foldedConcatenation(left.left, foldedConcatenation(left.right, right));
  const next = right.op === ".." ? right.left : right;
  if (!isText(left) || !isText(next)) return binary("..", left, right);
  const joined = literal(left.text.slice(0, -1) + next.text.slice(1));
  return next === right ? joined : binary("..", joined, right.right);
}

/** `math.min` and `math.max` of two atoms become a comparison. */
function foldedCall(node) {
  const { callee, values } = node;
  const op = callee.object?.type === "global" && callee.object.name === "math" && { min: "<", max: ">" }[callee.name];
  if (!op || values.length !== 2 || !values.every(isAtom)) return node;
  return binary("or", binary("and", binary(op, ...values), values[0]), values[1]);
}

/** Reads `s.call` once in a function that uses it at least three times. */
export function withLocalCall(body) {
  const call = new Variable();
  const uses = [];
  const rewrite = (node) => {
    if (node.type !== "field" || node.name !== "call" || node.object.name !== "s") return mapChildren(node, rewrite);
    uses.push(node);
    return call;
  };
  const rewritten = rewrite(body);
  return uses.length < 3 ? body : [{ type: "local", variables: [call], values: [uses[0]] }, ...rewritten];
}
