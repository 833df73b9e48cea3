/**
 * Generates workflows that pass one object to their steps and keep changing it. Every job and message must have the
 * rows that the object had at the call (docs/guide/steps.md).
 */

import { isDeepStrictEqual } from "node:util";
import type { Codec, Context } from "../../../../src/index.ts";
import type { Build } from "../../../servers/upgrade/release.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import { runnerOf } from "../../runner/runner.ts";

const CALLS = ["step.call", "grandchild", "step.add", "step.send", "children.add"] as const;
const CHANGES = ["push", "edit", "clear"] as const;

type Call = (typeof CALLS)[number];

export interface Program {
  readonly seed: number;
  /** `await` waits for the calls so far, and `sleep` leads to a replay. */
  readonly actions: readonly (Call | (typeof CHANGES)[number] | "await" | "sleep")[];
  readonly isInstance: boolean;
  readonly codec: "json" | "async" | "encrypted";
}

class Batch {
  call = 0;
  rows: { amount: number }[] = [];
}

const KEYS = [{ id: "test", key: new Uint8Array(32) }];

const ASYNC_CODEC: Codec = {
  name: "async",
  encode: (data) => Promise.resolve(data).then(JSON.stringify),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)) as unknown,
};

function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 1);
  const action = () => {
    if (draw.chance(0.15)) return draw.oneOf("await", "sleep");
    return draw.chance(0.4) ? draw.oneOf(...CALLS) : draw.oneOf(...CHANGES);
  };
  const codec = draw.oneOf("json", "async", "encrypted");
  // Only a user's own codec knows what it reads of a class instance, so that case is not promised.
  return { seed, actions: draw.times(3, 20, action), codec, isInstance: codec !== "async" && draw.chance() };
}

export const { checkSeeds } = runnerOf({ generate: generateProgram, play });

async function play(program: Program, { api, codec, testing }: Build, check: Check): Promise<void> {
  await using world = testing.createTestWorld();
  const codecs = { json: undefined, async: ASYNC_CODEC, encrypted: codec.withEncryption(codec.json, { keys: KEYS }) };
  const store = api.defineQueue("store", {
    codec: codecs[program.codec],
    jobs: { save: {}, other: {} },
    workflows: { collect: { messages: { batch: api.typed<Batch>() } } },
  });
  const sent = new Map<number, unknown>();
  const received: Batch[] = [];
  const save = (batch: Batch) => store.job("save", batch);
  const calls: Record<Call, (context: Context, name: string, batch: Batch) => Promise<unknown>> = {
    "step.call": ({ step }, name, batch) => step.call(name, save(batch)),
    grandchild: ({ step }, name, batch) => step.call(name, { ...store.job("other", {}), children: [save(batch)] }),
    "step.add": ({ step }, name, batch) => step.add(name, save(batch)),
    "step.send": ({ step }, name, batch) => step.send(name, store, "collector", "batch", batch),
    "children.add": ({ children }, name, batch) => children.add({ [name]: save(batch) }),
  };

  world.worker(store, {
    save: ({ data }) => void received.push(data as Batch),
    other() {},
    async collect(_, { step }) {
      for (let count = 0; ; count++) {
        const { data } = await step.wait(`batch-${count}`, { for: "batch" });
        await step.run(`save-${count}`, () => void received.push(data));
      }
    },
  });
  world.worker("imports", async (_, context) => {
    const batch: Batch = program.isInstance ? new Batch() : { call: 0, rows: [] };
    const open: Promise<unknown>[] = [];
    for (const [at, action] of program.actions.entries()) {
      if (action === "push") batch.rows.push({ amount: at });
      else if (action === "edit") for (const row of batch.rows) row.amount += 100;
      else if (action === "clear") batch.rows.length = 0;
      else if (action === "await") await Promise.all(open);
      else if (action === "sleep") await context.step.sleep(`sleep-${at}`, "1m");
      else {
        batch.call = at;
        sent.set(at, structuredClone(batch));
        open.push(calls[action](context, `call-${at}`, batch));
      }
    }
    await Promise.all(open);
  });

  await world.queue(store).add("collect", {}, { jobId: "collector" });
  const imports = world.queue("imports");
  const { id } = await imports.add("import", {}, { removeOnComplete: false });
  await world.advance("1h");
  const state = await imports.getState(id);
  if (!check("theWorkflowCompletes", state === "completed", `it is ${state}`)) return;
  received.sort((left, right) => left.call - right.call);
  const expected = [...sent.values()];
  check("dataIsTakenAtTheCall", isDeepStrictEqual(received, expected), JSON.stringify({ expected, received }));
}
