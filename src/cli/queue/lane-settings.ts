/** `echomq limit`, `echomq weight` and `echomq order`: the settings of one lane. */

import { Argument, type Command, InvalidArgumentError } from "commander";
import { LANE_LIMIT_MAX, LANE_WEIGHT_MAX } from "../../core/support/defaults.ts";
import type { Lane } from "../../features/lane/lane.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";

const LIMIT: ServerCommandSpec = {
  name: "limit",
  summary: "set a lane's concurrency limit",
  description: "Set a lane's concurrency limit across all workers. Use none to remove it.",
  example: "limit mail acme 5",
  memory: "blind",
  isReadonly: false,
  mayBeAbsent: true,
};

const WEIGHT: ServerCommandSpec = {
  name: "weight",
  summary: "set a lane's weight",
  description: "Set how many jobs a lane gets per turn (default: 1). Use none to reset it.",
  example: "weight mail acme 3",
  memory: "blind",
  isReadonly: false,
  mayBeAbsent: true,
};

const ORDER: ServerCommandSpec = {
  name: "order",
  summary: "turn strict ordering on or off for a lane",
  description:
    "Run a lane's jobs one at a time, in order. A failed or delayed job blocks later jobs. Turning ordering " +
    "off also removes the lane's concurrency limit.",
  example: "order mail account-7 on",
  memory: "blind",
  isReadonly: false,
  mayBeAbsent: true,
};

/** The value that clears a setting. */
const NONE = "none";

/** Creates the `echomq limit` command. */
export function limitCommand(context: CommandContext): Command {
  return numberCommand(context, LIMIT, { max: LANE_LIMIT_MAX, set: (lane, limit) => lane.limit(limit) });
}

/** Creates the `echomq weight` command. */
export function weightCommand(context: CommandContext): Command {
  return numberCommand(context, WEIGHT, { max: LANE_WEIGHT_MAX, set: (lane, weight) => lane.weight(weight) });
}

/** Creates the `echomq order` command. */
export function orderCommand(context: CommandContext): Command {
  return serverCommand(ORDER)
    .argument("<queue>", "queue name")
    .argument("<lane>", "lane name")
    .addArgument(new Argument("<mode>", "whether to enforce ordering").choices(["on", "off"]))
    .action(async (queue: string, lane: string, mode: string, options: ServerOptions) => {
      const isOrdered = mode === "on";
      await withQueue({ context, spec: ORDER, options, queue }, (core) => core.lane(lane).ordered(isOrdered));
      if (options.json === true) writeJson(context.host, { queue, lane, isOrdered });
      else context.host.out.write(isOrdered ? "ordered: one job at a time\n" : "not ordered; no concurrency limit\n");
    });
}

/** A numeric lane setting. */
interface NumberSetting {
  readonly max: number;
  readonly set: (lane: Lane, value: number | null) => Promise<void>;
}

function numberCommand(context: CommandContext, spec: ServerCommandSpec, { max, set }: NumberSetting): Command {
  return serverCommand(spec)
    .argument("<queue>", "queue name")
    .argument("<lane>", "lane name")
    .argument(`<${spec.name}>`, `1 to ${max}, or ${NONE}`, numberOrNone(max))
    .action(async (queue: string, lane: string, value: number | null, options: ServerOptions) => {
      await withQueue({ context, spec, options, queue }, (core) => set(core.lane(lane), value));
      if (options.json === true) writeJson(context.host, { queue, lane, [spec.name]: value });
      else context.host.out.write(value === null ? `no ${spec.name}\n` : `${spec.name} ${value}\n`);
    });
}

function numberOrNone(max: number): (text: string) => number | null {
  const parse = wholeNumber({ min: 1, max });
  return (text) => {
    if (text === NONE) return null;
    try {
      return parse(text);
    } catch {
      throw new InvalidArgumentError(`Expected an integer from 1 to ${max}, or ${NONE}.`);
    }
  };
}
