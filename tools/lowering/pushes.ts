/** Lowers `list.push(a, b);` to `list[list.length] = a; list[list.length] = b;`, which needs no library in Lua. */

import { ts } from "../lua/typescript.ts";
import { nodesIn, refuse, type SourceEdits } from "./source-edits.ts";

/** Lowers every `push` of a file. */
export function lowerPushes(edits: SourceEdits): void {
  for (const node of nodesIn(edits.file)) {
    if (ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression)) {
      if (node.expression.name.text === "push") lowerPush(edits, node, node.expression.expression.getText());
    }
  }
}

function lowerPush(edits: SourceEdits, call: ts.CallExpression, list: string): void {
  const statement = call.parent;
  const items = call.arguments;
  if (!ts.isExpressionStatement(statement)) refuse(call, "Use push as a statement, and read the length afterwards.");
  if (!/^[\w.]+$/.test(list)) refuse(call, "Give the list a name first.");
  if (items.length === 0 || items.some(ts.isSpreadElement)) refuse(call, "List the items, or push them in a loop.");
  if (items.some((item, at) => dependsOnOrder(item, list, at)))
    refuse(call, `An item that uses ${list} needs a variable of its own.`);

  const needsBlock = items.length > 1 && !ts.isBlock(statement.parent);
  let from = call.getStart();
  let before = needsBlock ? "{ " : "";
  for (const item of items) {
    edits.replaceRange(from, item.getStart(), `${before}${list}[${list}.length] = `);
    from = item.end;
    before = "; ";
  }
  edits.replaceRange(from, statement.end, needsBlock ? "; }" : ";");
}

/**
 * `push` evaluates all its items first. The assignments take the length before an item, and append it before the next.
 * So the first item must not hand the list to a function, and the others must not use it at all.
 */
function dependsOnOrder(item: ts.Expression, list: string, at: number): boolean {
  const uses = [item, ...nodesIn(item)].filter((node) => node.getText() === list);
  return uses.some((node) => at > 0 || ts.isCallExpression(node.parent));
}
