/** Readers copy samples, so an outage must not refund an order in any of them, nor a cancellation a shipped one. */

import { expect, it } from "vitest";
import { lineAt, readText, trackedFiles } from "../tidy/repository.ts";

const TEACHING = /^(?:README\.md|docs\/(?:start|guide|recipes|operate)\/.+\.md|examples\/.+\.m?[jt]s)$/;

/** The samples that set a step's `attempts` in order to give up. Their text says why. */
const GIVES_UP = [
  "docs/guide/ai-sdk.md",
  "docs/guide/workflow-failures.md",
  "docs/recipes/document-pipeline.md", // An undo, behind which the next run waits.
  "docs/recipes/reminders.md",
  "examples/assistant/assistant.mjs",
  "examples/document-pipeline/pipeline.mjs",
];

/** The scheduled workflows. The next run redoes all the work of one, and every run of the other must happen. */
const BILLING = 'month: { messages: { paid: typed() }, ifExhausted: "block" }';
/** Every event must be routed too, and a router that gave up would let the next event overtake a half-routed one. */
const ROUTERS = ["signedUp", "paid"].map((name) => `${name}: { data: user, ifExhausted: "block" }`);
/** Billing is in its recipe and in its example. */
const SETTINGS = ['refreshPrices: { ifExhausted: "dead" }', BILLING, ...ROUTERS, BILLING];

/** Each example, and each block of code in a page. */
const samples = trackedFiles()
  .filter((path) => TEACHING.test(path))
  .flatMap((path) => {
    const text = readText(path);
    const blocks = text.matchAll(path.endsWith(".md") ? /^```(?:[jt]s|typescript)\b[\s\S]*?^```$/gm : /[\s\S]+/g);
    return [...blocks].map(({ 0: code, index }) => ({ path, code, place: `${path}:${lineAt(text, index)}` }));
  });

/** The comma-separated items in the brackets that follow each match of `opening`, which ends with that bracket. */
function itemsAfter(opening: RegExp, code: string): string[][] {
  return [...code.matchAll(opening)].map((match) => {
    const items = [""];
    let depth = 0;
    for (const character of code.slice(match.index + match[0].length)) {
      if ("({[".includes(character)) depth++;
      if (")}]".includes(character) && --depth < 0) break;
      items.push(character === "," && depth === 0 ? "" : items.pop() + character);
    }
    return items.filter((item) => item.trim() !== "");
  });
}

/** The options of each `step.run` and `step.call`. */
const stepOptionsIn = (code: string) => itemsAfter(/step\.(?:run|call)\(/g, code).map(([, , options = ""]) => options);

it("only routers and the workflows on a schedule have `ifExhausted`", () => {
  const workflows = samples.flatMap(({ code, place }) =>
    itemsAfter(/\bworkflows: \{/g, code)
      .flat()
      .map((entry) => ({ place, entry })),
  );
  expect(workflows.length).toBeGreaterThan(30);
  const withSetting = workflows.filter(({ entry }) => entry.includes("ifExhausted"));
  expect(withSetting.map(({ entry }) => entry.trim())).toEqual(SETTINGS);
});

it("every sample with an undo marks its commit", () => {
  const withUndo = samples.filter(({ code }) => stepOptionsIn(code).some((options) => /\bundo\b/.test(options)));
  expect(withUndo.length).toBeGreaterThan(8);
  expect(withUndo.filter(({ code }) => !code.includes("commit: true")).map(({ place }) => place)).toEqual([]);
});

it("a commit step has an undo for a lost reply, unless it is shielded or always rejects its order", () => {
  const isUncovered = ([, work = "", options = ""]: string[]) =>
    options.includes("commit: true") && !/\bundo\b/.test(options) && !work.includes("Promise.reject");
  const unshielded = /(?<!step\.shield\(\(step\) => )step\.(?:run|call)\(/g;
  const uncovered = samples.filter(({ code }) => itemsAfter(unshielded, code).some(isUncovered));
  expect(uncovered.map(({ place }) => place)).toEqual([]);
});

it("a step has attempts only where it must give up", () => {
  const limited = samples.filter(({ code }) => stepOptionsIn(code).some((options) => /attempts\b/i.test(options)));
  expect(limited.map(({ path }) => path)).toEqual(GIVES_UP);
});

it("the page on failures follows an order, with a diagram, before it states the rules in one table", () => {
  const [story = "", rest = ""] = readText("docs/guide/workflow-failures.md").split("## When the attempts are used up");
  expect(story).toContain("```ts run");
  expect(story).toContain("```mermaid");
  expect(rest.split("\n## ")[0]!.match(/^\| --- /gm)).toHaveLength(1);
});
