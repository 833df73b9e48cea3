/**
 * The job state argument and its `--state` alternative. Errors map other queues' state names to ours.
 */

import { Argument, type Command, Option } from "commander";
import { assertListedState, type ListedState } from "../../features/command/state-names.ts";
import { CliError } from "../cli-error.ts";

/** Adds the argument and the option, with choices for help and completion. */
export function addStateChoice(command: Command, states: readonly ListedState[]): Command {
  const parse = stateParser(states);
  return command
    .addArgument(new Argument("[state]", "job state").choices(states).argParser(parse))
    .addOption(
      new Option("--state <state>", "job state (alternative to the argument)").choices(states).argParser(parse),
    );
}

/** Returns the chosen state. Throws CliError `usage` unless exactly one was given. */
export function chosenState<State extends ListedState>(
  argument: State | undefined,
  option: State | undefined,
  states: readonly State[],
): State {
  const state = argument ?? option;
  if (state === undefined) throw new CliError("usage", `specify a state: ${states.join(", ")}`);
  if (argument !== undefined && option !== undefined) throw new CliError("usage", "specify the state only once");
  return state;
}

function stateParser(states: readonly ListedState[]): (word: string) => ListedState {
  return (word) => {
    assertListedState(word);
    if (states.includes(word)) return word;
    const words = states.join(", ");
    throw new CliError("usage", `the state must be one of ${words}, not ${word}`, { code: "unknown_state" });
  };
}
