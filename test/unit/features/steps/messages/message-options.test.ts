/** How the options of `send` and `ask` combine with a queue's defaults, names, schemas and limits. */

import { describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { type Code, loggedShop } from "../logged-shop.ts";

const add = { name: "flow" };
const echo: Code = async (step) => {
  const message = await step.wait("go", { for: ["go", "grün"] });
  await step.reply("reply", message, message.data);
};
const codeOf = (call: Promise<unknown>) => call.catch(({ code }: { code: string }) => code);

describe("how long a key outlasts its job", () => {
  const setup = () =>
    loggedShop(
      { flow: echo },
      { worker: { removeOnComplete: true }, queue: { defaultSendOptions: { keyTtl: "9000ms" } } },
    );
  const lifetimes = async ({ engine }: ReturnType<typeof setup>) => {
    const keys = (await engine.command(["KEYS", "*%?k:*"])) as string[];
    return await Promise.all(keys.map((key) => engine.command(["PTTL", key])));
  };

  it.each([
    [{ key: "k", add }, [9000]],
    [{ key: "k", add, keyTtl: "70ms" }, [70]],
    [{ key: "k", keyTtl: "20s" }, [20_000]],
    [{ key: "k" }, []],
    [{ add }, []],
  ] as const)("send with %j: %j", async (options, ms) => {
    const site = setup();
    await site.run("flow", { jobId: "ada" });
    await site.queue.send("ada", "go", 1, options);
    expect(await lifetimes(site)).toEqual(ms);
  });

  it.each([
    [{}, 60_300],
    [{ add }, 60_300],
    [{ key: "k" }, 3_600_300],
    [{ key: "k", add }, 9000],
    [{ key: "k", add, keyTtl: "7000ms" }, 7000],
  ])("ask with %j: %i", async (options, ms) => {
    const site = setup();
    await site.run("flow", { jobId: "ada" });
    await site.queue.ask("ada", "go", 1, { ...options, timeout: 300 });
    expect(await lifetimes(site)).toEqual([ms]);
  });
});

it("a key belongs to one jobId, and to either send or ask", async () => {
  const { queue, settled } = loggedShop({ flow: echo });
  const options = { add, key: "süß", keyTtl: "9000ms" };
  for (const id of ["ada", "bob"]) {
    expect(await settled(queue.send(id, "grün", 0, options))).toBe("sent");
    expect(await settled(queue.ask(id, "grün", id, options))).toBe(id);
  }
});

it("a key that is not ASCII is the same with and without add", async () => {
  const { queue } = loggedShop({ flow: echo });
  await queue.send("zoë", "other", 1, { add, key: "süß" });
  expect(await queue.send("zoë", "other", 1, { key: "süß" })).toBe("duplicate");
});

it("delivers falsy data as it is", async () => {
  const { queue, settled } = loggedShop({ flow: echo });
  for (const data of [0, false, null, "", undefined])
    expect(await settled(queue.ask("ada", "go", data, { add }))).toBe(data);
});

it("send and sendToJobs apply the schema of a name, or else that of its pattern", async () => {
  const { queue, run } = loggedShop(
    { flow: echo },
    { queue: { messageNames: ["vote-*"], messageSchemas: { "vote-*": z.number(), "vote-end": z.string() } } },
  );
  const id = await run();
  for (const [name, data, outcome] of [
    ["vote-1", 1, "ok"],
    ["vote-1", "x", "invalid_payload"],
    ["vote-1", undefined, "invalid_payload"],
    ["vote-end", "x", "ok"],
    ["vote-end", 1, "invalid_payload"],
    ["veto", 1, "invalid_name"],
  ] as const) {
    const calls = [queue.send(id, name, data), queue.sendToJobs({ name: "flow" }, name, data, { key: name })];
    expect(await Promise.all(calls.map((call) => codeOf(call.then(() => "ok"))))).toEqual([outcome, outcome]);
  }
});

it("rejects bad defaults when the queue is created", () => {
  const { world } = loggedShop({});
  for (const [defaults, code] of [
    [{ ifDead: "drop" }, "invalid_option"],
    [{ keyTtl: 0 }, "invalid_option"],
    [{ key: "k" }, "unknown_option"],
  ])
    expect(() => world.queue("other", { defaultSendOptions: defaults as never })).toThrow(
      expect.objectContaining({ code }),
    );
});

it("sendToJobs takes ifDead from the queue's defaults", async () => {
  const { queue, run } = loggedShop({}, { queue: { defaultSendOptions: { ifDead: "keep" } } });
  await run("ship");
  expect(await queue.sendToJobs({ name: "ship" }, "go", 1, { key: "k" })).toMatchObject({ kept: 1 });
});

it("send and ask refuse bad arguments, and ask says that nothing was sent", async () => {
  const { queue } = loggedShop({});
  for (const [name, options, code] of [
    ["", { add }, "invalid_name"],
    ["go", { add, key: "" }, "invalid_name"],
    ["go", { add, keyTtl: "5ms" }, "invalid_option"],
    ["go", { add, key: "k", keyTtl: 0 }, "invalid_option"],
    ["go", { add, key: "k".repeat(247), keyTtl: "5ms" }, "invalid_option"],
    ["go", { add: { ...add, options: {} } }, "unknown_option"],
    ["go", { add: { ...add, opts: { jobId: "bob" } } }, "unknown_option"],
    ["go", { add: {} }, "invalid_name"],
  ] as const) {
    await expect(queue.send("ada", name, 1, options as never)).rejects.toMatchObject({ code });
    await expect(queue.ask("ada", name, 1, options as never)).rejects.toMatchObject({ code, details: { sent: false } });
  }
  expect(await queue.getJob("ada")).toBeUndefined();
});

it.each([
  ["out_of_memory", false],
  ["overloaded", false],
  ["unsupported", false],
  ["payload_too_large", false],
  ["permission", undefined],
  ["closed", undefined],
] as const)("an ask that fails with %s has sent: %s", async (code, sent) => {
  const { queue, world } = loggedShop({});
  world.faults.rejectNext({ command: "SSTART", code });
  const error = (await queue.ask("ada", "go", 1, { add }).catch((thrown: unknown) => thrown)) as {
    code: string;
    details: { sent?: boolean };
  };
  expect([error.code, error.details.sent]).toEqual([code, sent]);
});

it("names the full lane of a job that send cannot add", async () => {
  const { queue } = loggedShop({});
  await queue.pause();
  await queue.setLimits({ lanes: { maxWaiting: 1 } });
  const options = { add: { ...add, opts: { lane: "zoë", priority: 3 } }, key: "k", keyTtl: "50ms" };
  await queue.send("ada", "go", 1, options);
  await expect(queue.send("bob", "go", 1, options)).rejects.toMatchObject({
    code: "backlog_full",
    details: { lane: "zoë" },
  });
});

it("tries another ID if that of the new job is taken", async () => {
  const { queue, engine } = loggedShop({ flow: echo });
  await queue.pause();
  const act = engine.act.bind(engine);
  const tries = new Set<string>();
  vi.spyOn(engine, "act").mockImplementation((verb, keys, args) =>
    verb === "SSTART" && tries.add(args.join()).size === 1 ? Promise.resolve("id_taken") : act(verb, keys, args),
  );
  expect([await queue.send("ada", "go", 1, { add }), await queue.getState("ada")]).toEqual(["sent", "pending"]);
});

it("keeps the call order across an ID, a jobId and add, also behind messages that fail", async () => {
  const slow = z
    .number()
    .refine((ms) => new Promise<boolean>((resolve) => world.clock.after(ms, () => resolve(ms !== 6))));
  const { queue, world, run, steps } = loggedShop({
    flow: async (step) => {
      for (let at = 0; at < 5; at++) await step.wait(`go-${at}`, { for: "go" });
    },
  });
  const id = await run("flow", { jobId: "ada" });
  const sender = world.queue("q", { messageSchemas: { go: slow } });
  const sends = [
    sender.send("ada", "go", 9),
    sender.send(id, "go", 8),
    sender.send("", "go", 7),
    sender.send(id, "go", 6),
    sender.send(id, "go", 5),
    sender.send("ada", "go", 6, { add }),
    sender.send("ada", "go", 3, { add }),
    sender.send(id, "go", 1),
  ].map(codeOf);
  await world.clock.advance(50);
  await Promise.all(sends);
  expect([(await steps(id)).map(({ result }) => result), await queue.getState(id)]).toEqual([
    [9, 8, 5, 3, 1],
    "completed",
  ]);
});

it("no_reply does not quote an old error of a job that has completed", async () => {
  const { queue, run, down, settled } = loggedShop({});
  const id = await run("ship", { attempts: 2, backoff: "1h" });
  down.clear();
  await settled(queue.promote(id));
  await expect(queue.ask(id, "go")).rejects.toHaveProperty("details", {
    id,
    name: "go",
    reason: "finished",
    sent: false,
  });
});

it("an ask whose job ends just before its timeout throws no_reply", async () => {
  const { queue, world } = loggedShop({ flow: (step) => step.wait("go").then(() => step.sleep("nap", 290)) });
  const asking = codeOf(queue.ask("ada", "go", 1, { add, timeout: 300 }));
  await world.clock.advance(300);
  expect(await asking).toBe("no_reply");
});
