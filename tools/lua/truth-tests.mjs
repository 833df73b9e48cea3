/**
 * Replaces comparisons with `false` by tests of the value, which are shorter and cheaper. They differ only for `nil`,
 * which the subset never compares with `false`. This comes last, because it hides which expressions are boolean.
 */

import { isTruthy, negated } from "./fold.mjs";
import { binary, mapChildren, not } from "./parse.mjs";
import { usageOf } from "./usage.mjs";

/** `isTest` says that only the truth of the node's value matters. */
export function withTruthTests(node, isTest = false) {
  const { op, left, right } = node;
  if (op === "==" && right.text === "false") return not(withTruthTests(left, true));
  if (op === "~=" && right.text === "false" && isTest) return withTruthTests(left, true);
  if (op === "not") return negation(node.operand, isTest);
  if (op === "and") return binary(op, withTruthTests(left, true), withTruthTests(right, isTest));
  if (op === "or" && isFallback(node)) return binary(op, right, withTruthTests(left.right));
  if (op === "or") return binary(op, withTruthTests(left, isTest), withTruthTests(right, isTest));
  const result = mapChildren(node, (child) => withTruthTests(child, child === node.test));
  const isInverted = result.test?.op === "not" && result.otherwise?.length > 0 && result.otherwise[0].type !== "if";
  return isInverted ? { ...result, test: result.test.operand, body: result.otherwise, otherwise: result.body } : result;
}

/** Returns the shorter of `not (a or b)` and `not a and not b`. */
function negation(operand, isTest) {
  if (operand.op === "not" && isTest) return withTruthTests(operand.operand, true);
  const whole = not(withTruthTests(operand, true));
  const op = { and: "or", or: "and" }[operand.op];
  if (op === undefined) return whole;
  const parts = withTruthTests(binary(op, negated(operand.left), negated(operand.right)), isTest);
  return usageOf(parts).size <= usageOf(whole).size ? parts : whole;
}

/** Whether an `or` has the form `a == false and "" or a`. */
function isFallback({ left, right }) {
  const test = left.op === "and" ? left.left : {};
  if (test.op !== "==" || test.right.text !== "false") return false;
  return isTruthy(left.right) && isSame(test.left, right);
}

/** Whether two nodes read the same variable, or the same item of one. */
function isSame(one, other) {
  if (one.type === "index" && other.type === "index")
    return isSame(one.object, other.object) && isSame(one.key, other.key);
  return one === other || (one.type === "literal" && one.text === other.text);
}
