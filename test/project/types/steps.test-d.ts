/** Step types: results keep their type, and a message's name determines its data type. */

import { expectTypeOf, it } from "vitest";
import type { Queue, Step } from "../../../src/index.ts";

interface Messages {
  approve: { by: string };
  reject: undefined;
}

declare const step: Step;
declare const queue: Queue;

it("a step returns the type of its function or child", async () => {
  expectTypeOf(await step.run("a", () => Promise.resolve({ id: 1 }))).toEqualTypeOf<{ id: number }>();
  expectTypeOf(await step.call<string>("b", { queueName: "q", name: "n" })).toEqualTypeOf<string>();
});

it("an undo gets its step's result, if there is one", async () => {
  await step.run("a", () => Promise.resolve({ id: 1 }), {
    undo: ({ result }) => expectTypeOf(result).toEqualTypeOf<{ id: number } | undefined>(),
  });
  expectTypeOf(await step.shield((own) => own.run("b", () => 1))).toEqualTypeOf<number>();
  expectTypeOf(await queue.cancel("id")).toEqualTypeOf<"marked" | "removed" | "gone">();
});

it("the winner of a race narrows its value", async () => {
  const { winner, value } = await step.race("r", { a: (own) => own.run("a", () => 1), b: () => "text" });
  if (winner === "a") expectTypeOf(value).toEqualTypeOf<number>();
  else expectTypeOf(value).toEqualTypeOf<string>();
});

it("a wait can time out only if it has a timeout", async () => {
  const reply = await step.wait<Messages>("a", { for: ["approve", "reject"] });
  if (reply.name === "approve") expectTypeOf(reply.data).toEqualTypeOf<{ by: string }>();
  expectTypeOf(await step.wait<Messages>("b", { for: "approve", timeout: "1d" })).toBeNullable();
  // @ts-expect-error -- The name is misspelled.
  await step.wait<Messages>("c", { for: "aprove" });
});

it("send checks the data by the name", async () => {
  await queue.send("id", "anything", 1);
  await queue.send<Messages>("id", "reject");
  // @ts-expect-error -- The data is missing.
  await queue.send<Messages>("id", "approve");
});
