import { expectTypeOf, it } from "vitest";
import {
  checkReplay,
  type Handler,
  type Handlers,
  Queue,
  type ReplayReport,
  type Workflow,
} from "../../../src/index.ts";

interface Orders {
  order: Workflow<{ sku: string }>;
}

declare const untyped: Handler;
declare const typed: Handler<Orders>;
declare const byName: Handlers<Orders>;

it("checkReplay needs no type arguments", () => {
  expectTypeOf(checkReplay(new Queue("orders"), untyped)).resolves.toEqualTypeOf<ReplayReport>();
  const queue = new Queue<Orders>("orders");
  void checkReplay(queue, typed);
  void checkReplay(queue, byName);
  void checkReplay(queue, { order: typed });
});
