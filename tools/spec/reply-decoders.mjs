/**
 * Writes the decoders that turn a command's reply into named values (docs/internals/replies.md).
 *
 * Each decoder is a plain function that reads its items by position, so a bundle contains only those that it calls, and
 * nothing interprets a schema at run time.
 */

import { isTuple, kindOf, taggedCode } from "./reply-schema.mjs";
import { HEADER, pascal } from "./text.mjs";

/** The functions of `command-reply.ts` that a decoder may call. */
const READERS = ["bytesReply", "codeReply", "flatReply", "listOf", "numberReply", "pairsOf", "unexpected"];

const capitalised = (word) => word[0].toUpperCase() + word.slice(1);

/** `src/features/command/reply/<group>/<command>.generated.ts`, or `undefined` if the reply has nothing to name. */
export function decoderFile(command) {
  const writer = new DecoderWriter(command.verb);
  const { $defs = {}, ...reply } = command.reply;
  for (const [title, schema] of [["reply", reply], ...Object.entries($defs)]) {
    if (hasNames(schema)) writer.declare(title, schema);
  }
  if (writer.declarations.length === 0) return undefined;
  const body = writer.declarations.join("\n\n");
  const readers = READERS.filter((name) => body.includes(`${name}(`) || body.includes(`(${name})`));
  return [
    HEADER,
    'import type { Reply } from "../../../../core/engine/engine.ts";',
    ...(/\bBytes\b/.test(body) ? ['import type { Bytes } from "../../../../protocol/bytes.ts";'] : []),
    ...(readers.length > 0 ? [`import { ${readers.join(", ")} } from "../../command-reply.ts";`] : []),
    `\n${body}\n`,
  ].join("\n");
}

function hasNames(schema) {
  const kind = kindOf(schema);
  if (kind === "list") return hasNames(schema.items);
  if (kind === "anyOf") return schema.anyOf.some(hasNames);
  return ["codes", "flag", "tuple", "flat"].includes(kind);
}

/** Collects the declarations for one command. A reader is `{ type, code }`: a TypeScript type and an expression. */
class DecoderWriter {
  declarations = [];
  #verb;
  #tables = new Set();

  constructor(verb) {
    this.#verb = verb;
  }

  /** Declares a type and its decoder, such as `TurnJobs` and `decodeTurnJobs`. */
  declare(title, schema) {
    const name = this.#nameOf(title);
    const isPlainTuple = isTuple(schema) && !schema.lengths?.includes(0);
    const { type, code } = isPlainTuple
      ? this.#members(schema, (at) => `items[${at}]`)
      : this.#read({ ...schema, title: `${title}Items` }, "reply", title);
    const what = title === "reply" ? "The reply" : `The part \`${title}\` of the reply`;
    this.declarations.push(
      `/** ${what} of \`${this.#verb}\`. */\n${typeDeclaration(name, type, isPlainTuple)}`,
      `export function decode${name}(reply: Reply | undefined): ${name} {
${isPlainTuple ? "const items = listOf(reply);\n" : ""}return ${code};\n}`,
    );
    return name;
  }

  #nameOf(title) {
    return pascal(this.#verb) + capitalised(title);
  }

