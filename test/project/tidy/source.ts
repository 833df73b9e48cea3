/**
 * Parses a TypeScript source into the strings, imports and uses of globals that the repository rules check.
 */

import { parseSync, Visitor } from "vite";
import { lineAt, readText } from "./repository.ts";

/** Something in a source, and where. */
export interface Found {
  readonly text: string;
  readonly line: number;
}

export interface Source {
  readonly path: string;
  /** String literals and the fixed parts of templates. */
  readonly strings: readonly Found[];
  /** Uses of free names and of `object.member`, such as `Date.now`; `new Date()` without arguments is `new Date`. */
  readonly uses: readonly Found[];
}

/** What a node of the syntax tree may have; the parser's own types are unions of a hundred forms. */
interface Node {
  readonly type: string;
  readonly start: number;
  readonly name?: string;
  readonly value?: unknown;
  readonly object?: Node;
  readonly property?: Node;
  readonly key?: Node;
  readonly computed?: boolean;
  readonly callee?: Node;
  readonly arguments?: readonly Node[];
}

function parse(path: string) {
  const text = readText(path);
  const result = parseSync(path, text);
  if (result.errors.length > 0) throw new Error(`${path}: ${result.errors[0]?.message}`);
  return { text, result };
}

/** An import of the module `text`, or an export from it. */
export interface Import extends Found {
  /** The names that it takes, unless it is dynamic. */
  readonly names: readonly string[];
  /** The compiler drops it, so it loads nothing. */
  readonly isTypeOnly: boolean;
}

/** The modules that a source imports or exports from, types included. This needs no syntax tree, which is slow. */
export function readImports(path: string): Import[] {
  const { text, result } = parse(path);
  const { staticImports, staticExports, dynamicImports } = result.module;
  const statements = [
    ...staticImports,
    ...staticExports.map(({ entries }) => ({ moduleRequest: entries[0]?.moduleRequest, entries })),
    ...dynamicImports.map(({ moduleRequest }) => ({ moduleRequest, entries: [] })),
  ];
  return statements.flatMap(({ moduleRequest: at, entries }) => {
    const module = at && /^"(.*)"$/.exec(text.slice(at.start, at.end))?.[1];
    if (!at || !module) return [];
    const names = entries.map(({ importName }) => importName.name ?? "*");
    const isTypeOnly = entries.length > 0 && entries.every(({ isType }) => isType);
    return [{ text: module, line: lineAt(text, at.start), names, isTypeOnly }];
  });
}

export function readSource(path: string): Source {
  const { text, result } = parse(path);
  const strings: Found[] = [];
  const uses: Found[] = [];
  const add = (list: Found[], node: { readonly start: number }, found: unknown): void => {
    if (typeof found === "string") list.push({ text: found, line: lineAt(text, node.start) });
  };
  // A member's own name is no use of the global that is called the same.
  const memberNames = new Set<unknown>();
  const onMember = (node: unknown): void => {
    const { key, property, computed } = node as Node;
    if (computed !== true) memberNames.add(key ?? property);
  };
  const onName = (node: unknown): void => {
    if (!memberNames.has(node)) add(uses, node as Node, (node as Node).name);
  };
  new Visitor({
    Identifier: onName,
    Literal: (node) => add(strings, node, node.value),
    TemplateElement: (node) => add(strings, node, node.value.raw),
    MethodDefinition: onMember,
    Property: onMember,
    PropertyDefinition: onMember,
    TSMethodSignature: onMember,
    TSPropertySignature: onMember,
    MemberExpression: (node) => {
      onMember(node);
      const { object, property } = node as unknown as Node;
      if (object?.name !== undefined && property?.name !== undefined) {
        add(uses, node, `${object.name}.${property.name}`);
      }
    },
    NewExpression: (node) => {
      const { callee, arguments: args } = node as unknown as Node;
      if (callee?.name !== undefined && args?.length === 0) add(uses, node, `new ${callee.name}`);
    },
  }).visit(result.program);
  return { path, strings, uses };
}
