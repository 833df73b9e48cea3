import { expect, it } from "vitest";
import { BodyBudget } from "../../../../src/integrations/http/body-budget.ts";
import { createTestPorts } from "../../../../src/integrations/testing/index.ts";

const MIB = 1024 * 1024;
const BUSY = { code: "server_busy", reply: expect.objectContaining({ status: 503 }) };

function setup() {
  const { clock } = createTestPorts();
  return { clock, budget: new BodyBudget(clock) };
}

it("refuses bytes beyond 64 MiB until a request ends", () => {
  const { budget } = setup();
  const [first, second] = [budget.share(), budget.share()];
  first.receive(64 * MIB);
  expect(() => second.receive(1)).toThrow(expect.objectContaining(BUSY));
  first.release();
  expect(() => second.receive(64 * MIB)).not.toThrow();
});

it("parses a large body alone, and lets no later one pass it", async () => {
  const { budget } = setup();
  const [first, large, last] = [budget.share(), budget.share(), budget.share()];
  const order: string[] = [];
  await first.waitToParse(1);
  const turns = [
    large.waitToParse(16 * MIB)?.then(() => order.push("large")),
    last.waitToParse(1)?.then(() => order.push("last")),
  ];
  first.release();
  await turns[0];
  expect(order).toEqual(["large"]);
  large.release();
  await turns[1];
  expect(order).toEqual(["large", "last"]);
});

it("refuses a body that has waited ten seconds, and goes on with the next", async () => {
  const { budget, clock } = setup();
  const [stuck, large, small] = [budget.share(), budget.share(), budget.share()];
  await stuck.waitToParse(MIB);
  const refusal = large.waitToParse(4 * MIB)?.catch((error: unknown) => error);
  await clock.advance(5000);
  const turn = small.waitToParse(1)?.then(() => "started");
  await clock.advance(5000);
  expect(await refusal).toMatchObject(BUSY);
  large.release();
  expect(await turn).toBe("started");
});
