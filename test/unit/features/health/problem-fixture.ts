/** A queue on virtual time, whose problems can be repaired with the commands in their messages. */

import { expect, vi } from "vitest";
import type { Handler, ProblemOptions, QueueProblem, WorkerOptions } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { run } from "../../cli/run.ts";
import { lasting } from "../../cli/store.ts";

export const SECRET = "card 4242";

export function fail(): never {
  throw new Error(SECRET);
}

export const hang = () => new Promise(() => {});

export function problemFixture(name = "work") {
  const world = openWorld({ seed: 1, now: Date.parse("2030-03-01T00:00:30Z") });
  const queue = world.queue(name);
  const cli = (...args: string[]) =>
    run(args, { env: { ECHOMQ_URL: "valkey://store" }, openEngine: ({ logger }) => lasting(world.connection, logger) });
  return {
    world,
    queue,
    cli,
    advance: world.clock.advance.bind(world.clock),
    sleep: (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve)),
    start: (handlers: Record<string, Handler>, options: WorkerOptions = {}) =>
      world.worker(name, handlers, { heartbeatInterval: "30s", lease: "5m", ...options }).on("failed", () => {}),
    add: (length: number, job: string, opts: (at: number) => object = () => ({}), data = SECRET) =>
      queue.addBulk(Array.from({ length }, (_, at) => ({ name: job, data, opts: opts(at) }))),
    codes: async (options?: ProblemOptions) => (await queue.getProblems(options)).map(({ code }) => code),
    /** Expects exactly one problem. */
    async only(this: void, code: QueueProblem["code"], options?: ProblemOptions) {
      const problems = await queue.getProblems(options);
      expect(problems).toMatchObject([{ code }]);
      expect(problems[0]!.message).not.toContain(SECRET);
      return problems[0]!;
    },
    /** Runs the first `count` commands of a message, without `--dry-run`, and returns what they print. */
    async follow(this: void, { message }: QueueProblem, count = Infinity) {
      let printed = "";
      for (const [, line = ""] of [...message.matchAll(/`echomq (.*?)`/g)].slice(0, count)) {
        const ran = await cli(
          ...line.replace(" --dry-run", "").split(" "),
          ...(line.endsWith("--cancel") ? ["--yes"] : []),
        );
        expect(ran, line).toMatchObject({ code: 0 });
        printed += ran.out;
      }
      await world.clock.advance("1m");
      return printed;
    },
    async countCalls(this: void, options?: ProblemOptions) {
      const spies = [vi.spyOn(world.connection, "command"), vi.spyOn(world.connection, "act")];
      await queue.getProblems(options);
      const count = spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0);
      for (const spy of spies) spy.mockRestore();
      return count;
    },
  };
}
