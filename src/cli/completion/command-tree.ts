/**
 * Commands as plain data for completion and the reference page, derived from the parser so they stay in sync.
 */

import type { Command } from "commander";

/** An argument of a command. */
export interface ArgumentNode {
  readonly name: string;
  readonly description: string;
  readonly isRequired: boolean;
  /** Allowed values; empty if unrestricted. */
  readonly choices: readonly string[];
}

/** An option of a command. */
export interface OptionNode {
  /** As `--help` writes it: `--url <url>`. */
  readonly flags: string;
  /** Includes the leading dashes. */
  readonly long: string;
  readonly description: string;
  /** The value's name, or `undefined` for a flag. */
  readonly value: string | undefined;
  /** Allowed values; empty if unrestricted. */
  readonly choices: readonly string[];
  /** `undefined` when there is none. */
  readonly defaultValue: unknown;
}

/** A command and its subcommands. */
export interface CommandNode {
  /** The path without the program name: `id mint`. */
  readonly path: readonly string[];
  readonly aliases: readonly string[];
  readonly summary: string;
  readonly description: string;
  readonly usage: string;
  readonly arguments: readonly ArgumentNode[];
  readonly options: readonly OptionNode[];
  readonly commands: readonly CommandNode[];
}

/** Builds the tree rooted at a command. */
export function commandTree(command: Command, path: readonly string[] = []): CommandNode {
  return {
    path,
    aliases: command.aliases(),
    summary: command.summary(),
    description: command.description(),
    usage: command.createHelp().commandUsage(command),
    arguments: command.registeredArguments.map((argument) => ({
      name: argument.name(),
      description: argument.description,
      isRequired: argument.required,
      choices: argument.argChoices ?? [],
    })),
    options: command.options
      .filter(({ hidden }) => !hidden)
      .map((option) => ({
        flags: option.flags,
        long: option.long ?? option.flags,
        description: option.description,
        value: /[<[]([^>\]]+)[>\]]/.exec(option.flags)?.[1],
        choices: option.argChoices ?? [],
        defaultValue: option.defaultValueDescription ?? (option.defaultValue as unknown),
      })),
    commands: command.commands.map((child) => commandTree(child, [...path, child.name()])),
  };
}
