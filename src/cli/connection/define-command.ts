/** Turns the definition of a command that uses a server into a command of the parser, with the common options. */

import { Command } from "commander";
import { assertIdOrJobId } from "../../features/command/id-lookup.ts";
import { historyOption } from "../argument/history-option.ts";
import type { CommandMaker } from "../command-context.ts";
import { definitionsOption } from "../input/definition-module.ts";
import type { JobCall, QueueCall, ServerCall, ServerCommandSpec, ServerOptions } from "./server-command.ts";
import { withTlsFlags } from "./tls-options.ts";

/** A command's help, how it connects, and what it does. */
export interface CommandDefinition<Call> extends ServerCommandSpec {
  /** Adds the command's own arguments and options. */
  readonly declare?: (command: Command) => Command;
  /** Gets the values of those arguments, in order. */
  run(call: Call, ...args: unknown[]): Promise<void>;
}

/** Defines a command that has only its own arguments. */
export function defineServerCommand<Options extends ServerOptions = ServerOptions>(
  spec: CommandDefinition<ServerCall<Options>>,
): CommandMaker {
  return (context) => {
    const command = new Command(spec.name)
      .summary(spec.summary)
      .description(spec.description)
      .option("--url <url>", "server URL or file:<folder> (default: ECHOMQ_URL)")
      .option("--wire-version <version>", "the server's protocol version, if it differs from this package's")
      .option("--json", "print only JSON")
      .addHelpText("after", `\nExample:\n  echomq ${spec.example} --url valkey://localhost:6379`);
    if (spec.decrypts === true) command.addOption(definitionsOption());
    if (spec.usesHistory === true) command.addOption(historyOption());
    withTlsFlags(command);
    spec.declare?.(command);
    return command.action(() =>
      spec.run({ ...context, spec, options: command.opts<Options>() }, ...(command.processedArgs as unknown[])),
    );
  };
}

/** Defines a command whose first argument is a queue. */
export function defineQueueCommand<Options extends ServerOptions = ServerOptions>(
  spec: CommandDefinition<QueueCall<Options>>,
): CommandMaker {
  const { declare = (command: Command) => command } = spec;
  return defineServerCommand<Options>({
    ...spec,
    declare: (command) => declare(command.argument("<queue>", "queue name")),
    run: (call, queue: string, ...args) => spec.run({ ...call, queue }, ...args),
  });
}

/** Defines a command whose first arguments are a queue and a job. A malformed ID throws before it runs. */
export function defineJobCommand<Options extends ServerOptions = ServerOptions>(
  spec: CommandDefinition<JobCall<Options>>,
): CommandMaker {
  const { declare = (command: Command) => command } = spec;
  return defineQueueCommand<Options>({
    ...spec,
    declare: (command) => declare(command.argument("<id>", "job ID or custom jobId")),
    run(call, id: string, ...args) {
      assertIdOrJobId(id);
      return spec.run({ ...call, id }, ...args);
    },
  });
}
