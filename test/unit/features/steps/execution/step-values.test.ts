/** What JSON does to a step's result is either harmless or reported. */

import { expect, it, vi } from "vitest";
import { emptiedClasses } from "../../../../../src/features/payload/emptied-classes.ts";
import { stepWorld } from "../step-world.ts";

class Row {
  parts = ["hello"];
}

class Answer extends Row {
  get text(): string {
    throw new Error("A check must not call a getter");
  }
}

class Amount {
  readonly #cents = 100;
  readonly format = () => String(this.#cents);
}

class Price extends Amount {
  currency = "EUR";
}

it.each([
  [{ net: new Amount(), gross: new Price() }, ["Amount", "Price"]],
  [new Response(""), ["Response"]],
  [{ list: [new Answer(), Promise.resolve()] }, ["Answer", "Promise"]],
  [Object.assign(new RangeError("no"), { code: 1 }), ["RangeError"]],
  [[new Row(), new Date(0), new URL("https://example.com"), {}, Object.create(null), { gone: undefined }], []],
])("finds the classes that JSON empties: %#", (value, names) => {
  expect([...emptiedClasses(value, JSON.parse(JSON.stringify(value)))]).toEqual(names);
});

it("does not report a class that the codec preserves", () => {
  expect(emptiedClasses({ found: /a/ }, structuredClone({ found: /a/ })).size).toBe(0);
});

it("warns once per class, and names the step", async () => {
  const warn = vi.fn<(message: string, fields?: object) => void>();
  const { started, finished } = stepWorld(
    async (_, { step }) => {
      await step.run("post", () => new Response(""));
      await step.run("ask", () => new Answer());
    },
    { worker: { logger: { debug() {}, info() {}, warn, error() {} } } },
  );
  for (const job of [await started(), await started()]) await finished(job);
  expect(warn.mock.calls.map(([, fields]) => fields)).toMatchObject([
    { step: "post", className: "Response" },
    { step: "ask", className: "Answer" },
  ]);
});

it("warns of the result of a called job, but not of another job's", async () => {
  const warn = vi.fn<(message: string, fields?: object) => void>();
  const { started, finished } = stepWorld(
    {
      ask: () => ({ answers: [new Answer()] }),
      flow: (_, { step }) => step.call("ask", { name: "ask", queueName: "q" }).then(() => new Response("")),
    },
    { worker: { logger: { debug() {}, info() {}, warn, error() {} } } },
  );
  await finished(await started());
  expect(warn.mock.calls.map(([, fields]) => fields)).toMatchObject([{ className: "Answer" }]);
});

it("sleeps until a Date that a step has returned", async () => {
  const { world, started, result } = stepWorld(async (_, { step }): Promise<number> => {
    await step.sleep("until", await step.run("load", () => new Date(dueAt)));
    return world.clock.now();
  });
  const dueAt: number = world.clock.now() + 60_000;
  expect(await result(await started())).toBe(dueAt);
});

it.each<string>(["2030-01-01T10:00:00", "2030-02-30T10:00:00Z", "2030-01-01"])(
  "does not guess what %s means",
  async (text) => {
    const { started, finished } = stepWorld((_, { step }) => step.sleep("until", text));
    expect((await finished(await started({ attempts: 1 }), "dead")).lastError).toContain("valid time with an offset");
  },
);
