/** `echomq limits`: shows the limits of a queue, or sets those of the queue, a lane or a job name. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { LANE_LIMIT_MAX } from "../../core/support/defaults.ts";
import { RATE_CLAIMS_MAX, RATE_LIMIT_ALGORITHMS, type Rate, type RateLimitAlgorithm } from "../../core/support/rate.ts";
import type { QueueLimits } from "../../features/rate-limit/limits.ts";
import { durationOption } from "../argument/duration-option.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { printable } from "../terminal/printable.ts";

const LIMITS: ServerCommandSpec = {
  name: "limits",
  summary: "show or set concurrency and rate limits",
  description:
    "Show or set a queue's concurrency and rate limits across all workers. Use --lane or --job-name to " +
    "rate-limit a lane or job name. Omitted limits are unchanged. Use none to remove a limit.",
  example: "limits mail --concurrency 10 --rate 100/1s",
  memory: "blind",
  isReadonly: false,
};

/** The value that clears a limit. Option parsers cannot return null, which means no value. */
const NONE = "none";

interface LimitsOptions extends ServerOptions {
  readonly concurrency?: number | typeof NONE;
  readonly rate?: Rate | typeof NONE;
  readonly algorithm?: RateLimitAlgorithm;
  /** The released name of `algorithm`. */
  readonly way?: RateLimitAlgorithm;
  readonly burst?: number;
  readonly lane?: string;
  readonly jobName?: string;
}

/** Creates the `echomq limits` command. */
export function limitsCommand(context: CommandContext): Command {
  return serverCommand(LIMITS)
    .argument("<queue>", "queue name")
    .option("--concurrency <number>", `jobs that run at once, 1 to ${LANE_LIMIT_MAX}, or ${NONE}`, ceiling)
    .option("--rate <rate>", `rate limit, such as 100/1s, or ${NONE}`, rateText)
    .addOption(new Option("--algorithm <name>", "rate limit algorithm").choices(RATE_LIMIT_ALGORITHMS))
    .addOption(new Option("--way <name>").choices(RATE_LIMIT_ALGORITHMS).hideHelp())
    .option("--burst <number>", "token bucket size", wholeNumber({ min: 1, max: RATE_CLAIMS_MAX }))
    .option("--lane <name>", "set the rate of this lane")
    .option("--job-name <name>", "set the rate of this job name")
    .action(async (queue: string, options: LimitsOptions) => {
      const { concurrency, lane, jobName } = options;
      const rate = wantedRate(options);
      const spec = { ...LIMITS, mayBeAbsent: rate !== undefined || concurrency !== undefined };
      const limits = await withQueue({ context, spec, options, queue }, async (core) => {
        if (lane !== undefined && rate !== undefined) await core.lane(lane).rate(rate);
        else if (jobName !== undefined && rate !== undefined) await core.setLimits({ names: { [jobName]: rate } });
        else if (rate !== undefined) await core.setLimits({ rate });
        if (concurrency !== undefined) await core.setLimits({ concurrency: concurrency === NONE ? null : concurrency });
        return await core.limits();
      });
      if (options.json === true) writeJson(context.host, { queue, ...jsonOf(limits) });
      else context.host.out.write(`${linesOf(limits).join("\n")}\n`);
    });
}

/** The requested rate; `undefined` leaves it unchanged. */
function wantedRate({ rate, way, algorithm = way, burst, lane, jobName }: LimitsOptions): Rate | null | undefined {
  if (lane !== undefined && jobName !== undefined) throw new CliError("usage", "Use --lane or --job-name, not both.");
  const isLost = rate === undefined && (algorithm ?? burst ?? lane ?? jobName) !== undefined;
  if (isLost) throw new CliError("usage", "--algorithm, --burst, --lane and --job-name need --rate.");
  if (rate === undefined) return undefined;
  if (rate === NONE) return null;
  return { ...rate, ...(algorithm === undefined ? {} : { algorithm }), ...(burst === undefined ? {} : { burst }) };
}

function ceiling(text: string): number | typeof NONE {
  return text === NONE ? NONE : wholeNumber({ min: 1, max: LANE_LIMIT_MAX })(text);
}

function rateText(text: string): Rate | typeof NONE {
  if (text === NONE) return NONE;
  const [, max, duration] = /^([1-9][0-9]{0,6})\s*\/\s*(.+)$/.exec(text) ?? [];
  if (max === undefined || duration === undefined) {
    throw new InvalidArgumentError(`Expected a rate such as 100/1s, or ${NONE}.`);
  }
  const period = /^[a-z]+$/i.test(duration) ? `1${duration}` : duration;
  return { max: Number(max), duration: durationOption("--rate")(period) };
}

function jsonOf({ concurrency, rate, names, restsUntil }: QueueLimits): object {
  return { concurrency: concurrency ?? null, rate: rate ?? null, names, restsUntil };
}

function linesOf({ concurrency, rate, names, restsUntil }: QueueLimits): string[] {
  const lines = [
    `at once  ${concurrency ?? "no limit"}`,
    `rate     ${rate === undefined ? "no limit" : wordsOf(rate)}`,
    ...Object.entries(names).map(([name, named]) => `${printable(JSON.stringify(name))}  ${wordsOf(named)}`),
  ];
  return restsUntil === 0 ? lines : [...lines, `rate-limited until ${new Date(restsUntil).toISOString()}`];
}

function wordsOf({ max, duration, algorithm = "window", burst }: Rate): string {
  const size = burst === undefined ? "" : ` of ${burst}`;
  return `${max} in ${duration} ms, ${algorithm}${size}`;
}
