/** `echomq limit`, `echomq weight` and `echomq order`: the settings of one lane. */

import { Argument, type Command, InvalidArgumentError } from "commander";
import { LANE_LIMIT_MAX, LANE_WEIGHT_MAX } from "../../core/support/defaults.ts";
import type { Lane } from "../../features/lane/lane.ts";
import { nameLaneWarnings } from "../../features/queue/change-warnings.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import type { CommandContext } from "../command-context.ts";
import { warnOfUnusedLane } from "../connection/mistyped-names.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { printWarning } from "../terminal/host-logger.ts";

const LIMIT: ServerCommandSpec = {
  name: "limit",
  summary: "set a lane's concurrency limit",
  description:
    "Set a lane's concurrency limit across all workers. Use none to remove it, so that the queue's default applies, " +
    "or unlimited to exempt the lane from that default.",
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
    "off also removes the lane's concurrency limit. Use default to follow the queue's default.",
  example: "order mail account-7 on",
  memory: "blind",
  isReadonly: false,
  mayBeAbsent: true,
};

/** The values that clear a setting, and that exempt a lane from its default. */
const NONE = "none";
const UNLIMITED = "unlimited";

/** Creates the `echomq limit` command. */
export function limitCommand(context: CommandContext): Command {
  return numberCommand(context, LIMIT, {
    max: LANE_LIMIT_MAX,
    set: (lane, limit) => lane.limit(limit),
    exempt: (lane) => lane.limit(false),
  });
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
    .addArgument(new Argument("<mode>", "whether to enforce ordering").choices(["on", "off", "default"]))
    .action(async (queue: string, lane: string, mode: string, options: ServerOptions) => {
      const { isOrdered, limit } = await withQueue({ context, spec: ORDER, options, queue }, async (core) => {
        const target = core.lane(lane);
        await warnOfUnusedLane(context.host, target);
        const before = await target.status();
        await target.ordered(mode === "default" ? null : mode === "on");
        const after = await target.status();
        if (!before.isOrdered && before.own.limit && before.limit !== after.limit)
          printWarning(context.host, `this removed the lane's concurrency limit of ${before.limit}`);
        if (mode === "on") printWarning(context.host, ...(await nameLaneWarnings(core, lane)));
        return after;
      });
      const unordered = `not ordered; ${limit === undefined ? "no concurrency limit" : `limit ${limit}`}`;
      if (options.json === true) writeJson(context.host, { queue, lane, isOrdered });
      else context.host.out.write(`${isOrdered ? "ordered: one job at a time" : unordered}\n`);
    });
}

/** A numeric lane setting. */
interface NumberSetting {
  readonly max: number;
  readonly set: (lane: Lane, value: number | null) => Promise<void>;
  /** Present if the queue can have a default. */
  readonly exempt?: (lane: Lane) => Promise<void>;
}

function numberCommand(context: CommandContext, spec: ServerCommandSpec, setting: NumberSetting): Command {
  const { max, set, exempt } = setting;
  const words = exempt === undefined ? [NONE] : [NONE, UNLIMITED];
  return serverCommand(spec)
    .argument("<queue>", "queue name")
    .argument("<lane>", "lane name")
    .argument(`<${spec.name}>`, `1 to ${max}, or ${words.join(" or ")}`, numberOrWord(max, words))
    .action(async (queue: string, lane: string, given: number | string, options: ServerOptions) => {
      const value = typeof given === "number" ? given : null;
      await withQueue({ context, spec, options, queue }, async (core) => {
        const target = core.lane(lane);
        await warnOfUnusedLane(context.host, target);
        await (exempt !== undefined && given === UNLIMITED ? exempt(target) : set(target, value));
        if (value !== null) return printWarning(context.host, ...(await nameLaneWarnings(core, lane)));
        const limit = exempt && (await target.status().catch(() => undefined))?.limit;
        if (limit !== undefined)
          printWarning(context.host, `the lane still has a limit of ${limit}, from the queue's lane defaults`);
      });
      if (options.json === true) writeJson(context.host, { queue, lane, [spec.name]: value });
      else context.host.out.write(value === null ? `no ${spec.name}\n` : `${spec.name} ${value}\n`);
    });
}

function numberOrWord(max: number, words: readonly string[]): (text: string) => number | string {
  const parse = wholeNumber({ min: 1, max });
  return (text) => {
    if (words.includes(text)) return text;
    try {
      return parse(text);
    } catch {
      throw new InvalidArgumentError(`Expected an integer from 1 to ${max}, or ${words.join(" or ")}.`);
    }
  };
}
