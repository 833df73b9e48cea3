/** What `closeOnSignal` accepts. */

import { expectTypeOf, it } from "vitest";
import { type Closable, closeOnSignal, Queue } from "../../../src/index.ts";

it("takes a close that resolves to any value", () => {
  const queues = [new Queue("a"), new Queue("b")];
  const all = { close: () => Promise.all(queues.map((queue) => queue.close())) };
  expectTypeOf(closeOnSignal).toBeCallableWith(all);
  expectTypeOf(closeOnSignal).toBeCallableWith([...queues, all]);
  expectTypeOf<ReturnType<Closable["close"]>>().toEqualTypeOf<Promise<void>>();
});