  /** Returns the reader of a schema, for the reply that the expression `from` holds. */
  #read(schema, from, title = schema.title) {
    switch (kindOf(schema)) {
      case "integer":
        return { type: "number", code: `numberReply(${from})` };
      case "string":
        return { type: "Bytes", code: `bytesReply(${from})` };
      case "nullable":
        return { type: "Bytes | undefined", code: `${from} === null ? undefined : bytesReply(${from})` };
      case "flag":
        return { type: "boolean", code: `${from} === 1` };
      case "words": {
        const type = union(schema.enum.map((word) => JSON.stringify(word)));
        return { type, code: `bytesReply(${from}) as ${type}` };
      }
      case "codes":
        return this.#codes(schema.codes, from, title);
      case "pairs":
        return { type: "Map<string, Bytes>", code: `pairsOf(${from})` };
      case "list":
        return this.#list(schema.items, from);
      case "flat":
        return this.#flat(schema.flatItems, from);
      case "tuple":
        return this.#tuple(schema, from);
      case "anyOf":
        return this.#alternatives(schema.anyOf, from, title);
      default:
        return { type: "Reply", code: `${from} ?? null` };
    }
  }

  #codes(codes, from, title = "code") {
    const stem = `${title.replaceAll(/[A-Z]/g, "_$&").toUpperCase()}_NAMES`;
    const table = this.#tables.has(stem) ? `${stem}_${this.#tables.size}` : stem;
    this.#tables.add(table);
    const rows = Object.entries(codes).map(([name, value]) => `"${value}": "${name}"`);
    this.declarations.push(`const ${table} = { ${rows.join(", ")} } as const;`);
    return { type: union(Object.keys(codes).map((name) => `"${name}"`)), code: `codeReply(${from}, ${table})` };
  }

  #list(items, from) {
    const { type, code } = this.#read(items, "item");
    const [, reader] = /^(\w+)\(item\)$/.exec(code) ?? [];
    return {
      type: `(${type})[]`.replace(/^\((\w+)\)/, "$1"),
      code: `listOf(${from}).map(${reader ?? `(item) => ${code}`})`,
    };
  }

  /** A flat list gets a function that reads one record at an offset, so that no record needs a list of its own. */
  #flat(record, from) {
    const name = this.#nameOf(record.title ?? "record");
    const { type, code } = this.#members(record, (at) => (at === 0 ? "items[at]" : `items[at + ${at}]`));
    const width = record.prefixItems.length;
    this.declarations.push(
      `/** One record of a flat list in the reply of \`${this.#verb}\`. */\n${typeDeclaration(name, type, true)}`,
      `function read${name}(items: readonly Reply[], at: number): ${name} {\nreturn ${code};\n}`,
      `export function decode${name}List(reply: Reply | undefined): ${name}[] {
return flatReply(reply, ${width}, read${name});\n}`,
    );
    return { type: `${name}[]`, code: `decode${name}List(${from})` };
  }

  #tuple(schema, from) {
    const name = this.declare(schema.title ?? "items", { ...schema, lengths: schema.lengths?.filter((n) => n > 0) });
    return schema.lengths?.includes(0)
      ? { type: `${name} | undefined`, code: `listOf(${from}).length === 0 ? undefined : decode${name}(${from})` }
      : { type: name, code: `decode${name}(${from})` };
  }

  /** Returns the reader of a tuple's object. `itemAt` gives the expression for the item at a position. */
  #members({ prefixItems, lengths = [prefixItems.length], rest }, itemAt) {
    const members = prefixItems.map((item, at) => {
      const { type, code } = this.#read(item, itemAt(at));
      if (at < Math.min(...lengths)) return { item, type, code };
      const optional = kindOf(item) === "other" ? itemAt(at) : `${itemAt(at)} === undefined ? undefined : ${code}`;
      return { item, type: `${type} | undefined`, code: optional };
    });
    if (rest !== undefined) members.push({ item: rest, ...this.#read(rest, `items.slice(${prefixItems.length})`) });
    const typeOf = ({ item, type }) => `${docOf(item.description)}readonly ${item.title}: ${type};`;
    return {
      type: `{\n${members.map(typeOf).join("\n")}\n}`,
      code: `{\n${members.map(({ item, code }) => `${item.title}: ${code},`).join("\n")}\n}`,
    };
  }

  /** Alternatives differ in their type: a list, a code or another scalar. Several tuples differ in their first item. */
  #alternatives(alternatives, from, title) {
    const lists = alternatives.filter(({ type }) => type === "array");
    const [codes] = alternatives.filter((one) => kindOf(one) === "codes");
    const [scalar] = alternatives.filter((one) => one !== codes && !lists.includes(one));
    const branches = [];
    if (lists.length > 0) {
      const reader = lists.length > 1 ? this.#tagged(lists, from, title) : this.#read(lists[0], from);
      branches.push({ ...reader, test: `typeof ${from} === "object"` });
    }
    if (codes !== undefined) {
      const tests = Object.values(codes.codes).map((value) => `${from} === ${JSON.stringify(value)}`);
      branches.push({ ...this.#read(codes, from, title), test: tests.join(" || ") });
    }
    if (scalar !== undefined) branches.push(this.#read(scalar, from));
    const last = branches.at(-1);
    return {
      type: union(branches.map(({ type }) => type)),
      code: branches.map((branch) => (branch === last ? branch.code : `${branch.test} ? ${branch.code} : `)).join(""),
    };
  }

  #tagged(tuples, from, title) {
    const name = this.#nameOf(title === "reply" ? "verdict" : title);
    const forms = tuples.map((tuple) => {
      const [tag, ...others] = tuple.prefixItems;
      const [word, value] = taggedCode(tuple);
      const { type, code } = this.#members({ prefixItems: others }, (at) => `items[${at + 1}]`);
      return {
        type: type.replace("{\n", `{\n${docOf(tag.description)}readonly ${tag.title}: "${word}";\n`),
        code: `case ${JSON.stringify(value)}:\nreturn ${code.replace("{\n", `{ ${tag.title}: "${word}", `)};`,
      };
    });
    this.declarations.push(
      `/** A part of the reply of \`${this.#verb}\`, in one of several forms. */
export type ${name} = ${union(forms.map(({ type }) => type))};`,
      `function decode${name}(reply: Reply | undefined): ${name} {
const items = listOf(reply);
switch (items[0]) {\n${forms.map(({ code }) => code).join("\n")}\ndefault:\nthrow unexpected(reply);\n}\n}`,
    );
    return { type: name, code: `decode${name}(${from})` };
  }
}

function typeDeclaration(name, type, isObject) {
  return isObject ? `export interface ${name} ${type}` : `export type ${name} = ${type};`;
}

function union(types) {
  return types.join(" | ");
}

function docOf(description) {
  return description === undefined ? "" : `/** ${description} */\n`;
}
