/**
 * Turns compiled Lua modules into the minified definitions that src/storage/valkey/call/link-script.ts links.
 *
 * Constants are replaced by their values. The `s` parameter is dropped, because a script has it as an upvalue.
 */

import { joinTokens, variableName } from "./print.mjs";
import { CALL, INSTANT } from "./usage.mjs";

/** Output that needs a library, or whose result differs between engines. */
const BANNED = /^(?:__TS__|lualib_bundle|____try|__continue|____switch|____end|tostring$)/;

/** Primitives that the server provides. The others are files in `prelude/`. */
const BUILT_IN = { call: CALL, instant: INSTANT, num: "tonumber", error: "redis.error_reply" };

/** Names that keep their spelling. Any other free name is a local variable. */
const RESERVED = new Set(
  `and break do else elseif end false for function if in local nil not or repeat return then true until while
  error ipairs math pcall redis string table tonumber type unpack`.split(/\s+/),
);

const TOKEN = /--.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[A-Za-z_]\w*|\d+(?:\.\d+)?(?:e[+-]?\d+)?|\.\.\.?|[=~<>]=|\S/g;

const tokensOf = (text) => text.match(TOKEN).filter((token) => !token.startsWith("--"));

/** Returns the prefix of a function's definition: `?` for the tag `@cold`, `!` for `@inline`. */
function markOf(source) {
  if (/^--.*@cold\s*$/m.test(source)) return "?";
  return /^--.*@inline\s*$/m.test(source) ? "!" : "";
}

/** Returns a module's top-level names: imports (`from`), constants (`value`) and functions (`body`). */
function parse(text) {
  const scope = new Map();
  const paths = new Map();
  let lines = [];
  const flat = text.replace(/^\S.* = \{\n[\s\S]*?^\}$/gm, (list) => list.replaceAll("\n", " "));
  for (const line of flat.replaceAll("____exports.", "").split("\n")) {
    const required = /^local (\w+) = require\("(?:transition|protocol)\.(.*)"\)/.exec(line);
    const imported = /^local (\w+) = (____\w+)\.(\w+)$/.exec(line);
    const constant = /^(?:local )?(\w+) = (.*)$/.exec(line);
    if (required) paths.set(required[1], required[2].replaceAll(".", "/").replace(/_generated$/, ".generated"));
    else if (imported) scope.set(imported[1], { from: paths.get(imported[2]), name: imported[3] });
    else if (constant) scope.set(constant[1], { name: constant[1], value: tokensOf(constant[2]), scope });
    else if (line === "end") {
      const source = [...lines, line].join("\n");
      const head = /^(?:local )?function (\w+)/m.exec(source);
      if (head === null) throw new Error(`Unsupported top-level statement:\n${source}`);
      const body = tokensOf(source.slice(head.index + head[0].length));
      scope.set(head[1], { name: head[1], body, scope, mark: markOf(source) });
    } else {
      lines.push(line);
      continue;
    }
    lines = [];
  }
  return scope;
}

/** Maps the parameters and local variables of a function to short names. */
function localsOf(body) {
  const code = `function ${body.filter((token) => !/^["']/.test(token)).join(" ")}`;
  const lists = [...code.matchAll(/\b(?:local|for|function \() (\w+(?: , \w+)*)/g)];
  const names = new Set(lists.flatMap((list) => list[1].split(" , ")));
  names.delete("s");
  return new Map([...names].map((name, at) => [name, variableName(at)]));
}

/** Collects the functions that transitions reach, each once. */
export class DefinitionTable {
  /** The minified functions by unique name. */
  definitions = {};
  #scopes;
  #keys = new Map();

  /** `modules` maps a path (`logic/row`, `prelude/int`) to Lua text. */
  constructor(modules) {
    this.#scopes = new Map([...modules].map(([path, text]) => [path, parse(text)]));
  }

  /** Adds a module's function and all that it calls, and returns its name in {@link definitions}. */
  add(path, name) {
    const found = this.#resolve(this.#scopes.get(path), name);
    if (found?.body === undefined) throw new Error(`The module ${path} has no function ${name}`);
    return this.#include(found);
  }

  #resolve(scope, name) {
    const found = scope?.get(name);
    return found?.from === undefined ? found : this.#resolve(this.#scopes.get(found.from), found.name);
  }

  #include(definition) {
    if (this.#keys.has(definition)) return this.#keys.get(definition);
    let key = definition.name;
    while (key in this.definitions) key += "_";
    this.#keys.set(definition, key);
    this.definitions[key] = "";
    this.definitions[key] = definition.mark + joinTokens(this.#minify(definition));
    return key;
  }

  /** Removes the compiler's temporary copies of `s` and of functions, so that every call is direct. */
  #withoutAliases(body, scope) {
    const declared = localsOf(body);
    const aliases = new Map();
    const out = [];
    for (let at = 0; at < body.length; at += 1) {
      const copied = /^local ____(?:exports_)?(\w+)_\d+ = \1$/.exec(body.slice(at, at + 4).join(" "))?.[1];
      if (copied === "s" || (!declared.has(copied) && this.#resolve(scope, copied)?.body !== undefined)) {
        aliases.set(body[at + 1], copied);
        at += 3;
      } else out.push(aliases.get(body[at]) ?? body[at]);
    }
    return out;
  }

  #minify({ name, body: compiled, scope }) {
    const body = this.#withoutAliases(compiled, scope);
    const out = [];
    const locals = localsOf(body);
    const brackets = [];
    for (let at = 0; at < body.length; at += 1) {
      const [before, token, after] = [body[at - 1], body[at], body[at + 1]];
      if (BANNED.test(token) || /[^ -_a-~]/.test(token)) throw new Error(`${name} uses ${token}, which is not allowed`);
      if ("([{".includes(token)) brackets.push(token);
      if (")]}".includes(token)) brackets.pop();
      const isField = before === "." || before === ":" || (brackets.at(-1) === "{" && after === "=");
      if (isField || !/^[A-Za-z_]/.test(token)) out.push(token);
      else if (token === "s" && after === ".") {
        const { tokens, length } = this.#primitive(body[at + 2]);
        out.push(...tokens);
        at += length - 1;
      } else if (token === "s" && before === "(") at += after === "," ? 1 : 0;
      else out.push(this.#rename(token, after === "(", scope, locals));
    }
    return out;
  }

  /** Returns what replaces the `length` tokens of `s.name`, or of `s.now()`, which reads the clock only once. */
  #primitive(name) {
    if (name in BUILT_IN) return { tokens: [BUILT_IN[name]], length: 3 };
    const reference = `\`${this.add(`prelude/${name}`, name)}`;
    if (name !== "now") return { tokens: [reference], length: 3 };
    return { tokens: ["(", BUILT_IN.instant, "or", reference, "(", ")", ")"], length: 5 };
  }

  #rename(token, isCalled, scope, locals) {
    const found = this.#resolve(scope, token);
    if (isCalled && found?.body !== undefined) return `\`${this.#include(found)}`;
    if (RESERVED.has(token)) return token;
    if (found?.value !== undefined) {
      const value = joinTokens(this.#minify({ ...found, body: found.value }));
      return found.value.length === 1 ? value : `(${value})`;
    }
    if (!locals.has(token)) throw new Error(`${token} is not a local variable, a constant or a direct call`);
    return locals.get(token);
  }
}
