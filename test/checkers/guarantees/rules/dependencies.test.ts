/** The rule for required children, on a history that real failovers produce only now and then. */

import { expect, it } from "vitest";
import { Facts } from "../facts.ts";
import type { History } from "../history.ts";
import type { Program } from "../program.ts";
import { requiredChildrenCompleteFirst } from "./dependencies.ts";

const children = [
  { label: "optional", queue: "a", opts: { onFailure: "continue" } },
  { label: "required", queue: "a" },
];
const program = { steps: [{ do: "flow", jobs: [{ label: "parent", queue: "a", children }] }] } as unknown as Program;

const runOf = (label: string) => [
  { type: "start", run: label, worker: "w", id: label, label },
  { type: "end", run: label, outcome: "returned" },
];

/** The optional child's handler returns, and the parent then starts before its required child. */
function violations({ isDisrupted, dies }: { isDisrupted: boolean; dies: boolean }): string[] {
  const death = dies ? [{ type: "dead", worker: "w", id: "optional", reason: "deadline" }] : [];
  const events = [...runOf("optional"), ...death, ...runOf("parent")].map((event, at) => ({ ...event, at }));
  const history = { events, isVirtual: false, isDisrupted } as unknown as History;
  return [...requiredChildrenCompleteFirst(new Facts(program, history))];
}

it("accepts a parent that a child released by dying after a failover undid its completion", () => {
  expect(violations({ isDisrupted: true, dies: true })).toEqual([]);
});

it.each([
  { isDisrupted: true, dies: false },
  { isDisrupted: false, dies: true },
])("reports the early parent otherwise: %o", (history) => {
  expect(violations(history)).toEqual(["parent (parent) ran before its required child required"]);
});
