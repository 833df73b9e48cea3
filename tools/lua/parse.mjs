/**
 * Parses a minified definition (definitions.mjs) into a syntax tree. It accepts the Lua that the compiler emits.
 *
 * A node is a plain object with a `type`, and a block is an array of statements. All uses of a local variable share one
 * {@link Variable}, so code can move between functions without renaming.
 */

const TOKEN = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`*[A-Za-z_]\w*|\d+(?:\.\d+)?(?:e[+-]?\d+)?|\.\.\.?|[=~<>]=|\S/g;

/** The precedence of each binary operator. */
export const PRECEDENCE = new Map(
  ["or", "and", "< > <= >= ~= ==", "..", "+ -", "* / %"].flatMap((level, at) =>
    level.split(" ").map((op) => [op, at + 1]),
  ),
);

export const UNARY_PRECEDENCE = 7;

const BLOCK_ENDS = new Set(["end", "else", "elseif", "until"]);

/** A local variable or parameter. */
export class Variable {
  type = "variable";
}

export const literal = (text) => ({ type: "literal", text });
export const binary = (op, left, right) => ({ type: "binary", op, left, right });
export const not = (operand) => ({ type: "unary", op: "not", operand });
export const declare = (variable, ...values) => ({ type: "local", variables: [variable], values });
export const assign = (variable, value) => ({ type: "assign", targets: [variable], values: [value] });

/** Parses `(parameters) body end`. */
export function parseFunction(text) {
  return new Parser(text).definition();
}

/** Returns a node or block in which `change` has replaced each direct child. It is a copy only if one differs. */
export function mapChildren(node, change) {
  let result = node;
  for (const key of Object.keys(node)) {
    const child = typeof node[key] === "object" ? change(node[key]) : node[key];
    if (child === node[key]) continue;
    if (result === node) result = Array.isArray(node) ? [...node] : { ...node };
    result[key] = child;
  }
  return result;
}

/** Whether a node or one below it passes `test`. */
export function contains(node, test) {
  return test(node) || Object.values(node).some((child) => typeof child === "object" && contains(child, test));
}

class Parser {
  #tokens;
  #at = 0;
  #scope = new Map();

  constructor(text) {
    this.#tokens = text.match(TOKEN);
  }

  definition() {
    this.#expect("(");
    const names = this.#peek() === ")" ? [] : this.#list(() => this.#next());
    this.#expect(")");
    const { variables, body } = this.#scoped(names, "end");
    return { parameters: variables, body };
  }

  #peek(ahead = 0) {
    return this.#tokens[this.#at + ahead];
  }

  #next() {
    if (this.#at === this.#tokens.length) throw new Error("The function ends too early");
    return this.#tokens[this.#at++];
  }

  #accept(token) {
    if (this.#peek() !== token) return false;
    this.#at += 1;
    return true;
  }

  #expect(token) {
    if (!this.#accept(token)) throw new Error(`Expected ${token} after ${this.#tokens.slice(0, this.#at).join(" ")}`);
  }

  #list(item) {
    const items = [item()];
    while (this.#accept(",")) items.push(item());
    return items;
  }

  #expressions() {
    return this.#list(() => this.#expression());
  }

  #declare(names) {
    return names.map((name) => this.#scope.set(name, new Variable()).get(name));
  }

  /** Parses a block in which `names` are declared, and its closing token if one is given. */
  #scoped(names, closer) {
    const outer = this.#scope;
    this.#scope = new Map(outer);
    const variables = this.#declare(names);
    const body = [];
    while (!BLOCK_ENDS.has(this.#peek())) if (!this.#accept(";")) body.push(this.#statement());
    this.#scope = outer;
    if (closer !== undefined) this.#expect(closer);
    return { variables, body };
  }

  #statement() {
    if (this.#accept("if")) return this.#conditional();
    if (this.#accept("for")) return this.#forLoop();
    if (this.#accept("do")) return { type: "do", body: this.#scoped([], "end").body };
    if (this.#accept("break")) return { type: "break" };
    if (this.#accept("return"))
      return { type: "return", values: BLOCK_ENDS.has(this.#peek()) ? [] : this.#expressions() };
    if (this.#accept("while")) {
      const test = this.#expression();
      this.#expect("do");
      return { type: "while", test, body: this.#scoped([], "end").body };
    }
    if (this.#accept("local")) {
      const names = this.#list(() => this.#next());
      const values = this.#accept("=") ? this.#expressions() : [];
      return { type: "local", variables: this.#declare(names), values };
    }
    const targets = this.#list(() => this.#suffixed());
    if (targets[0].type === "call") return { type: "perform", values: targets };
    this.#expect("=");
    return { type: "assign", targets, values: this.#expressions() };
  }

  /** `elseif` becomes an `if` inside `otherwise`. */
  #conditional() {
    const test = this.#expression();
    this.#expect("then");
    const { body } = this.#scoped([]);
    if (this.#accept("elseif")) return { type: "if", test, body, otherwise: [this.#conditional()] };
    this.#accept("else");
    return { type: "if", test, body, otherwise: this.#scoped([], "end").body };
  }

  #forLoop() {
    const names = this.#list(() => this.#next());
    const keyword = this.#next();
    const values = this.#expressions();
    this.#expect("do");
    return { type: "for", keyword, values, ...this.#scoped(names, "end") };
  }

  #expression(floor = 0) {
    const isUnary = ["not", "-", "#"].includes(this.#peek());
    let left = isUnary
      ? { type: "unary", op: this.#next(), operand: this.#expression(UNARY_PRECEDENCE) }
      : this.#operand();
    while ((PRECEDENCE.get(this.#peek()) ?? 0) > floor) {
      const op = this.#next();
      // Concatenation associates to the right.
      left = { type: "binary", op, left, right: this.#expression(PRECEDENCE.get(op) - (op === ".." ? 1 : 0)) };
    }
    return left;
  }

  #operand() {
    if (/^(?:["'\d]|(?:true|false|nil)$)/.test(this.#peek())) return literal(this.#next());
    if (!this.#accept("{")) return this.#suffixed();
    const items = this.#peek() === "}" ? [] : this.#list(() => this.#item());
    this.#expect("}");
    return { type: "table", items };
  }

  #item() {
    // A field whose name is a keyword is written as `["until"]`.
    const isQuoted = this.#peek() === "[";
    const name = isQuoted ? this.#next() + this.#next() + this.#next() : this.#peek(1) === "=" ? this.#next() : "";
    this.#accept("=");
    return { type: "item", name, value: this.#expression() };
  }

  #primary() {
    const token = this.#next();
    if (token.startsWith("`")) return { type: "reference", name: token.slice(1), isCold: false };
    if (/^[A-Za-z_]/.test(token)) return this.#scope.get(token) ?? { type: "global", name: token };
    if (token !== "(") throw new Error(`Unsupported token ${token} in ${this.#tokens.join(" ")}`);
    const inner = this.#expression();
    this.#expect(")");
    return inner;
  }

  #suffixed() {
    let node = this.#primary();
    for (;;) {
      if (this.#accept(".")) node = { type: "field", object: node, name: this.#next() };
      else if (this.#accept("[")) {
        node = { type: "index", object: node, key: this.#expression() };
        this.#expect("]");
      } else if (this.#accept("(")) {
        node = { type: "call", callee: node, values: this.#peek() === ")" ? [] : this.#expressions() };
        this.#expect(")");
      } else return node;
    }
  }
}
