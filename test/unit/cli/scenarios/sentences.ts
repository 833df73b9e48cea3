/** Finds the texts in the source of `explain`, `status` and the CLI that suggest a command or claim an effect. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type ESTree, parseSync, Visitor } from "vite";

const SRC = join(import.meta.dirname, "../../../../src");
const FILES =
  /^(?:cli\/(?!completion)|runtime\/folder\/tool\/|features\/(?:health\/|admin\/explain-text|rate-limit\/refusal-text)).*\.ts$/;

const COMMAND = /(?<!by |the |but )\bechomq [a-z…]/;
const FLAG = /(?:: |; |, or )(?:use|raise|repeat \w+ with|to continue, repeat with) --|with --from-step/;
const EFFECT = /\b(?:retry|retries|retried|retrying it|undone|clean-up|resume|will|goes on|promoted|runs|run …)(?!\w)/i;

/** These match, but only name a thing or a state. */
const NAMES = new Set([
  "`echomq …`",
  "it runs a release of EchoMQ before 0.10.0, or echomq file",
  "other clean-up",
  "waits to retry",
  "waits to retry its undo",
]);

/** Stands for a value in a text. */
export const HOLE = "…";

/** Help pages and their examples are left out. */
export function findSentences(): string[] {
  const files = readdirSync(SRC, { recursive: true, encoding: "utf8" }).filter((path) => FILES.test(path));
  return [...new Set(files.flatMap(sentencesOf))];
}

function sentencesOf(path: string): string[] {
  const found: string[] = [];
  const skipped: ESTree.Span[] = [];
  const note = (node: ESTree.Node) => {
    if (skipped.some(({ start, end }) => start <= node.start && node.end <= end)) return;
    const text = textOf(node).trim();
    if (!text.includes(" ") || /^ {2}echomq /m.test(text) || NAMES.has(text)) return;
    if (COMMAND.test(text) || (path.startsWith("features") ? EFFECT : FLAG).test(text)) found.push(text);
  };
  const outcomes = (node: ESTree.Node): string[] => {
    if (node.type === "ArrowFunctionExpression") return outcomes(node.body);
    return node.type === "ConditionalExpression" ? [node.consequent, node.alternate].flatMap(outcomes) : [textOf(node)];
  };
  new Visitor({
    Literal: note,
    TemplateLiteral(node) {
      note(node);
      skipped.push(...node.expressions.filter((part) => textOf(part) !== HOLE));
    },
    ArrayExpression(node) {
      if (node.elements[0] && textOf(node.elements[0]) === "echomq") found.push("echomq … --cursor …");
    },
    CallExpression(node) {
      if (node.callee.type === "MemberExpression" && /^(?:option|addHelpText)$/.test(nameOf(node.callee.property)))
        skipped.push(...node.arguments);
      note(node);
    },
    ObjectExpression({ properties }) {
      const fields = new Map(properties.flatMap((each) => ("key" in each ? [[nameOf(each.key), each.value]] : [])));
      if (fields.has("description")) skipped.push(fields.get("description")!);
      const outcome = fields.get(fields.has("isGood") ? "text" : "successText");
      if (outcome !== undefined) found.push(...outcomes(outcome));
    },
  }).visit(parseSync(path, readFileSync(join(SRC, path), "utf8")).program);
  return found;
}

function textOf(node: ESTree.Node): string {
  if (node.type === "Literal" && typeof node.value === "string") return node.value;
  if (node.type === "TemplateLiteral")
    return node.quasis
      .map(({ value, tail }, at) => value.cooked + (tail ? "" : textOf(node.expressions[at]!)))
      .join("");
  if (node.type !== "CallExpression" || nameOf(node.callee) !== "commandText") return HOLE;
  const [, command, ...rest] = node.arguments.filter(({ type }) => type !== "SpreadElement").map(textOf);
  return `\`${["echomq", command, HOLE, ...rest].join(" ")}\``;
}

const nameOf = (node: ESTree.Node) => (node.type === "Identifier" ? node.name : "");
