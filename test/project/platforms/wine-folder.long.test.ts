/**
 * The library and a folder on the Windows build of Node.js. Wine is not Windows: its pipes have no access control, and
 * its files are on a Linux file system.
 */

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { buildRelease } from "../../../tools/release/build-release.ts";
import { diskValue, FailingDisk, hasSpare } from "../../support/failing-disk.ts";
import { withReason } from "../../support/skip-reason.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { until } from "../../support/until.ts";
import { useWine, whyNoWine, windowsPath, wineProject } from "../../support/wine.ts";
import { blocksOf } from "../docs/page.ts";

const IMPORTS = `import { existsSync, readdirSync, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue, UnrecoverableError, Worker } from "echomq";
const outcome = (promise) => promise.then(() => "ok", (error) => error.code);`;

/** Adds one job, and prints what became of it. */
const SCRIPT = `${IMPORTS}
const queue = new Queue("mail");
console.log("script:", await outcome(queue.add("script", {})), "end");
await queue.close();`;

const COUNT = `${IMPORTS}
console.log((await new Queue("mail").getOverview()).counts.pending);`;

const WORKER = `${IMPORTS}
let runs = 0;
const worker = new Worker("mail", (job) => {
  if (job.name === "fragile" && ++runs === 1) throw new UnrecoverableError("broken");
  console.log("ran", job.name);
  return "sent";
});
await worker.waitUntilReady();
console.log("open");`;

function setup(moreEnv: Readonly<Record<string, string>> = {}) {
  const parent = tempFolder();
  const folder = join(parent, "my jobs");
  const env = { ECHOMQ_URL: `file:${windowsPath(folder)}`, ...moreEnv };
  const cue = join(parent, "cue");
  return {
    ...wineProject(env),
    folder,
    env,
    /** Adds a job, and another one after `giveCue`. */
    application: `${IMPORTS}
      const queue = new Queue("mail");
      await queue.add("first", {});
      console.log("open");
      while (!existsSync(${JSON.stringify(windowsPath(cue))})) await sleep(20);
      console.log("application:", await outcome(queue.add("second", {})), "end");`,
    giveCue: () => writeFileSync(cue, ""),
  };
}

const whyNot = whyNoWine();

