/**
 * The commands that read, retry, archive and erase history, on a SQLite file.
 *
 * @module-tag slow
 */

import { join } from "node:path";
import { expect, it } from "vitest";
import { writeModule } from "../../servers/integration/sandbox/sandboxed.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { readsFixture } from "../features/history/reads-fixture.ts";
import { type RunOptions, run } from "./run.ts";
import { start } from "./start.ts";
import { lasting, setupStore } from "./store.ts";

const DEFINITION = `
  import { defineQueue } from "echomq";
  export const mail = defineQueue("mail", { jobs: { send: {} }, history: { age: "1d" } });
  export default mail.handlers({ send: () => "sent" });`;

const newDatabase = () => `sqlite:${join(tempFolder(), "history.db")}`;

function setup() {
  const fixture = readsFixture();
  const database = newDatabase();
  async function type(line: string, history: string | undefined, options: RunOptions = {}) {
    const [command = "", ...rest] = line.split(" ");
    const { code, out, err } = await run([command, "shop", ...rest], {
      env: { ECHOMQ_URL: "valkey://store", ECHOMQ_HISTORY: history },
      openEngine: ({ logger }) => lasting(fixture.world.connection, logger),
      ...options,
    });
    return { code, out, text: out + err };
  }
  return { ...fixture, database, type, cli: (line: string, options?: RunOptions) => type(line, database, options) };
}

const REPORTS = {
  job: /source +history.*no carrier/s,
  steps: /charge.*30/,
  logs: /charged/,
  flow: /dead/,
  explain: /no carrier/,
  result: /dead.*no carrier/,
  "search --id": /dead \(history\)/,
};

it("each report shows a past job, or says that history was not searched, or that it is out of reach", async () => {
  const { run: runJob, cli, type, database } = setup();
  const id = await runJob("order", { jobId: "o" });
  expect(await cli("archive --once")).toMatchObject({ code: 0, out: "archived shop\n" });
  for (const [command, shown] of Object.entries(REPORTS)) {
    expect((await cli(`${command} o`)).text, command).toMatch(shown);
    expect((await type(`${command} ${id} --history ${database}`, newDatabase())).text, command).toMatch(shown);
    expect((await type(`${command} o`, undefined)).text, command).toContain("history was not searched");
    expect(await type(`${command} o`, newDatabase()), command).toMatchObject({
      code: 1,
      text: expect.stringContaining("history_unavailable"),
    });
  }
  expect((await cli("search --source memory")).out).toContain("0 matching");
  expect((await type("search pending", undefined)).text).not.toContain("history");
});

it("changes and their previews see only memory, and need no database", async () => {
  const { run: runJob, cli, type } = setup();
  const id = await runJob("order", { jobId: "o" });
  await cli("archive --once");
  const lines = [`cancel ${id}`, "remove o", `promote ${id}`, "delay o 1h", "send o go {}", "dead", "counts", "status"];
  const bulk = [
    "retry --all",
    "search --id o --retry --dry-run",
    "search --id o --cancel --yes",
    "search dead --remove --yes",
  ];
  for (const line of [...lines, ...bulk]) {
    const ran = await type(line, newDatabase());
    expect(ran.code, `${line}: ${ran.text}`).toBeLessThan(2);
    expect(ran, line).toEqual(await type(line, undefined));
  }
  expect((await cli("search --retry --dry-run")).out).toContain("0 matching");
});

it("a removal says that history keeps the data", async () => {
  const { queue, cli } = setup();
  await queue.add("run", {}, { delay: "1d" });
  const { text } = await cli("clean scheduled", { answer: "n" });
  expect(text).toContain("History will keep the jobs' data. Remove one scheduled job of shop? [y/N]");
});

it("retry previews a past job without bringing it back, and then runs it once", async () => {
  const { world, memory, run: runJob, cli, carrier, ledger } = setup();
  const id = await runJob("refunded", { jobId: "o" });
  await cli("archive --once");
  carrier.isDown = false;
  expect(await cli("retry o")).toMatchObject({ code: 1, text: expect.stringContaining(`use the ID ${id}`) });
  expect(await cli(`retry ${id}`)).toMatchObject({ code: 1, text: expect.stringContaining("with --from-step") });
  expect(await cli(`retry ${id} --from-step missing --dry-run`)).toMatchObject({ code: 2 });
  expect(await cli(`retry ${id} --from-step charge --dry-run`)).toMatchObject({
    code: 0,
    out: expect.stringContaining("  charge\n"),
  });
  expect(await memory.getState(id)).toBe("absent");
  expect(await cli(`retry ${id} --from-step charge`)).toMatchObject({
    code: 0,
    out: expect.stringContaining("  charge\n"),
  });
  await world.drain();
  expect(await cli(`retry ${id}`)).toMatchObject({ code: 1, text: expect.stringContaining("use --completed") });
  expect(ledger).toEqual(["charge", "refund", "charge"]);
});

