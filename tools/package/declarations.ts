/**
 * Selects the type declarations that the entry points need, from the compiler's output.
 *
 * It selects statements, because a file with one public type often has many internal ones, which import further files.
 * A statement needs every name of its file that appears in its code. That can keep too much, but never too little.
 */

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { type ESTree, parseSync } from "rolldown/utils";

/** Stands for every name that a file exports. */
const ALL = "*";

/** Such as `/// <reference lib="…" />`. They apply to the whole file, whichever statement they precede. */
const DIRECTIVES = /^\/\/\/.*\n/gm;

/** A top-level statement, or one name in an import or export list. */
interface Item {
  /** The text around the items of one statement. Items of one list share this object. */
  readonly frame: { readonly before: string; readonly after: string };
  readonly text: string;
  /** The names that it declares or imports. An item without these and without `exported` is always needed. */
  readonly locals: readonly string[];
  readonly exported: readonly string[];
  /** The names of its own file that it may use. */
  readonly uses: readonly string[];
  /** The names that it takes from other files. */
  readonly imports: readonly (readonly [specifier: string, name: string])[];
}

/** Returns the text of each declaration file that `modules` need, by its path below `dist`. */
export function declarationsOf(dist: string, modules: Iterable<string>): Map<string, string> {
  const files = new Map<string, Item[]>();
  const kept = new Set<Item>();

  function keep(path: string, isNeeded: (item: Item) => boolean): void {
    const items = files.get(path) ?? itemsOf(readFileSync(join(dist, path), "utf8"));
    files.set(path, items);
    for (const item of items) {
      if (kept.has(item) || !(isNeeded(item) || item.locals.length + item.exported.length === 0)) continue;
      kept.add(item);
      keep(path, ({ locals }) => locals.some((name) => item.uses.includes(name)));
      for (const [specifier, name] of item.imports) {
        if (specifier.startsWith(".")) keepExport(posix.join(posix.dirname(path), specifier), name);
      }
    }
  }

  function keepExport(module: string, name: string): void {
    const path = module.replace(/\.[jt]s$/, ".d.ts");
    keep(path, ({ exported }) => exported.some((one) => name === ALL || one === name));
  }

  for (const module of modules) keepExport(module, ALL);
  return new Map([...files].map(([path, items]) => [path, textOf(items.filter((item) => kept.has(item)))]));
}

function textOf(items: readonly Item[]): string {
  const statements = [...Map.groupBy(items, ({ frame }) => frame)].map(
    ([{ before, after }, list]) => before + list.map(({ text }) => text).join(", ") + after,
  );
  return `${statements.join("").trimStart()}\n`;
}

function itemsOf(text: string): Item[] {
  const file = text.replaceAll(DIRECTIVES, "");
  const items = [wholeItem(text.match(DIRECTIVES)?.join("") ?? "")];
  let start = 0;
  for (const node of parseSync("file.d.ts", file).program.body) {
    const isList = node.type === "ImportDeclaration" || node.type === "ExportNamedDeclaration";
    if (isList && node.specifiers.length > 0) items.push(...listItems(file, node, start));
    else items.push(wholeItem(file.slice(start, node.end), node));
    start = node.end;
  }
  return items;
}

/** `start` is where the comments before the statement begin. */
function listItems(
  file: string,
  node: ESTree.ImportDeclaration | ESTree.ExportNamedDeclaration,
  start: number,
): Item[] {
  const { specifiers, source } = node;
  const from = source?.value ?? "";
  if (specifiers.length > 1 && specifiers[0]?.type === "ImportDefaultSpecifier") {
    throw new Error(`Use two statements for ${file.slice(node.start, node.end)}`);
  }
  const frame = {
    before: file.slice(start, specifiers[0]?.start),
    after: file.slice(specifiers.at(-1)?.end, node.end),
  };
  return specifiers.map((specifier, at) => {
    // The comment of a name in a list is that name's documentation.
    const text = file.slice(specifiers[at - 1]?.end ?? specifier.start, specifier.end).replace(/^, ?/, "");
    const local = nameOf(specifier.local);
    if (specifier.type !== "ExportSpecifier") {
      const name = specifier.type === "ImportSpecifier" ? nameOf(specifier.imported) : ALL;
      return { frame, text, locals: [local], exported: [], uses: [], imports: [[from, name]] };
    }
    const origin = source ? { uses: [], imports: [[from, local] as const] } : { uses: [local], imports: [] };
    return { frame, text, locals: [], exported: [nameOf(specifier.exported)], ...origin };
  });
}

function wholeItem(text: string, node?: ESTree.Node): Item {
  const code = text.replaceAll(/\/\*\*.*?\*\//gs, "");
  const isExported = node?.type === "ExportNamedDeclaration";
  const locals = declaredBy(isExported ? node.declaration : node);
  const imports = code.matchAll(/(?:from |import[ (])"([^"]+)"(?:\)\.(\w+))?/g);
  return {
    frame: { before: "", after: "" },
    text,
    locals,
    exported: isExported ? locals : [],
    uses: code.match(/[\w$]+/g) ?? [],
    imports: Array.from(imports, ([, specifier = "", name = ALL]) => [specifier, name]),
  };
}

function declaredBy(node: ESTree.Node | null | undefined): string[] {
  if (node?.type === "VariableDeclaration") return node.declarations.flatMap(declaredBy);
  // `declare global` adds to other declarations, and nothing refers to it.
  if (!node || !("id" in node) || node.id?.type !== "Identifier" || node.id.name === "global") return [];
  return [node.id.name];
}

function nameOf(node: ESTree.ModuleExportName | ESTree.BindingIdentifier): string {
  return node.type === "Identifier" ? node.name : node.value;
}
