/**
 * The reference page of the tool, written from the definitions that parse its command line.
 */

import { isDeepStrictEqual } from "node:util";
import {
  type ArgumentNode,
  type CommandNode,
  commandTree,
  type OptionNode,
} from "../../../src/cli/completion/command-tree.ts";
import { createProgram } from "../../../src/cli/program.ts";
import { fakeHost } from "./fake-host.ts";

const HEAD = `<!-- Generated from src/cli/. Do not edit: a test fails when this page is stale, and
\`npx vitest run test/unit/cli/reference-page.test.ts -u\` writes it. -->

# Commands

What \`echomq --help\` says, on one page. [The command line](../operate/cli.md) says how to use it.
Unless a command says otherwise, \`<queue>\` is a queue name, and \`<id>\` a job ID or custom \`jobId\`.
`;

/** The arguments that the page's head explains. */
const COMMON_ARGUMENTS: Readonly<Record<string, string>> = { queue: "queue name", id: "job ID or custom jobId" };

const SERVER_FLAG = /^--(?:url|wire-version|json|tls-\S+)(?: |$)/;

/** The whole page. */
export function referencePage(): string {
  const { commands } = tree();
  const shared = commands.find(({ path }) => path[0] === "add")!.options.filter(({ flags }) => SERVER_FLAG.test(flags));
  const parts = ["## Server options", optionTable(shared), ...commands.flatMap((node) => sections(node, shared))];
  return `${HEAD}\n${parts.join("\n\n")}\n`;
}

/** The names of all commands, each with those above it. */
export function commandPaths(): string[] {
  const pathsOf = ({ path, commands }: CommandNode): string[] => [path.join(" "), ...commands.flatMap(pathsOf)];
  return tree().commands.flatMap(pathsOf);
}

function tree(): CommandNode {
  const context = { host: fakeHost(), setExitCode() {}, openEngine: () => unopened() };
  return commandTree(createProgram(context, { isJson: false }));
}

function unopened(): never {
  throw new Error("a page needs no server");
}

/** A command that has all the `shared` options, with the same meanings, links to them instead of listing them. */
function sections(node: CommandNode, shared: readonly OptionNode[]): string[] {
  const alias =
    node.aliases.length === 0 ? [] : [`Also called ${node.aliases.map((name) => `\`${name}\``).join(", ")}.`];
  const parts = [`## ${node.path.join(" ")}`, node.description, ...alias, `\`\`\`sh\n${node.usage}\n\`\`\``];
  const args = node.arguments.filter(({ name, description }) => COMMON_ARGUMENTS[name] !== description);
  if (args.length > 0) parts.push(table(["Argument", "Meaning"], args.map(argumentCells)));
  const own = node.options.filter((option) => !shared.some((other) => isDeepStrictEqual(option, other)));
  const hasShared = node.options.length - own.length === shared.length;
  const options = hasShared ? own : node.options;
  if (options.length > 0) parts.push(optionTable(options));
  if (hasShared) parts.push("Takes the [server options](#server-options).");
  return [parts.join("\n\n"), ...node.commands.flatMap((command) => sections(command, shared))];
}

function optionTable(options: readonly OptionNode[]): string {
  return table(["Option", "Meaning"], options.map(optionCells));
}

function argumentCells({ name, description, isRequired, choices }: ArgumentNode): string[] {
  return [`\`${name}\`${isRequired ? "" : ", may be absent"}`, `${description}${wordsText(choices)}`];
}

function optionCells({ flags, description, choices, defaultValue }: OptionNode): string[] {
  const meaning = `${description}${wordsText(choices)}`;
  return [
    `\`${flags}\``,
    defaultValue === undefined ? meaning : `${meaning}; default \`${JSON.stringify(defaultValue)}\``,
  ];
}

function wordsText(choices: readonly string[]): string {
  return choices.length === 0 ? "" : `: ${choices.map((word) => `\`${word}\``).join(", ")}`;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}
