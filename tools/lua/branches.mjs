/**
 * Rules for simplify.mjs that remove the flags and jumps that inlining leaves. Each returns `undefined` if it does not
 * apply.
 */

import { folded, isBoolean, negated } from "./fold.mjs";
import { assign, binary, declare, literal, Variable } from "./parse.mjs";
import { alwaysLeaves, mentions, substituted, usageOf, writes } from "./usage.mjs";
import { isOptional, moveToUse } from "./variables.mjs";

/** Statements up to this size are copied into both branches of an `if`. */
const COPIED_MAX = 4;

const conditional = (test, body, otherwise) => ({ type: "if", test, body, otherwise });

/** Returns the body of a block that `break` leaves, with `else` in place of each `break`. */
export function withoutBreaks(statements) {
  const at = statements.findIndex((node) => usageOf(node).breaks);
  if (at < 0) return statements;
  const [before, node, rest] = [statements.slice(0, at), statements[at], statements.slice(at + 1)];
  if (node.type === "break") return before;
  const branches = [node.body, node.otherwise];
  if (!branches.some(alwaysLeaves) && usageOf(rest).size > COPIED_MAX) return undefined;
  const [body, otherwise] = branches.map((own) => withoutBreaks(alwaysLeaves(own) ? own : [...own, ...rest]));
  return body && otherwise && [...before, conditional(node.test, body, otherwise)];
}

/** Returns one expression for "if `test` then `yes` else `no`", where one of them is `true` or `false`. */
function choice(test, yes, no) {
  if (yes.text === "false") return binary("and", negated(test), no);
  if (no.text === "true") return binary("or", negated(test), yes);
  if (!isBoolean(test)) return undefined;
  if (yes.text === "true") return binary("or", test, no);
  return no.text === "false" ? binary("and", test, yes) : undefined;
}

/** Returns the only statement of a block if it returns one value or assigns one to a variable. */
function onlyResult([node, ...others]) {
  const isResult = node?.type === "return" || (node?.targets?.length === 1 && node.targets[0] instanceof Variable);
  return isResult && others.length === 0 && node.values.length === 1 ? node : undefined;
}

/** Shortens an `if`. Returns what replaces it and the statements after it. */
export function shortenIf({ test, body, otherwise }, rest) {
  if (body.length === 0 && otherwise.length > 0) return [conditional(negated(test), otherwise, []), ...rest];
  if (body.length === 0 && isOptional(test)) return rest;
  const [inner] = body;
  if (body.length === 1 && inner.type === "if" && otherwise.length + inner.otherwise.length === 0)
    return [conditional(binary("and", test, inner.test), inner.body, []), ...rest];
  const yes = onlyResult(body);
  const takesRest = yes?.type === "return" && otherwise.length === 0;
  const no = onlyResult(takesRest ? rest : otherwise);
  if (yes === undefined || no === undefined || yes.targets?.[0] !== no.targets?.[0]) return undefined;
  const value = choice(test, yes.values[0], no.values[0]);
  return value && [{ ...yes, values: [value] }, ...(takesRest ? [] : rest)];
}

/** Returns `and` for the statement `if variable then … end`, and `or` for `if not variable then … end`. */
function operatorOf(variable, node) {
  if (node?.type !== "if" || node.otherwise.length > 0) return undefined;
  if (node.test === variable) return "and";
  return node.test.op === "not" && node.test.operand === variable ? "or" : undefined;
}

/** Turns `local a = b if a then a = c end` back into `local a = b and c`. */
export function joinShortCircuit(variable, value, [next, ...rest]) {
  const op = value && operatorOf(variable, next);
  const result = op && onlyResult(next.body);
  if (result?.targets?.[0] !== variable || mentions(result.values, variable) > 0) return undefined;
  return [declare(variable, binary(op, value, result.values[0])), ...rest];
}

/**
 * Where the branches of an `if` compute a value for the next statement alone, moves that statement into each branch,
 * unless the code grows. A constant result then selects its branch at build time.
 */
export function moveIntoBranches(variable, value, [first, user, ...rest]) {
  if (first?.type !== "if" || user === undefined || mentions(rest, variable) > 0) return undefined;
  if (mentions(user, variable) === 0 || writes([user], variable)) return undefined;
  // A declaration that moved into the branches would be out of scope after them.
  if (user.type === "local" && user.variables.some((declared) => mentions(rest, declared) > 0)) return undefined;
  const source = value === undefined ? first : asBranches(variable, value, first, user);
  const moved = source && withUser([source], variable, user);
  if (moved === undefined || mentions(moved, variable) > 0) return undefined;
  const before = [value === undefined ? declare(variable) : declare(variable, value), first, user];
  return usageOf(moved).size <= usageOf(before).size ? [...moved, ...rest] : undefined;
}

/** Rewrites `local a = b if a then … end` so that both branches assign `a`, if `user` only tests it. */
function asBranches(variable, value, node, user) {
  const op = operatorOf(variable, node);
  const isTested = user.type === "if" && (user.test === variable || user.test.operand === variable);
  if (op === undefined || !isTested || mentions(user, variable) > 1) return undefined;
  const decided = [assign(variable, literal(`${op === "or"}`))];
  return conditional(op === "and" ? value : negated(value), node.body, decided);
}

/** Replaces the assignment that ends each path through a block with `user`. */
function withUser(statements, variable, user) {
  const [before, last] = [statements.slice(0, -1), statements.at(-1)];
  if (alwaysLeaves(statements)) return statements;
  if (last?.type === "if") {
    const [body, otherwise] = [last.body, last.otherwise].map((branch) => withUser(branch, variable, user));
    return body && otherwise && [...before, conditional(last.test, body, otherwise)];
  }
  if (last?.targets?.length !== 1 || last.targets[0] !== variable) return undefined;
  const [value] = last.values;
  if (value.type === "literal") return [...before, folded(substituted(user, variable, value))];
  const own = new Variable();
  const copy = [substituted(user, variable, own)];
  return [...before, ...(moveToUse(own, value, copy) ?? [declare(own, value), ...copy])];
}
