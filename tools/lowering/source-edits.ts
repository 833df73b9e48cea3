/** Collects replacements in one source file. Every line keeps its number, so later errors point into the source. */

import { ts } from "../lua/typescript.ts";

interface Edit {
  readonly from: number;
  readonly to: number;
  readonly code: string;
}

/** A parsed file and the replacements made in it, which must not overlap. */
export class SourceEdits {
  readonly file: ts.SourceFile;
  readonly #edits: Edit[] = [];

  constructor(path: string, text: string) {
    this.file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  }

  /** Replaces a node with one line of code. */
  replace(node: ts.Node, code: string): void {
    this.replaceRange(node.getStart(), node.end, code);
  }

  /** Replaces the text between two offsets with one line of code. */
  replaceRange(from: number, to: number, code: string): void {
    this.#edits.push({ from, to, code: code + this.file.text.slice(from, to).replaceAll(/./g, "") });
  }

  /** Returns the file's text with all replacements. */
  result(): string {
    let text = "";
    let at = 0;
    for (const { from, to, code } of this.#edits.toSorted((a, b) => a.from - b.from || a.to - b.to)) {
      text += this.file.text.slice(at, from) + code;
      at = to;
    }
    return text + this.file.text.slice(at);
  }
}

/** Returns all nodes below one, in source order. */
export function nodesIn(parent: ts.Node, nodes: ts.Node[] = []): ts.Node[] {
  ts.forEachChild(parent, (node) => {
    nodes.push(node);
    nodesIn(node, nodes);
  });
  return nodes;
}

/** Whether a name reads a variable, as opposed to declaring one or naming a property. */
export function isVariableUse(node: ts.Identifier): boolean {
  if (ts.isImportSpecifier(node.parent)) return false;
  return ts.isShorthandPropertyAssignment(node.parent) || !("name" in node.parent && node.parent.name === node);
}

/** Throws an error that gives a node's place, its code, and what to write instead. */
export function refuse(node: ts.Node, advice: string): never {
  const file = node.getSourceFile();
  const line = file.getLineAndCharacterOfPosition(node.getStart()).line + 1;
  throw new Error(`${file.fileName}:${line}: cannot compile \`${node.getText().split("\n")[0]}\`. ${advice}`);
}
