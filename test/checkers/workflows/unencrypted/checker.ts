/**
 * Sends plain text and good messages to a workflow that requires encryption, while its worker comes and goes. Each wait
 * must take the next good message, time out only if it has skipped none, and otherwise block until an operator acts.
 */

import type { Codec, Step } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";

const MINUTE_MS = 60_000;
const EXPIRED = "expired";

/** Messages arrive on whole minutes, so none ties with the end of the waits. */
const TIMEOUT_MS = 100.5 * MINUTE_MS;

interface Program {
  readonly seed: number;
  /** The waits run one after the other, and share one deadline. */
  readonly waits: readonly ("timeout" | "step.race" | "Promise.race")[];
  readonly messages: readonly { readonly afterMs: number; readonly isPlain: boolean; readonly isWorkedOn: boolean }[];
  readonly remedy: "send" | "discard";
}

/** Virtual time does not wait for WebCrypto, so a required layer that only reverses bytes stands in for it. */
const REVERSED: NonNullable<Codec["layers"]>[number] = {
  words: ["reversed"],
  isRequired: true,
  apply: async (bytes) => ({ bytes: bytes.toReversed(), word: "reversed", parameter: "" }),
  undo: async (bytes) => bytes.toReversed(),
};

export const { checkSeeds } = runnerOf({ generate, play });

function generate(seed: number): Program {
  const draw = new Draw(seed, MINUTE_MS);
  const message = () => ({ afterMs: draw.int(1, 40) * MINUTE_MS, isPlain: draw.chance(), isWorkedOn: draw.chance() });
  return {
    seed,
    waits: draw.times(1, 4, () => draw.oneOf("timeout", "step.race", "Promise.race")),
    messages: draw.times(0, 12, message),
    remedy: draw.oneOf("send", "discard"),
  };
}

/** What the waits return before an operator acts. If that is too few, the next one must block. */
function expectedOf({ waits, messages }: Program): unknown[] {
  let ms = 0;
  const sent = messages.map(({ afterMs, isPlain }, number) => {
    ms += afterMs;
    return { number, isPlain, isInTime: ms < TIMEOUT_MS };
  });
  const hasSkipped = sent.some(({ isPlain, isInTime }) => isPlain && isInTime);
  const taken = sent.filter(({ isPlain, isInTime }) => !isPlain && (isInTime || hasSkipped));
  return waits.flatMap((_, at) => taken[at]?.number ?? (hasSkipped ? [] : EXPIRED));
}

async function receive(step: Step, how: Program["waits"][number], name: string, until: Date): Promise<unknown> {
  const wait = (own: Step) => own.wait(name, { for: "vote" });
  const sleep = (own: Step) => own.sleep(`${name}-end`, until);
  if (how === "timeout") return (await step.wait(name, { for: "vote", timeout: until }))?.data ?? EXPIRED;
  if (how === "Promise.race") return (await Promise.race([wait(step), sleep(step)]))?.data ?? EXPIRED;
  return (await step.race(`${name}-race`, { wait, sleep })).value?.data ?? EXPIRED;
}

async function play(program: Program, build: Build, check: Check): Promise<void> {
  await using world = build.testing.createTestWorld();
  const codec = { ...build.codec.json, layers: [REVERSED] };
  const until = new Date(world.clock.now() + TIMEOUT_MS);
  const received: unknown[] = [];
  const work = () =>
    world.worker(
      "votes",
      async (_, { step }) => {
        for (const [at, how] of program.waits.entries()) {
          const data = await receive(step, how, `wait-${at}`, until);
          received[at] ??= data;
          check("a replay gets the same message", received[at] === data);
        }
      },
      { codec },
    );
  const [queue, stranger] = [world.queue("votes", { codec }), world.queue("votes")];
  const { id } = await queue.add("poll", {});
  for (const [number, { afterMs, isPlain, isWorkedOn }] of program.messages.entries()) {
    const worker = isWorkedOn ? work() : undefined;
    await world.advance(afterMs);
    await worker?.close();
    await (isPlain ? stranger : queue).send(id, "vote", number);
  }
  work();
  await world.advance(2 * TIMEOUT_MS);
  const expected = expectedOf(program);
  check("the waits take the good messages in order", received.join() === expected.join(), received.join());
  const left = program.waits.length - expected.length;
  if (left > 0) {
    const step = `wait-${expected.length}`;
    check("the job blocks instead of timing out", (await queue.getJob(id))?.blocked?.expected === step);
    if (program.remedy === "discard") await queue.completeStep(id, step);
    else for (let count = 0; count < left; count++) await queue.send(id, "vote", "again");
    await world.advance("1m");
    const rest = received.slice(expected.length);
    check("the remedy takes effect", rest[0] === (program.remedy === "send" ? "again" : EXPIRED), rest.join());
  }
  check("the job completes", (await queue.getState(id)) === "completed");
}
