/**
 * Inlines the functions that are tagged `@inline`, then those that are called from one place, and short ones.
 *
 * The server re-creates a script's functions on every call, and a Lua call costs as much as eight other operations, so
 * this lets transitions use small functions for free. The subset has no closures and no function with several results.
 * A callee therefore cannot change its caller's variables, and each call yields at most one value.
 */

import { folded, isAtom, isTruthy } from "./fold.mjs";
import { numberFields } from "./number-fields.mjs";
import { assign, contains, declare, literal, mapChildren, parseFunction, Variable } from "./parse.mjs";
import { printFunction } from "./print.mjs";
import { simplified } from "./simplify.mjs";
import { withTruthTests } from "./truth-tests.mjs";
import { isFunctionName, isLoop } from "./usage.mjs";

/** A function of up to this many minified characters is inlined everywhere. */
const SHORT_MAX = 60;

/** A longer one is inlined if its copies add at most this many characters to any script, and to the package. */
const SCRIPT_GROWTH_MAX = 150;
const PACKAGE_GROWTH_MAX = 1500;

/** Where the value of an inlined call goes, if not to a variable. */
const RETURNED = "returned";
const DISCARDED = "discarded";

const isReturn = (node) => node.type === "return";

/** Returns the definitions that remain after inlining. `entries` names those that scripts start with. */
export function inlined(definitions, entries) {
  // Tagged functions go first. Their constant arguments remove branches, and the calls in those must not count as uses.
  const trees = withTaggedInlined(definitions, parseAll(definitions));
  const inliner = new Inliner(definitions, trees, sizeRule(trees, entries));
  const remaining = {};
  const names = new Set(entries);
  for (const name of names) {
    const { text, isCold } = inliner.optimized(name);
    remaining[name] = (isCold ? "?" : "") + text;
    for (const [, callee] of text.matchAll(/`(\w+)/g)) names.add(callee);
  }
  return remaining;
}

const withoutMark = (definition) => definition.replace(/^[?!]/, "");

/** Returns syntax trees by name. Only hand-written primitives contain closures, and they call no other definition. */
function parseAll(definitions) {
  const names = Object.keys(definitions).filter((name) => !/\bfunction\(/.test(definitions[name]));
  const trees = numberFields(names.map((name) => parseFunction(withoutMark(definitions[name]))));
  return new Map(names.map((name, at) => [name, trees[at]]));
}

/** Returns the name in each call that a tree contains. */
function calleesOf(tree) {
  const names = [];
  contains(tree?.body ?? [], (node) => {
    if (node.type === "reference") names.push(node.name);
    return false;
  });
  return names;
}

function withTaggedInlined(definitions, trees) {
  const isTagged = (name) => definitions[name].startsWith("!");
  const inliner = new Inliner(definitions, trees, isTagged);
  const expanded = (name, tree) => (calleesOf(tree).some(isTagged) ? inliner.optimized(name).tree : tree);
  return new Map([...trees].map(([name, tree]) => [name, expanded(name, tree)]));
}

/** Counts the calls of each function that `entries` reach. An entry counts as called once. */
function countCalls(callees, entries) {
  const counts = new Map(entries.map((name) => [name, 1]));
  for (const name of counts.keys()) {
    for (const callee of callees.get(name) ?? []) counts.set(callee, (counts.get(callee) ?? 0) + 1);
  }
  return counts;
}

/** Returns a test of whether a function's copies are small enough to inline it. */
function sizeRule(trees, entries) {
  const callees = new Map([...trees].map(([name, tree]) => [name, calleesOf(tree)]));
  const uses = countCalls(callees, entries);
  const mostUsesInScript = new Map();
  for (const entry of entries) {
    for (const [name, count] of countCalls(callees, [entry]))
      mostUsesInScript.set(name, Math.max(count, mostUsesInScript.get(name) ?? 0));
  }
  return (name, inliner) => {
    const { length } = inliner.optimized(name).text;
    const addedText = (calls) => length * (calls.get(name) - 1);
    return (
      length <= SHORT_MAX || (addedText(mostUsesInScript) <= SCRIPT_GROWTH_MAX && addedText(uses) <= PACKAGE_GROWTH_MAX)
    );
  };
}

class Inliner {
  #definitions;
  #trees;
  #rule;
  #optimized = new Map();

  /** `rule` takes a function's name and this inliner, and returns whether to inline the function. */
  constructor(definitions, trees, rule) {
    this.#definitions = definitions;
    this.#trees = trees;
    this.#rule = rule;
  }

  /**
   * Returns a function with its own callees inlined. It has no `tree` while that is under way, or if it has a closure.
   */
  optimized(name) {
    if (this.#optimized.has(name)) return this.#optimized.get(name);
    const source = this.#definitions[name];
    const result = { isCold: source.startsWith("?"), text: withoutMark(source), tree: undefined };
    this.#optimized.set(name, result);
    if (!this.#trees.has(name)) return result;
    const { parameters, body } = this.#trees.get(name);
    result.tree = { parameters, body: simplified(this.#block(body)) };
    result.text = printFunction({ parameters, body: withTruthTests(result.tree.body) });
    return result;
  }

  /** Whether a node is a call to inline. */
  #isInlined = (node) => {
    if (node.type !== "call" || node.callee.type !== "reference" || node.values.at(-1)?.callee?.name === "unpack")
      return false;
    const { name } = node.callee;
    return this.#rule(name, this) && this.optimized(name).tree !== undefined;
  };

  #block(statements) {
    return statements.flatMap((statement) => this.#statement(statement));
  }

  #statement(original) {
    const node = { ...original };
    if (node.body !== undefined) node.body = this.#block(node.body);
    if (node.otherwise !== undefined) node.otherwise = this.#block(node.otherwise);
    // A loop's test runs many times, so nothing can move in front of it.
    if (node.type === "while" || !contains([node.test ?? node.values ?? []], this.#isInlined)) return [node];
    if (node.type === "if") return this.#after((before) => ({ ...node, test: this.#expression(node.test, before) }));
    if (node.type === "for") return this.#after((before) => ({ ...node, values: this.#operands(node.values, before) }));
    const [value, ...others] = node.values;
    const [target, ...otherTargets] = node.variables ?? node.targets ?? [];
    if (others.length > 0 || otherTargets.length > 0) return [node];
    if (node.type === "local") {
      const statements = this.#store(value, target);
      return statements[0].type === "assign"
        ? [declare(target, ...statements[0].values)]
        : [declare(target), ...statements];
    }
    if (node.type !== "assign") return this.#store(value, node.type === "return" ? RETURNED : DISCARDED);
    if (target.type === "variable") return this.#store(value, target);
    return this.#after((before) => {
      const parts = this.#operands([target.object, target.key ?? literal("nil"), value], before);
      const place = { ...target, object: parts[0], ...(target.type === "index" ? { key: parts[1] } : {}) };
      return assign(place, parts[2]);
    });
  }

  /** Returns the statement that `make` builds, in one block with those that it puts in front. */
  #after(make) {
    const before = [];
    const last = make(before);
    return before.length === 0 ? [last] : [{ type: "do", body: [...before, last] }];
  }

  /** Returns the statements that evaluate an expression and deliver its value to `target`. */
  #store(value, target) {
    return this.#after((before) => {
      if (!this.#isInlined(value)) return deliver(this.#expression(value, before), target);
      return withoutReturns(this.#bodyOf(value, before), target);
    });
  }

  /** Returns a copy of a callee's body. Statements that evaluate its arguments go to `before`. */
  #bodyOf({ callee, values }, before) {
    const { tree, isCold } = this.optimized(callee.name);
    const replacements = new Map();
    for (const [at, parameter] of tree.parameters.entries()) {
      const value = this.#expression(values[at] ?? literal("nil"), before);
      const isAssigned = contains(tree.body, (node) => node.type === "assign" && node.targets.includes(parameter));
      replacements.set(parameter, isAtom(value) && !isAssigned ? value : saved(value, before));
    }
    const copy = (node) => {
      if (node.type === "reference") return { ...node, isCold: node.isCold || isCold };
      if (node.type !== "variable") return mapChildren(node, copy);
      if (!replacements.has(node)) replacements.set(node, new Variable());
      return replacements.get(node);
    };
    return folded(copy(tree.body));
  }

  /** Returns what remains of an expression after its inlined calls have moved to `before`. */
  #expression(node, before) {
    if (!contains(node, this.#isInlined)) return node;
    if (this.#isInlined(node)) {
      const body = this.#bodyOf(node, before);
      if (body.length === 1 && isReturn(body[0])) return body[0].values[0];
      const result = new Variable();
      before.push(declare(result), withoutReturns(body, result));
      return result;
    }
    if (node.op === "and" || node.op === "or") return this.#shortCircuit(node, before);
    const parts = [];
    mapOperands(node, (part) => parts.push(part));
    const lowered = this.#operands(parts, before);
    return mapOperands(node, () => lowered.shift());
  }

  /** Keeps the order of evaluation: an operand is saved if a later one puts statements in front. */
  #operands(nodes, before) {
    const results = [];
    for (const node of nodes) {
      const own = [];
      const result = this.#expression(node, own);
      for (const [at, earlier] of own.length > 0 ? results.entries() : []) {
        if (!isAtom(earlier) && !isFunctionName(earlier)) results[at] = saved(earlier, before);
      }
      before.push(...own);
      results.push(result);
    }
    return results;
  }

  #shortCircuit(node, before) {
    if (node.op === "or" && node.left.op === "and" && isTruthy(node.left.right)) {
      const result = new Variable();
      const test = this.#expression(node.left.left, before);
      const [body, otherwise] = [node.left.right, node.right].map((value) => this.#store(value, result));
      before.push(declare(result), { type: "if", test, body, otherwise });
      return result;
    }
    const left = this.#expression(node.left, before);
    const body = [];
    const right = this.#expression(node.right, body);
    if (body.length === 0) return { ...node, left, right };
    const result = saved(left, before);
    const test = node.op === "and" ? result : { type: "unary", op: "not", operand: result };
    before.push({ type: "if", test, body: [...body, assign(result, right)], otherwise: [] });
    return result;
  }
}

/** Replaces the operands of an expression, in the order of their evaluation. */
function mapOperands(node, change) {
  if (node.type === "table")
    return { ...node, items: node.items.map((item) => ({ ...item, value: change(item.value) })) };
  if (node.type === "call")
    return { ...node, callee: change(node.callee), values: node.values.map((value) => change(value)) };
  return mapChildren(node, change);
}

/** Evaluates an expression into a new variable. */
function saved(value, before) {
  const variable = new Variable();
  before.push(declare(variable, value));
  return variable;
}

/** Returns the statement that gives a value to a target. */
function deliver(value, target) {
  if (target === RETURNED) return { type: "return", values: [value] };
  if (target !== DISCARDED) return assign(target, value);
  if (value.type === "call") return { type: "perform", values: [value] };
  return { type: "do", body: isAtom(value) ? [] : [declare(new Variable(), value)] };
}

/** Turns a function's body into one statement, in which each `return` delivers its value and leaves. */
function withoutReturns(body, target) {
  if (target === RETURNED) {
    return {
      type: "do",
      body: body.length > 0 && isReturn(body.at(-1)) ? body : [...body, { type: "return", values: [] }],
    };
  }
  if (body.length === 1 && body[0].values?.length === 1 && isReturn(body[0])) return deliver(body[0].values[0], target);
  // Lua 5.1 has no `goto`, so a return from a loop sets a flag and breaks out of each level.
  const hasReturned = new Variable();
  const leave = { type: "break" };
  let needsFlag = false;
  const rewrite = (statements, isInLoop) =>
    statements.flatMap((node) => {
      if (!contains(node, isReturn)) return [node];
      if (isReturn(node)) {
        const flag = isInLoop ? [assign(hasReturned, literal("true"))] : [];
        return [...node.values.map((value) => deliver(value, target)), ...flag, leave];
      }
      if (!isLoop(node)) {
        const otherwise = node.type === "if" ? { otherwise: rewrite(node.otherwise, isInLoop) } : {};
        return [{ ...node, body: rewrite(node.body, isInLoop), ...otherwise }];
      }
      needsFlag = true;
      return [
        { ...node, body: rewrite(node.body, true) },
        { type: "if", test: hasReturned, body: [leave], otherwise: [] },
      ];
    });
  const statements = rewrite(body, false);
  if (statements.at(-1) === leave) statements.pop();
  if (needsFlag) statements.unshift(declare(hasReturned, literal("false")));
  return { type: contains(statements, (node) => node === leave) ? "once" : "do", body: statements };
}
