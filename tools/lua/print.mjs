/** Prints a syntax tree (parse.mjs) as a minified definition. */

import { PRECEDENCE, UNARY_PRECEDENCE } from "./parse.mjs";

/** Every letter but `s`, which names the script's table. */
const LETTERS = "abcdefghijklmnopqrtuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/** Lua allows 200 variables at a time, and a loop has three hidden ones. */
const VARIABLES_MAX = 170;

/** Nodes that can be indexed or called without parentheses. */
const PREFIXES = new Set(["variable", "global", "reference", "field", "index", "call"]);

/** Returns a short name for the variable at a position. */
export const variableName = (at) => LETTERS[at] ?? `v${at}`;

/** Joins tokens with a space only where Lua would otherwise read them differently. */
export function joinTokens(tokens) {
  const fuses = (left, right) => /^(?:\w[\w`]|\d\.|\.[\d.]|--|\[\[)$/.test(left.at(-1) + right[0]);
  return tokens.map((token, at) => (at > 0 && fuses(tokens[at - 1], token) ? ` ${token}` : token)).join("");
}

/** Prints `(parameters) body end`. */
export function printFunction({ parameters, body }) {
  const scope = [...parameters];
  return joinTokens(["(", ...list(parameters, scope), ")", ...block(body, scope), "end"]);
}

const list = (nodes, scope) => nodes.flatMap((node, at) => [...(at > 0 ? [","] : []), ...expression(node, scope)]);

/** `outer` lists the variables that are in scope. Each is named after its position, so none hides another. */
function block(statements, outer) {
  const scope = [...outer];
  return statements.flatMap((node, at) => {
    const tokens = STATEMENTS[node.type](node, scope);
    if (scope.length > VARIABLES_MAX) throw new Error(`A function has over ${VARIABLES_MAX} variables after inlining`);
    // The linker can turn a reference into a parenthesis, which would continue the previous statement.
    if (at > 0 && /^[`(]/.test(tokens[0])) return [";", ...tokens];
    const mustBeLast = node.type === "return" || node.type === "break";
    return mustBeLast && at < statements.length - 1 ? ["do", ...tokens, "end"] : tokens;
  });
}

function conditional({ test, body, otherwise }, scope) {
  const head = [...expression(test, scope), "then", ...block(body, scope)];
  if (otherwise.length === 1 && otherwise[0].type === "if")
    return [...head, "elseif", ...conditional(otherwise[0], scope)];
  return [...head, ...(otherwise.length > 0 ? ["else", ...block(otherwise, scope)] : []), "end"];
}

const STATEMENTS = {
  if: (node, scope) => ["if", ...conditional(node, scope)],
  do: ({ body }, scope) => ["do", ...block(body, scope), "end"],
  // A block that `break` leaves.
  once: ({ body }, scope) => ["repeat", ...block(body, scope), "until", "true"],
  while: ({ test, body }, scope) => ["while", ...expression(test, scope), "do", ...block(body, scope), "end"],
  for: ({ variables, keyword, values, body }, scope) => {
    const inner = [...scope, ...variables];
    return ["for", ...list(variables, inner), keyword, ...list(values, scope), "do", ...block(body, inner), "end"];
  },
  local: ({ variables, values }, scope) => {
    const right = values.length > 0 ? ["=", ...list(values, scope)] : [];
    scope.push(...variables);
    return ["local", ...list(variables, scope), ...right];
  },
  assign: ({ targets, values }, scope) => [...list(targets, scope), "=", ...list(values, scope)],
  perform: ({ values }, scope) => list(values, scope),
  return: ({ values }, scope) => ["return", ...list(values, scope)],
  break: () => ["break"],
};

/** Prints an expression, in parentheses if its operator's precedence is not above `floor`. */
function expression(node, scope, floor = 0) {
  const tokens = EXPRESSIONS[node.type](node, scope);
  return node.type === "binary" && PRECEDENCE.get(node.op) <= floor ? ["(", ...tokens, ")"] : tokens;
}

function prefix(node, scope) {
  return PREFIXES.has(node.type) ? expression(node, scope) : ["(", ...expression(node, scope), ")"];
}

const EXPRESSIONS = {
  variable: (node, scope) => {
    if (!scope.includes(node)) throw new Error("A variable is used outside its scope");
    return [variableName(scope.indexOf(node))];
  },
  literal: ({ text }) => [text],
  global: ({ name }) => [name],
  reference: ({ name, isCold }) => [`${isCold ? "``" : "`"}${name}`],
  field: ({ object, name }, scope) => [...prefix(object, scope), ".", name],
  index: ({ object, key }, scope) => [...prefix(object, scope), "[", ...expression(key, scope), "]"],
  call: ({ callee, values }, scope) => [...prefix(callee, scope), "(", ...list(values, scope), ")"],
  table: ({ items }, scope) => ["{", ...list(items, scope), "}"],
  item: ({ name, value }, scope) => [...(name === "" ? [] : [name, "="]), ...expression(value, scope)],
  unary: ({ op, operand }, scope) => [op, ...expression(operand, scope, UNARY_PRECEDENCE)],
  binary: ({ op, left, right }, scope) => {
    const level = PRECEDENCE.get(op);
    // Concatenations need no parentheses on either side, and Lua performs a chain of them in one step.
    return [...expression(left, scope, level - 1), op, ...expression(right, scope, op === ".." ? level - 1 : level)];
  },
};
