/**
 * The recipe shows the example's code, and its advice holds on virtual time.
 *
 * @module-tag slow
 */

import { describe, expect, it } from "vitest";
import { readText } from "../../tidy/repository.ts";
import { type Edit, FOLDER, loadPipeline } from "./pipeline-code.ts";
import { FAILING, type Network, pipelineFixture, REJECTED } from "./pipeline-fixture.ts";

const BLOCKS = [...readText("docs/recipes/document-pipeline.md").matchAll(/^```\w+\n(?:\/\/|#) (\S+)\n(.*?)^```$/gms)];

it("each block of the recipe is part of the file that it names", () => {
  expect(BLOCKS.map(([, file]) => file)).toEqual(["pipeline.mjs", "worker.py", "main.mjs"]);
  for (const [, file, code] of BLOCKS) expect(readText(`${FOLDER}/${file}`)).toContain(code);
});

const doc = { tenant: "acme", id: "faq" };

/** Each call takes a second, so a run of three lines takes six. */
const steady: Network = ({ effect, wait }) => wait(1000).then(effect);

async function start(network = steady, edit?: Edit) {
  const pipeline = await loadPipeline(edit);
  const app = pipelineFixture(pipeline, network);
  const workers = app.startWorkers();
  app.startModel();
  async function save(text: string, waitMs: number, options?: object) {
    await app.db.save(doc, text);
    await app.announce(doc, options);
    await app.world.clock.advance(waitMs);
  }
  return { ...app, pipeline, workers, save, key: pipeline.keyOf(doc), live: () => app.db.rowOf(doc).liveVersion };
}

describe("behind an undo that hangs", () => {
  const hanging: Network = (call) => (call.method === "dropUnlessLive" ? new Promise(() => {}) : steady(call));

  it.each([
    { options: "the recipe's options", edit: undefined, live: 2 },
    { options: "no timeout", edit: ['{ timeout: "1m" }', "{}"] as const, live: 0 },
    { options: "no undoAttempts", edit: ["undoAttempts: 3,", ""] as const, live: 0 },
  ])("with $options, the live version after an hour is $live", async ({ edit, live }) => {
    await using app = await start(hanging, edit);
    await app.save("a\nb\nc", 2000);
    await app.save("d", 3_600_000);
    expect(app.live()).toBe(live);
    expect([...app.db.drafts.values()].map(({ version }) => version)).toEqual([live || 1]);
  });
});

it.each([
  ["without a delay publish nothing until they pause", false],
  ["with a delay keep publishing", true],
])("steady saves %s", async (_, isDelayed) => {
  await using app = await start();
  const options = isDelayed ? { delay: "10s", deduplication: { id: app.key, keepLastIfActive: true } } : {};
  for (let save = 0; save < 10; save++) await app.save("a\nb\nc", 3000, options);
  expect(app.live() > 0).toBe(isDelayed);
  await app.world.clock.advance("30s");
  expect(app.live()).toBe(10);
});

it.each([REJECTED, FAILING])("a %s version leaves the old one live, until the next save", async (line) => {
  await using app = await start();
  await app.save("a", 10_000);
  await app.save(line, 60_000);
  expect((await app.runsOf(doc)).map(({ state }) => state)).toEqual([
    "completed",
    line === REJECTED ? "dead" : "scheduled",
  ]);
  expect(app.db.liveChunks(doc)).toEqual([{ text: "a", vector: ["a"] }]);
  await app.save("b", 20_000);
  expect(app.db.liveChunks(doc)).toEqual([{ text: "b", vector: ["b"] }]);
});

it("an empty text deletes every chunk, also of a run in progress", async () => {
  await using app = await start();
  await app.save("a", 10_000);
  await app.save("b\nc\nd", 4000);
  await app.save("", 20_000);
  expect([...app.db.drafts.values()].flatMap(({ chunks }) => chunks)).toEqual([]);
});

it("the undo keeps a draft that has gone live, although every reply of the publish was lost", async () => {
  const replyLost: Network = async (call) => {
    const result = await steady(call);
    if (call.method === "publishIfNewer") throw new Error("Connection reset");
    return result;
  };
  await using app = await start(replyLost);
  await app.save("a", 10_000);
  await app.save(REJECTED, 3_600_000);
  expect((await app.runsOf(doc)).map(({ state }) => state)).toEqual(["dead", "dead"]);
  expect(app.db.liveChunks(doc)).toEqual([{ text: "a", vector: ["a"] }]);
});

