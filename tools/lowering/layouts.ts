/**
 * Lowers the uses of a layout (`src/transition/layout.ts`) to literals, and removes its declaration and imports. With
 * `const JOB = layout(["state", "group"])`:
 *
 *     JOB.group       1
 *     JOB.all         ["state", "group"]
 *     ...JOB.all      "state", "group"
 *     JOB.all.length  2
 */

import { posix } from "node:path";
import { ts } from "../lua/typescript.ts";
import { isVariableUse, nodesIn, refuse, SourceEdits } from "./source-edits.ts";

/** Returns the text of a source file, or nothing if it is missing. */
export type ReadFile = (path: string) => string | undefined;

/** The names of each layout that a file declares or imports. */
type Layouts = Map<string, readonly string[]>;

const FORM = "Declare a layout as a top-level constant, from distinct string literals and ...OTHER.all.";

/** Lowers every layout of a file. `read` finds those that it imports. */
export function lowerLayouts(edits: SourceEdits, read: ReadFile): void {
  const layouts = layoutsOf(edits.file, read);
  for (const statement of edits.file.statements) {
    if (declaredLayout(statement) !== undefined) edits.replace(statement, "");
    else if (ts.isImportDeclaration(statement)) dropImports(edits, statement, layouts);
    else {
      for (const node of nodesIn(statement).filter(ts.isIdentifier).filter(isVariableUse)) {
        const names = layouts.get(node.text);
        if (names !== undefined) lowerUse(edits, node, names);
        else if (node.text === "layout" && ts.isCallExpression(node.parent)) refuse(node.parent, FORM);
      }
    }
  }
}

function layoutsOf(file: ts.SourceFile, read: ReadFile): Layouts {
  const layouts: Layouts = new Map();
  for (const statement of file.statements) {
    const declared = declaredLayout(statement);
    if (declared !== undefined) layouts.set(declared.name, namesIn(declared.call, layouts));
    if (!ts.isImportDeclaration(statement)) continue;
    const path = posix.join(posix.dirname(file.fileName), statement.moduleSpecifier.getText().slice(1, -1));
    for (const { name, propertyName = name } of specifiersOf(statement)) {
      const text = /^[A-Z_]+$/.test(propertyName.text) ? read(path) : undefined;
      if (!text?.includes(`export const ${propertyName.text} = layout(`)) continue;
      layouts.set(name.text, layoutsOf(new SourceEdits(path, text).file, read).get(propertyName.text) ?? []);
    }
  }
  return layouts;
}

function declaredLayout(statement: ts.Statement): { name: string; call: ts.CallExpression } | undefined {
  if (!ts.isVariableStatement(statement)) return undefined;
  const [declaration] = statement.declarationList.declarations;
  if (declaration === undefined) return undefined;
  const { name, initializer: call } = declaration;
  if (call === undefined || !ts.isCallExpression(call) || call.expression.getText() !== "layout") return undefined;
  if (!/^[A-Z_]+$/.test(name.getText())) refuse(name, "Name a layout in capitals.");
  return { name: name.getText(), call };
}

function namesIn(call: ts.CallExpression, layouts: Layouts): string[] {
  const [list] = call.arguments;
  if (list === undefined || !ts.isArrayLiteralExpression(list)) refuse(call, FORM);
  const names = list.elements.flatMap((item) => {
    if (ts.isStringLiteral(item)) return item.text;
    return layouts.get(/^\.\.\.(\w+)\.all$/.exec(item.getText())?.[1] ?? "") ?? refuse(item, FORM);
  });
  if (new Set(names).size < names.length) refuse(call, FORM);
  if (names.includes("all")) refuse(call, 'The name "all" is reserved for the list of names.');
  return names;
}

function specifiersOf({ importClause }: ts.ImportDeclaration): readonly ts.ImportSpecifier[] {
  const bindings = importClause?.namedBindings;
  return bindings !== undefined && ts.isNamedImports(bindings) ? bindings.elements : [];
}

function dropImports(edits: SourceEdits, statement: ts.ImportDeclaration, layouts: Layouts): void {
  const specifiers = specifiersOf(statement);
  const kept = specifiers.filter(({ name }) => name.text !== "layout" && !layouts.has(name.text));
  if (kept.length === specifiers.length) return;
  const names = kept.map((specifier) => specifier.getText()).join(", ");
  edits.replace(statement, names === "" ? "" : `import { ${names} } from ${statement.moduleSpecifier.getText()};`);
}

function lowerUse(edits: SourceEdits, layout: ts.Identifier, names: readonly string[]): void {
  const use = layout.parent;
  if (!ts.isPropertyAccessExpression(use)) refuse(use, "A layout is no value. Use one of its names, or .all.");
  const outer = use.parent;
  const items = names.map((name) => JSON.stringify(name)).join(", ");
  if (names.includes(use.name.text)) edits.replace(use, `${names.indexOf(use.name.text)}`);
  else if (use.name.text !== "all") refuse(use, `The names of ${layout.text} are ${items}.`);
  else if (ts.isSpreadElement(outer)) edits.replace(outer, items);
  else if (!ts.isPropertyAccessExpression(outer)) edits.replace(use, `[${items}]`);
  else if (outer.name.text === "length") edits.replace(outer, `${names.length}`);
  else refuse(outer, "The list of a layout's names has only a length.");
}
