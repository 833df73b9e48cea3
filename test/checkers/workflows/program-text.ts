/** Prints a program as the code that a user would have written, followed by its rounds. */

import { inspect } from "node:util";
import type { Code, Node, Program } from "./program.ts";

export function programText({ code, rounds, ...settings }: Program): string {
  const roundLines = rounds.flatMap(({ retry, actions }, at) => [
    `Round ${at}: ${retry === undefined ? "add" : inline(retry)}`,
    ...actions.map(({ afterMs = 0, do: action, ...rest }) => `  +${afterMs} ms: ${action} ${inline(rest)}`),
  ]);
  return [inline(settings), ...linesOf(code), ...roundLines].join("\n");
}

export function inline(value: unknown): string {
  const text = inspect(value, {
    depth: 9,
    breakLength: Number.POSITIVE_INFINITY,
    compact: true,
    maxArrayLength: 9,
    maxStringLength: 1000,
  });
  return text === "{}" ? "" : text;
}

function linesOf(code: Code): string[] {
  return code.flatMap(({ edit, ...node }) => [...(edit ? [`// ${edit}:`] : []), ...nodeLines(node)]);
}

function block(opening: string, code: Code, closing = "}"): string[] {
  return [`${opening} {`, ...linesOf(code).map((line) => `  ${line}`), closing];
}

function nodeLines(node: Node): string[] {
  const { kind, name, body: _body, ...options } = { body: undefined, ...node };
  const args = [name, inline(options)].filter(Boolean).join(", ");
  if ("branches" in node) {
    const branches = node.branches.flatMap((branch) => block("async () =>", branch, "},"));
    return [`await ${kind}(${name}, [`, ...branches.map((line) => `  ${line}`), "])"];
  }
  switch (node.kind) {
    case "try": {
      const last = { swallow: "}", "own error": "  throw new Error() }", rethrow: "  throw error }" };
      return [
        ...block("try", node.body),
        ...(node.catch === undefined ? [] : block("catch (error)", node.catch, last[node.ends ?? "rethrow"])),
        ...(node.finally === undefined ? [] : block("finally", node.finally)),
      ];
    }
    case "loop":
      return block(`${node.isParallel ? "in parallel, " : ""}${node.count} times`, node.body);
    case "call":
    case "shield":
      return block(`await step.${kind}(${args})`, node.body);
    case "children":
      return block(`await children.run(${args})`, node.body);
    case "throw":
    case "stall":
    case "note":
      return [`${kind}(${name})`];
    default:
      return [`await step.${kind}(${args})`];
  }
}
