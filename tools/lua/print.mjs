/** Prints a syntax tree (parse.mjs) as a minified definition. */

import { PRECEDENCE, UNARY_PRECEDENCE } from "./parse.mjs";
import { mentions } from "./usage.mjs";

/** Every letter but those of the script's own variables: `s`, `S` and `T`. */
const LETTERS = "abcdefghijklmnopqrtuvwxyzABCDEFGHIJKLMNOPQRUVWXYZ";

/** Lua allows 200 variables at a time, and a loop has three hidden ones. */
const VARIABLES_MAX = 170;

/**
 * Lua builds a call's result or a table in a new variable and then moves it, so reuse waits until there are this many.
 */
const CROWDED = 48;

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
  return joinTokens(["(", ...list(parameters, scope), ")", ...block(body, scope, () => false), "end"]);
}

const list = (nodes, scope) => nodes.flatMap((node, at) => [...(at > 0 ? [","] : []), ...expression(node, scope)]);

/**
 * `outer` lists the variables that are in scope. Each is named after its position, so none hides another.
 * `isNeededLater` says whether code after the block may read a variable.
 */
function block(statements, outer, isNeededLater) {
  const scope = [...outer];
  const printed = [];
  for (const [at, node] of statements.entries()) {
    const rest = statements.slice(at + 1);
    const isNeeded = (variable) => mentions(rest, variable) > 0 || isNeededLater(variable);
    const tokens = STATEMENTS[node.type](node, scope, isNeeded);
    if (scope.length > VARIABLES_MAX) throw new Error(`A function has over ${VARIABLES_MAX} variables after inlining`);
    // The linker can turn a reference into a parenthesis, which would continue the previous statement.
    if (printed.length > 0 && /^[`(]/.test(tokens[0])) printed.push(";");
    const mustBeLast = node.type === "return" || node.type === "break";
    printed.push(...(mustBeLast && rest.length > 0 ? ["do", ...tokens, "end"] : tokens));
  }
  return printed;
}

function conditional({ test, body, otherwise }, scope, isNeeded) {
  const head = [...expression(test, scope), "then", ...block(body, scope, isNeeded)];
  if (otherwise.length === 1 && otherwise[0].type === "if")
    return [...head, "elseif", ...conditional(otherwise[0], scope, isNeeded)];
  return [...head, ...(otherwise.length > 0 ? ["else", ...block(otherwise, scope, isNeeded)] : []), "end"];
}

/** Prints a loop's body. The next iteration may read any outer variable that the loop mentions. */
function loopBody(loop, scope, isNeeded) {
  const isNeededAgain = (variable) => isNeeded(variable) || (scope.includes(variable) && mentions(loop, variable) > 0);
  return ["do", ...block(loop.body, scope, isNeededAgain), "end"];
}

/**
 * Takes over a variable that is no longer needed, if there is one. The subset assigns a variable before reading it, so
 * a declaration without a value then needs no code.
 */
function declaration({ variables, values }, scope, isNeeded) {
  const right = values.length > 0 ? ["=", ...list(values, scope)] : [];
  const source = scope.indexOf(values[0]);
  if (variables.length === 1 && source >= 0 && !isNeeded(values[0])) {
    scope[source] = variables[0];
    return [];
  }
  const prefersNew = ["call", "table"].includes(values[0]?.type) && scope.length < CROWDED;
  const free = variables.length > 1 || prefersNew ? -1 : scope.findIndex((variable) => !isNeeded(variable));
  if (free < 0) {
    scope.push(...variables);
    return ["local", ...list(variables, scope), ...right];
  }
  scope[free] = variables[0];
  return values.length > 0 ? [variableName(free), ...right] : [];
}

const STATEMENTS = {
  if: (node, scope, isNeeded) => ["if", ...conditional(node, scope, isNeeded)],
  do: ({ body }, scope, isNeeded) => ["do", ...block(body, scope, isNeeded), "end"],
  // A block that `break` leaves.
  once: ({ body }, scope, isNeeded) => ["repeat", ...block(body, scope, isNeeded), "until", "true"],
  while: (node, scope, isNeeded) => ["while", ...expression(node.test, scope), ...loopBody(node, scope, isNeeded)],
  for: (node, scope, isNeeded) => {
    const inner = [...scope, ...node.variables];
    const head = [...list(node.variables, inner), node.keyword, ...list(node.values, scope)];
    return ["for", ...head, ...loopBody(node, inner, isNeeded)];
  },
  local: declaration,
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