it("endings lists and pages", async () => {
  const { run: runJob, cli } = setup();
  const ids = [await runJob("order", { jobId: "o" }), await runJob("run", { jobId: "o" })];
  const [first, second] = (await cli("endings o")).out.split("\n");
  expect([first, second]).toEqual([
    expect.stringMatching(/order {2}dead .*no carrier/),
    expect.stringContaining(ids[1]!),
  ]);
  expect((await cli("endings o --limit 1")).out).toBe(`${second}\n`);
  expect(JSON.parse((await cli(`endings o --before ${second!.split(" ")[0]} --json`)).out)).toMatchObject({
    endings: [{ ending: "dead", job: { id: ids[0] }, steps: [{ result: 30 }, {}], logs: ["charged"] }],
  });
  expect(await cli("endings other")).toMatchObject({ code: 1, out: "history has no ending of other\n" });
});

it("erase-history and set-history change nothing without consent", async () => {
  const { run: runJob, cli, type, memory } = setup();
  await runJob("run", { jobId: "o", tags: ["user:7"] });
  await cli("archive --once");
  for (const line of ["erase-history --tag user:7", "set-history off", "set-history attach"]) {
    expect(await cli(line), line).toMatchObject({ code: 2, text: expect.stringContaining("--yes") });
    expect(await cli(line, { answer: "n" }), line).toMatchObject({ code: 1, out: "nothing was changed\n" });
  }
  for (const line of ["erase-history --yes", "erase-history --tag a --id o --yes"])
    expect((await cli(line)).code).toBe(2);
  expect([(await cli("endings o")).code, (await memory.getHistoryHealth())!.gap]).toEqual([0, undefined]);
  expect((await type("erase-history --tag user:7 --yes", undefined)).code).toBe(1);
  expect((await cli("erase-history --tag user:7", { answer: "y" })).out).toBe("erased one job from history\n");
  expect((await cli("endings o")).code).toBe(1);
  const other = newDatabase();
  await runJob("run");
  expect((await type("archive --once", other)).code).toBe(1);
  expect((await type("set-history attach --yes", other)).code).toBe(0);
  expect((await type("archive --once", other)).code).toBe(0);
  expect((await cli("set-history off --yes")).out).toBe("history is off\n");
  expect(await memory.getHistoryHealth()).toMatchObject({ isRecording: false });
});

it("archive turns history on with a definition, and otherwise refuses a queue without it", async () => {
  const store = setupStore();
  const history = ["--history", newDatabase()];
  expect(await store.run(["archive", "mail"])).toMatchObject({
    code: 2,
    err: expect.stringContaining("ECHOMQ_HISTORY"),
  });
  expect(await store.run(["archive", "mail", ...history])).toMatchObject({
    code: 1,
    err: expect.stringContaining("no history"),
  });
  const options = { env: { ECHOMQ_URL: "valkey://store" }, openEngine: store.openEngine };
  const { stop } = await start(["archive", "mail", "--definitions", writeModule(DEFINITION), ...history], options);
  const id = await store.addDead();
  expect(await stop()).toMatchObject({ code: 0, out: "archiving mail\n" });
  expect(await store.queue.getHistoryHealth()).toMatchObject({ waitingCount: 0 });
  expect((await store.run(["endings", "mail", id, ...history])).out).toContain("no such address");
});

it("work archives a definition's history, and does not start without its database", async () => {
  const store = setupStore();
  const [module, history] = [writeModule(DEFINITION), newDatabase()];
  expect((await store.run(["work", "mail", module])).err).toContain("ECHOMQ_HISTORY");
  const env = { ECHOMQ_URL: "valkey://store", ECHOMQ_HISTORY: history };
  const { stop } = await start(["work", "mail", module], { env, openEngine: store.openEngine });
  await store.queue.addAndWait("send", {}, { opts: { jobId: "o" } });
  await stop();
  expect(await store.queue.getHistoryHealth()).toMatchObject({ waitingCount: 0 });
  expect((await store.run(["job", "mail", "o"], { env })).out).toContain('"sent"');
});