describe.skipIf(whyNot)(withReason("under Wine", whyNot), () => {
  useWine();

  it("Ctrl-C puts a running job back without aborting it, and ends the process", async () => {
    const { program } = setup();
    const worker = program(`${IMPORTS}
      await new Queue("mail").add("long", {});
      new Worker("mail", async (_, { signal }) => {
        console.log("started");
        await sleep(3_600_000, 0, { signal }).finally(() => console.log("refund"));
      });`);
    await worker.printed(/started/);
    worker.signal("SIGINT");
    expect(await worker.ended).toEqual({ code: 130, output: "started\n" });
    expect(await program(COUNT).ended).toEqual({ code: 0, output: "1\n" });
  });

  const HISTORY = 'process.env.ECHOMQ_HISTORY = "sqlite:history.db";\n';
  const programs = blocksOf("README.md").filter(({ isRun, needsServer }) => isRun && !needsServer);

  it.each(["memory:", "file:./jobs"])("the README's programs print what it says, on %s", async (connection) => {
    expect(programs.length).toBeGreaterThanOrEqual(2);
    for (const { code, output } of programs) {
      const { ended } = wineProject().program(HISTORY + code.replaceAll('"memory:"', JSON.stringify(connection)));
      expect(await ended).toEqual({ code: 0, output: `${output.join("\n")}\n` });
    }
  });

  it("a paused owner keeps its folder, and commands give up on it", async () => {
    const { program, cli, application, giveCue } = setup();
    const owner = program(application);
    await owner.printed(/open/);
    owner.signal("SIGSTOP");
    // Each round of looking uses up connections to the owner's pipes, until those are busy.
    for (let round = 0; round < 3; round++) {
      const [script, command] = await Promise.all([program(SCRIPT).ended, cli("pause", "mail").ended]);
      expect(script.output).toContain("script: folder_in_use");
      expect(command.output).toContain("does not answer. It may be busy, paused or loading. Nothing was sent");
    }
    owner.signal("SIGCONT");
    expect(await cli("add", "mail", "command").ended).toMatchObject({ code: 0 });
    giveCue();
    expect(await owner.ended).toEqual({ code: 0, output: "open\napplication: ok end\n" });
    expect((await program(COUNT).ended).output).toBe("3\n");
  });

  it("a killed owner's folder opens, also under two spellings in one process", async () => {
    const { program, application, env } = setup();
    const owner = program(application);
    await owner.printed(/open/);
    owner.signal("SIGKILL");
    await owner.ended;
    const { ended } = program(`${IMPORTS}
      const url = ${JSON.stringify(env.ECHOMQ_URL)};
      for (const [one, other] of [[url, url.replace("my jobs", "MY JOBS")], ["file:New", "file:NEW"]]) {
        const queues = [one, other].map((connection) => new Queue("mail", { connection }));
        await Promise.all(queues.map((queue) => queue.add("welcome", {})));
        console.log((await queues[1].getOverview()).counts.pending);
      }`);
    expect(await ended).toEqual({ code: 0, output: "3\n2\n" });
  });

  it("a kill during a snapshot loses no job, and the next snapshot replaces the old files", async () => {
    const { program, folder } = setup();
    const churn = `${IMPORTS}
      const [queue, waste] = [new Queue("mail"), new Queue("waste")];
      const has = (pattern) => readdirSync(${JSON.stringify(windowsPath(folder))}).some((name) => pattern.test(name));
      const dataOf = (n) => String(n).padEnd(40_000, "x");
      const overwrite = async () => await (await waste.add("waste", "y".repeat(200_000))).remove();`;
    const killed = await program(`${churn}
      for (let n = 1; ; n++) {
        await queue.add("welcome", dataOf(n), { jobId: "mail-" + n });
        if (has(/^snapshot.*new$/)) writeSync(1, String(n)), process.kill(process.pid, "SIGKILL");
        await overwrite();
      }`).ended;
    const added = Number(killed.output);
    expect(added).toBeGreaterThan(50);
    expect(readdirSync(folder)).toContain("snapshot-000002.emq.new");

    const verify = `let intact = 0;
      while ((await queue.getJob("mail-" + (intact + 1)))?.data === dataOf(intact + 1)) intact++;
      console.log(intact);`;
    const resumed = program(`${churn} ${verify}
      while (has(/^journal-000001/)) await overwrite();
      await Promise.all([queue.close(), waste.close()]);`);
    expect(await resumed.ended).toEqual({ code: 0, output: `${added}\n` });
    expect(await program(`${churn} ${verify}`).ended).toEqual({ code: 0, output: `${added}\n` });
  });

  it("a command repairs a job through the running application", async () => {
    const { program, cli } = setup();
    const application = program(WORKER);
    await application.printed(/open/);
    expect(await cli("add", "mail", "fragile", "--job-id", "order-1").ended).toMatchObject({ code: 0 });
    expect((await cli("result", "mail", "order-1", "--wait").ended).output).toMatch(/^dead .*broken/);
    expect(await cli("retry", "mail", "order-1").ended).toMatchObject({ code: 0 });
    await application.printed(/ran fragile/);
  });

  it("history outlives a kill, and a command erases a tenant from it beside the application", async () => {
    const history = tempFolder();
    const { program, cli } = setup({ ECHOMQ_HISTORY: `sqlite:${windowsPath(join(history, "my history.db"))}` });
    const prelude = `${IMPORTS}
      import { defineQueue } from "echomq";
      const mail = defineQueue("mail", { jobs: { welcome: {} }, history: { age: "1d" } });
      const queue = new Queue(mail);`;
    const startWorker = 'await new Worker(mail, () => "sent").waitUntilReady();';
    const isStored = (text: string) => spawnSync("grep", ["-rq", text, history]).status === 0;
    const killed = program(`${prelude} ${startWorker}
      for (const user of ["ada", "bob"])
        await queue.addAndWait("welcome", user + "@example.com", { opts: { jobId: user, tags: [user] } });
      console.log("done");`);
    await killed.printed(/done/);
    killed.signal("SIGKILL");
    await killed.ended;

    const application = program(`${prelude} ${startWorker} console.log("open");`);
    await application.printed(/open/);
    await until(() => isStored("ada@") && isStored("bob@"));
    expect(await cli("across", "erase", "--tag", "ada", "--yes").ended).toMatchObject({ code: 0 });
    application.signal("SIGKILL");
    await application.ended;

    expect({ ada: isStored("ada@"), bob: isStored("bob@") }).toEqual({ ada: false, bob: true });
    const { ended } = program(`${prelude}
      for (const user of ["ada", "bob"]) console.log((await queue.getJob(user))?.data);`);
    expect(await ended).toEqual({ code: 0, output: "undefined\nbob@example.com\n" });
  });

  it("a dashboard and a waiting command that start first let the application in, and attach", async () => {
    const { program, cli, folder } = setup();
    await program(SCRIPT).ended;
    const dashboard = cli("dashboard", "--port", "0");
    await dashboard.printed(/http:/);
    await until(() => lockOf(folder).includes("dashboard"));
    const first = program(WORKER);
    await first.printed(/ran script/);
    await dashboard.printed(/Connected to process/);
    // The dashboard would take the free folder back after five seconds, which can be before the command has started.
    for (const running of [dashboard, first]) {
      running.signal("SIGKILL");
      await running.ended;
    }

    const waiting = cli("add", "mail", "welcome", "--wait");
    await until(() => lockOf(folder).includes('"command":"add"'));
    program(WORKER);
    expect(await waiting.ended).toEqual({ code: 0, output: '"sent"\n' });
  });

  it("a bad sector loses only its job, by a removal and `file compact`, or by `file repair --give-up`", async () => {
    const disk = new FailingDisk();
    const { program, cli, folder } = setup(disk.env(windowsPath));
    const names = ["first", "removed", "given-up", "last"];
    const prelude = `${IMPORTS}
      const queue = new Queue("mail");
      const values = ${JSON.stringify(Object.fromEntries(names.map((name) => [name, diskValue(name)])))};`;
    const filled = await program(`${prelude}
      const ids = [];
      for (const [jobId, data] of Object.entries(values)) ids.push((await queue.add("send", data, { jobId })).id);
      await queue.close();
      console.log(JSON.stringify(ids));`).ended;
    const [, removed, givenUp] = JSON.parse(filled.output) as [string, string, string];
    const owner = program(`${prelude} await queue.waitUntilReady(); console.log("open"); await sleep(3_600_000);`);
    await owner.printed(/open/);
    const file = (command: string, ...flags: string[]) => cli("file", command, windowsPath(folder), ...flags).ended;
    const naming = (code: number, id: string) => ({ code, output: expect.stringContaining(`job ${id} in queue`) });

    const journal = disk.failSectorOf(folder, diskValue("removed"));
    expect(await file("compact")).toEqual(naming(1, removed));
    expect(hasSpare(folder)).toBe(true);
    expect(await cli("remove", "mail", removed).ended).toMatchObject({ code: 0 });
    expect(await file("compact")).toMatchObject({ code: 0 });
    expect(hasSpare(folder)).toBe(false);
    expect(readdirSync(folder)).not.toContain(journal);

    disk.failSectorOf(folder, diskValue("given-up"));
    expect(await file("compact")).toEqual(naming(1, givenUp));
    owner.signal("SIGKILL");
    await owner.ended;
    expect((await program(COUNT).ended).output).toContain("--give-up");
    expect(await file("repair", "--yes")).toEqual(naming(1, givenUp));
    expect(await file("repair", "--give-up", "--yes")).toEqual(naming(0, givenUp));
    const { ended } = program(`${prelude}
      for (const [jobId, data] of Object.entries(values))
        console.log(await queue.getJob(jobId).then((job) => job && job.data === data, (error) => error.code));`);
    expect(await ended).toEqual({ code: 0, output: "true\nundefined\nfolder_damaged\ntrue\n" });
  });

  describe("beside 0.10.0, there are never two writers", () => {
    it.each(["old", "new"])("if the %s release has the folder", async (owning) => {
      const { application, giveCue, env, ...current } = setup();
      const old = wineProject(env, await buildRelease("0.10.0"));
      const [first, second] = owning === "old" ? [old, current] : [current, old];
      const owner = first.program(application);
      await owner.printed(/open/);
      expect((await second.program(SCRIPT).ended).output).toContain("script: folder_in_use");

      // One of the two knows only heartbeats, so a paused owner loses its folder. It must then stop writing.
      owner.signal("SIGSTOP");
      expect((await second.program(SCRIPT).ended).output).toContain("script: ok");
      owner.signal("SIGCONT");
      giveCue();
      expect(await owner.printed(/application: \w+ end/)).toBe("application: folder_in_use end");
      expect((await current.program(COUNT).ended).output).toBe("2\n");
    });
  });
});

/** The text of a folder's lock, or nothing while one replaces another. */
function lockOf(folder: string): string {
  try {
    return readFileSync(join(folder, readdirSync(folder).findLast((name) => name.startsWith("lock-")) ?? ""), "utf8");
  } catch {
    return "";
  }
}
