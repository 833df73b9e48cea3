/** An operator's terminal beside a shop with a ledger. All names have characters that a shell must get quoted. */

import { execFileSync } from "node:child_process";
import { expect } from "vitest";
import type { Engine, Handler, JobOptions, Step, WorkerOptions } from "../../../../src/index.ts";
import { problemFixture } from "../../features/health/problem-fixture.ts";
import { type RunOptions, run } from "../run.ts";
import { lasting } from "../store.ts";

export const [QUEUE, LANE, MAIL, SHIP] = ["Zoë's shop\r", "acme\r1", "mail\u001b[2J`$x`", "ship\n\\\u202e"] as const;

/** `covers` has a part of each text that `run` must print. It must also follow every command in those texts. */
export interface Scenario {
  readonly name: string;
  readonly covers: readonly string[];
  readonly run: (desk: Desk) => Promise<void>;
}

export type Desk = ReturnType<typeof openDesk>;

export function commandsIn(text: string): string[] {
  return text.match(/\bechomq [a-z…].*?(?=`|[,.](?: |$)| \[\w+\]$| (?:to include|and connect|frees)|$)/gm) ?? [];
}

/** The arguments that bash passes for a pasted line. */
export function argumentsOf(line: string): string[] {
  const script = `echomq() { printf '%s\\0' "$@"; }; ${line.replace("<queue>", '"$1"')}`;
  return execFileSync("bash", ["--norc", "-c", script, "bash", QUEUE], { encoding: "utf8" }).split("\0").slice(0, -1);
}

function openTerminal({ world, advance }: ReturnType<typeof problemFixture>) {
  const printed: string[] = [];
  const followed: string[] = [];
  /** Replaces members of the engine that commands get. */
  const server: Partial<Engine> = {};
  const env: Record<string, string> = { ECHOMQ_URL: "valkey://store" };
  async function type(args: readonly string[], options: RunOptions = {}) {
    const { code, out, err } = await run(args, {
      env,
      openEngine: ({ logger }) => ({ ...lasting(world.connection, logger), ...server }),
      ...options,
    });
    expect(out + err).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
    printed.push(out + err);
    await advance("1s");
    return { code, text: out + err };
  }
  const cli = async (command: string, ...args: string[]) => (await type([...command.split(" "), QUEUE, ...args])).text;
  return {
    printed,
    followed,
    server,
    env,
    type,
    cli,
    status: () => cli("status", "--max-wait", "15m"),
    /** Pastes the first command in `text` that has `part`, with `values` for its placeholders, and confirms it. */
    async follow(this: void, text: string, part: string, { code = 0, values = [] as string[] } = {}) {
      const line = commandsIn(text).find((each) => each.includes(part));
      expect(line, `"${part}" in: ${text}`).toBeDefined();
      followed.push(line!);
      const ran = await type(argumentsOf(line!.replace(/<(?!queue)\w+>/g, () => `'${values.shift()}'`)), {
        answer: "yes",
      });
      expect(ran.code, `${line}: ${ran.text}`).toBe(code);
      return ran.text;
    },
  };
}

export function openDesk() {
  const base = problemFixture(QUEUE);
  const { queue, advance } = base;
  const ledger: string[] = [];
  const down = new Set<string>();
  const work = (name: string) => () => {
    if (down.has(name)) throw new Error(`${name} is down`);
    ledger.push(name);
  };
  const charge = (step: Step) => step.run("charge", work("charge"), { undo: work("refund") });
  const order: Handler = (_, { step }) => charge(step).then(() => step.run(SHIP, work("ship")));
  return {
    ...base,
    ...openTerminal(base),
    ledger,
    down,
    work,
    charge,
    /** An error blocks an `order` at once, and makes any other job dead. */
    start: (handlers: Record<string, Handler> = {}, options: WorkerOptions = {}) =>
      base.start(
        { [MAIL]: work("mail"), order, sale: order, ...handlers },
        { attempts: 1, workflows: { order: { ifExhausted: "block" } }, ...options },
      ),
    async add(this: void, name: string, opts: JobOptions = {}) {
      const { id } = await queue.add(name, {}, opts);
      await advance("1s");
      return id;
    },
  };
}
