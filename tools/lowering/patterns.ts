/**
 * Lowers `const [state, lane] = read();` to one variable for the list, and each use of a name to an index into it. A
 * name that a path does not use then costs nothing, and takes none of the 200 variables that Lua allows a function.
 */

import { ts } from "../lua/typescript.ts";
import { isVariableUse, nodesIn, refuse, type SourceEdits } from "./source-edits.ts";

/** Lowers every array pattern of a file, and refuses all other destructuring. */
export function lowerPatterns(edits: SourceEdits): void {
  for (const node of nodesIn(edits.file)) {
    if (ts.isArrayBindingPattern(node)) lowerPattern(edits, node);
    else if (ts.isObjectBindingPattern(node)) refuse(node, "Read an object's properties one by one.");
    else if (isPatternAssignment(node)) refuse(node, "Destructure only in a const declaration.");
  }
}

function isPatternAssignment(node: ts.Node): boolean {
  return (
    ts.isBinaryExpression(node) && (ts.isArrayLiteralExpression(node.left) || ts.isObjectLiteralExpression(node.left))
  );
}

function lowerPattern(edits: SourceEdits, pattern: ts.ArrayBindingPattern): void {
  const block = blockOf(pattern);
  const names = pattern.elements.map((element) => element.getText());
  if (names.some((name) => /\W/.test(name)) || !names.some(Boolean))
    refuse(pattern, "Use plain names, without defaults, nesting or a rest.");
  const list = `${names.find(Boolean)}AndOthers`;
  edits.replace(pattern, list);
  for (const node of nodesIn(block)) {
    if (!ts.isIdentifier(node) || !names.includes(node.text) || node.parent.parent === pattern) continue;
    const item = `${list}[${names.indexOf(node.text)}]`;
    if (ts.isShorthandPropertyAssignment(node.parent)) edits.replace(node, `${node.text}: ${item}`);
    else if (isVariableUse(node)) edits.replace(node, item);
    else if (ts.isVariableDeclaration(node.parent) || ts.isBindingElement(node.parent))
      refuse(node, "It hides a name from a pattern: rename one of them.");
  }
}

/** Returns the scope of a pattern's names. They are read when they are used, so the list must not change later. */
function blockOf(pattern: ts.ArrayBindingPattern): ts.Block {
  const declaration = pattern.parent;
  const statement = declaration.parent.parent;
  const isConstant = ts.isVariableDeclaration(declaration) && (declaration.parent.flags & ts.NodeFlags.Const) !== 0;
  if (!isConstant || !ts.isVariableStatement(statement) || !ts.isBlock(statement.parent))
    refuse(pattern, "Destructure only in a const statement inside a function.");
  if (declaration.initializer === undefined || !isNewList(declaration.initializer))
    refuse(declaration, "Destructure only a new list, such as the result of a call. Index any other with a layout.");
  return statement.parent;
}

function isNewList(value: ts.Expression): boolean {
  if (ts.isConditionalExpression(value)) return isNewList(value.whenTrue) && isNewList(value.whenFalse);
  return ts.isCallExpression(value) || ts.isArrayLiteralExpression(value);
}
