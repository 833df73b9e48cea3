/** Steps return what real database and HTTP clients give them. Each writes once, and none stores a credential. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- libraries load untyped */

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { startTestPostgres } from "../../../tools/server/start-postgres.ts";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { installPackages } from "../../support/install-packages.ts";
import { suiteFolder, tempFolder } from "../../support/temp-folder.ts";
import { loadLibraries, loadOrms } from "../outbox/libraries.ts";
import { startMysql } from "./start-mysql.ts";

const LIBRARIES = join(import.meta.dirname, "libraries");
const PASSWORD = "made-up-password";

const { Queue, Worker } = currentBuild().api;
const { pg } = await loadLibraries();
await loadOrms();
installPackages(LIBRARIES);
const { default: handler } = await import(join(LIBRARIES, "calls.mjs"));
const postgres = await startTestPostgres();
const mysql = await startMysql(suiteFolder(), PASSWORD);
const pool = new pg.Pool({ connectionString: postgres.url });
await pool.query('create table writes (id int); create view "User" as select * from writes');

afterAll(async () => {
  await pool.on("error", () => undefined).end();
  await Promise.all([postgres.stop(), mysql.stop()]);
});

describe.each(["the worker", "a sandbox"])("a step in %s", (place) => {
  /** Runs the workflow until it has completed or is blocked, and checks what is stored. */
  async function run(name: string, options: object) {
    const warnings: string[] = [];
    const logger = { debug() {}, info() {}, warn: (line: string) => void warnings.push(line), error() {} };
    const common = { connection: `file:${tempFolder()}`, logger };
    const settings = { ...common, removeOnComplete: false, workflows: { [name]: { ifExhausted: "block" as const } } };
    const queue = new Queue("saves", common);
    const worker =
      place === "the worker"
        ? new Worker("saves", handler, settings)
        : new Worker("saves", pathToFileURL(join(LIBRARIES, "calls.mjs")), { ...settings, sandbox: "thread" });
    const ended = new Promise((resolve) => worker.once("completed", resolve).once("blocked", resolve));
    const { id } = await queue.add(name, { ...options, password: PASSWORD }, { attempts: 1 });
    await ended;
    const { returnValue, blocked } = (await queue.getJob(id))!;
    const steps = await queue.getSteps(id);
    await worker.close();
    await queue.close();
    expect(JSON.stringify([steps, returnValue, blocked, warnings])).not.toContain(PASSWORD);
    return { returnValue, blocked, warnings };
  }

  it.each([
    ["pg", { rowCount: 1, rows: [{ id: 1 }] }],
    ["drizzle", { rowCount: 1, rows: [{ id: 1 }] }],
    ["prisma", { id: 1 }],
  ])("stores the result of %s after one write", async (name, returnValue) => {
    await pool.query("truncate writes");
    const host = decodeURIComponent(new URL(postgres.url).hostname);
    expect(await run(name, { host, user: "postgres" })).toMatchObject({
      returnValue,
      blocked: undefined,
      warnings: [],
    });
    expect((await pool.query("select * from writes")).rowCount).toBe(1);
  });

  it.each([
    ["insert into writes values (1)", { affectedRows: 1 }],
    ["select 1 as id", [{ id: 1 }]],
  ])("stores the result of mysql2 for %s", async (sql, expected) => {
    const { returnValue, blocked } = await run("mysql2", { ...mysql.options, sql });
    expect(blocked).toBeUndefined();
    expect((returnValue as unknown[])[0]).toMatchObject(expected);
    // The description of a column holds bytes from the connection, which JSON writes as numbers.
    expect(JSON.stringify(returnValue)).not.toContain(Buffer.from(PASSWORD).join());
  });

  it.each(["http", "fetch"])("refuses a response of axios's %s adapter, which holds its token", async (adapter) => {
    const server = createServer((_, response) => response.end("ok")).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect((await run("axios", { url, adapter })).blocked).toMatchObject({ stopped: "unstorable" });
  });
});