it("a publish that lands after its run has ended keeps the next version's draft", async () => {
  let splits = 0;
  let latePublish = (): unknown => undefined;
  await using app = await start(async (call) => {
    if (call.method === "createDraft") splits++;
    if (splits === 1 && call.method === "publishIfNewer") latePublish = call.effect;
    if (splits === 1 && ["publishIfNewer", "dropUnlessLive"].includes(call.method)) throw new Error("Timed out");
    return await steady(call);
  });
  await app.save("old", 10_000);
  await app.save("new", 0);
  for (let second = 0; second < 3600 && app.db.drafts.size < 2; second++) await app.world.clock.advance("1s");
  latePublish();
  expect(app.live()).toBe(1);
  await app.world.clock.advance("10s");
  expect(app.db.liveChunks(doc)).toEqual([{ text: "new", vector: ["new"] }]);
});

it("a split that lands after its retry keeps the vectors that are already stored", async () => {
  let lateSplit: (() => unknown) | undefined;
  await using app = await start(async (call) => {
    if (call.method === "createDraft" && lateSplit === undefined) {
      lateSplit = call.effect;
      throw new Error("Timed out");
    }
    if (call.method === "publishIfNewer") lateSplit!();
    return await steady(call);
  });
  await app.save("a", 60_000);
  expect(app.db.liveChunks(doc)).toEqual([{ text: "a", vector: ["a"] }]);
});

it("a search finds neither a half-embedded draft nor another tenant's document", async () => {
  await using app = await start();
  await app.save("a\na\na", 4000);
  const [draft] = app.db.drafts.values();
  expect(draft!.chunks.map(({ vector }) => vector)).toEqual([["a"], ["a"], undefined]);
  expect(await app.db.search(doc.tenant, [1])).toBeUndefined();
  await app.world.clock.advance("10s");
  expect(await app.db.search(doc.tenant, [1])).toBe("a");
  expect(await app.db.search("globex", [1])).toBeUndefined();
});

it("a save overtakes another tenant's import", async () => {
  await using app = await start();
  const imports = Array.from({ length: 60 }, (_, id) => ({ tenant: "globex", id: String(id) }));
  for (const imported of imports) {
    await app.db.save(imported, "a");
    await app.announce(imported);
  }
  await app.save("a", 0);
  for (let ms = 0; ms < 1000 && (await app.runsOf(doc)).length === 0; ms += 5) await app.world.clock.advance(5);
  expect(await app.runsOf(imports[30]!)).toHaveLength(0);
  await app.world.clock.advance("5s");
  expect(app.live()).toBe(1);
});

it.each([
  ["a long file name", `${"決算説明会資料".repeat(5)}.pdf`],
  ["a long URL", `https://example.com/${"a/".repeat(200)}`],
  ["a title that was cut inside an emoji", "Hi 😀".slice(0, 4)],
])("a document goes live if its ID is %s", async (_, id) => {
  await using app = await start();
  await app.db.save({ ...doc, id }, "a");
  await app.announce({ ...doc, id });
  await app.world.clock.advance("10s");
  expect(app.db.liveChunks({ ...doc, id })).toHaveLength(1);
});

it("a run that has failed refuses a retry, and another changed starts a new one", async () => {
  await using app = await start();
  await app.save(REJECTED, 10_000);
  const [failed] = await app.runsOf(doc);
  await expect(app.runs.retry(failed!.id)).rejects.toThrow("has run an undo");
  await app.announce(doc);
  await app.world.clock.advance(500);
  expect((await app.runsOf(doc)).map(({ state }) => state)).toEqual(["dead", "active"]);
});

it.each([
  { guard: "without step.version holds up the next save", condition: "true", live: 0 },
  { guard: "behind step.version lets the next save go live", condition: "(await step.version(2)) >= 2", live: 2 },
])("a new first step $guard", async ({ condition, live }) => {
  await using app = await start();
  await app.save("a\nb\nc", 2000);
  app.workers.crashAfter(0, () => {});
  const split = "const { draft, version, batches } =";
  const deployed = await loadPipeline([split, `if (${condition}) await step.run("scan", () => {});\n${split}`]);
  Object.assign(app.pipeline, deployed);
  app.startWorkers();
  await app.save("d", 600_000);
  expect(app.live()).toBe(live);
});

it.each([
  { order: "waits for an import of equal priority", priority: 1, live: 0 },
  { order: "overtakes an import of lower priority", priority: 2, live: 1 },
])("an edit $order", async ({ priority, live }) => {
  const slowModel: Network = (call) => (call.method === "updateVectors" ? steady(call) : call.effect());
  await using app = await start(slowModel, ["draft, batch }", `$&, { priority: doc.isImport ? ${priority} : 1 }`]);
  for (let id = 0; id < 30; id++) {
    const imported = { tenant: doc.tenant, id: String(id), isImport: true };
    await app.db.save(imported, "a\nb\nc");
    await app.announce(imported);
  }
  await app.save("a\nb\nc", 10_000);
  expect(app.live()).toBe(live);
});
