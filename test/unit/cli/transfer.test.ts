/** `echomq export` and `echomq import`: what they write, report and reject. */

import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../../../src/cli/cli.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { fakeHost } from "./fake-host.ts";
import { setupStore } from "./store.ts";

function setup() {
  const folder = tempFolder();
  return {
    source: setupStore({ isBare: true }),
    target: setupStore({ isBare: true }),
    path: join(folder, "mail.ndjson"),
  };
}

describe("export and import", () => {
  it("copy a queue through a file that only its owner can read", async () => {
    const { source, target, path } = setup();
    await source.queue.add("welcome", { to: "ada" });
    await source.queue.pause();
    expect(await source.run(["export", "mail", "--out", path])).toMatchObject({ code: 0, err: "" });
    expect(statSync(path).mode & 0o777).toBe(0o600);
    const dry = await target.run(["import", path, "--dry-run"]);
    expect(dry.out).toMatch(
      /^mail {2}one job\nthe export is .* old; no wait is overdue\nvalid export from \d{4}-\d\d-\d\dT/,
    );
    const { code, out } = await target.run(["import", path]);
    expect(code).toBe(0);
    expect(out).toMatch(
      /mail {2}one job {2}still paused\nthe export is .*\nimported {2}one job of one queue; the doctor found no problems\n/,
    );
    expect(await target.queue.getJobCounts("pending")).toEqual({ pending: 1 });
  });

  it("print the export's age, and count only the waits that have ended", async () => {
    const { source, path } = setup();
    for (const delay of ["1h", "2h", "9d"] as const) await source.queue.add("remind", {}, { delay });
    await source.run(["export", "--out", path]);
    const host = fakeHost();
    await runCli(["import", path, "--dry-run"], { ...host, unixMs: () => Date.now() + 26.5 * 3_600_000 });
    expect(host.stdout()).toContain("the export is 1d 2h old; 2 waits are overdue");
  });

  it("copy a queue through a pipe without mixing in messages", async () => {
    const { source, target } = setup();
    await source.queue.add("welcome", { to: "Zoë" });
    const { out, err } = await source.run(["export", "mail"]);
    for (const line of out.trimEnd().split("\n")) expect(JSON.parse(line)).toBeTypeOf("object");
    expect(err).toContain("exported  one job of one queue");
    const { code, json } = await target.runJson(["import"], { input: [out.slice(0, 40), out.slice(40)] });
    expect({ code, json }).toMatchObject({ code: 0, json: { jobs: 1, isExact: true, queues: [{ queue: "mail" }] } });
  });

  it("print a JSON summary", async () => {
    const { source, path } = setup();
    await source.queue.add("welcome", 1);
    const { json } = await source.runJson(["export", "--out", path]);
    expect(json).toMatchObject({ file: path, jobs: 1, bytes: statSync(path).size, isExact: true, partners: [] });
    expect(await source.runJson(["export"])).toMatchObject({ code: 2, json: { error: { code: "usage" } } });
    const rejected = await source.runJson(["import", path]);
    expect(rejected).toMatchObject({ code: 1, json: { error: { code: "queue_not_empty" } } });
    writeFileSync(path, readFileSync(path).subarray(0, -9));
    expect(await source.runJson(["import", path])).toMatchObject({ code: 1, json: { error: { code: "bad_export" } } });
    const missing = await source.runJson(["import", `${path}.no`]);
    expect(missing).toMatchObject({ code: 1, json: { error: { code: "bad_file" } } });
  });

  it("reject a missing queue, and warn if there are no queues", async () => {
    const { source, path } = setup();
    const { code, out } = await source.run(["export", "--out", path]);
    expect(code).toBe(0);
    expect(out).toMatch(/no queues found: the export is valid but empty\n$/);
    rmSync(path);
    await source.queue.add("welcome", 1);
    const rejected = await source.runJson(["export", "mial", "--out", path]);
    expect(rejected).toMatchObject({ code: 1, json: { error: { code: "queue_absent" } } });
    expect(existsSync(path)).toBe(false);
    const toOutput = await source.run(["export", "mial"]);
    expect([toOutput.code, toOutput.out]).toEqual([1, ""]);
    expect(toOutput.err).toContain('There is no queue "mial"');
  });

  it("write to and read from a named pipe", async () => {
    const { source, target, path } = setup();
    await source.queue.add("welcome", { to: "ada" });
    execFileSync("mkfifo", [path]);
    const [written, taken] = await Promise.all([
      source.runJson(["export", "--out", path]),
      target.runJson(["import", path]),
    ]);
    expect(written).toMatchObject({ code: 0, json: { jobs: 1 } });
    expect(taken).toMatchObject({ code: 0, json: { jobs: 1 } });
    expect(statSync(path).isFIFO()).toBe(true);
  });

  it("do not replace devices, links or folders", async () => {
    const { source, path } = setup();
    await source.queue.add("welcome", 1);
    symlinkSync("/dev/null", path);
    expect(await source.runJson(["export", "--out", path])).toMatchObject({ code: 0 });
    expect(statSync("/dev/null").isCharacterDevice()).toBe(true);
    rmSync(path);
    writeFileSync(`${path}.real`, "the one before");
    symlinkSync(`${path}.real`, path);
    expect(await source.runJson(["export", "--out", path])).toMatchObject({ code: 0 });
    expect(lstatSync(path).isSymbolicLink()).toBe(true);
    expect(readFileSync(`${path}.real`, "utf8")).toContain("echomq-export");
    mkdirSync(`${path}.folder`);
    const folder = await source.runJson(["export", "--out", `${path}.folder`]);
    expect(folder).toMatchObject({ code: 1, json: { error: { code: "bad_file" } } });
    expect(existsSync(`${path}.folder.part`)).toBe(false);
  });

  it("keep the previous file until the new one is complete", async () => {
    const { source, path } = setup();
    writeFileSync(path, "the one before");
    await source.queue.addBulk(Array.from({ length: 150 }, () => ({ name: "a", data: 1 })));
    const host = fakeHost({ env: { ECHOMQ_URL: "valkey://store" } });
    let isPressed = false;
    const engine = source.openEngine({
      url: "",
      isReadonly: true,
      wireVersion: undefined,
      logger: source.engine.ports.logger,
    });
    const openEngine = () =>
      Object.assign(engine, {
        command: (parts: readonly string[]) => {
          if (!isPressed && parts[0] === "HGETALL" && parts[1]?.includes(":job:")) {
            isPressed = true;
            host.interrupt();
          }
          return source.engine.command(parts);
        },
      });
    expect(await runCli(["export", "mail", "--out", path], host, openEngine)).toBe(130);
    expect(host.stderr()).toContain("nothing was exported");
    expect(readFileSync(path, "utf8")).toBe("the one before");
    expect(existsSync(`${path}.part`)).toBe(false);
  });

  it("explain how to resume an interrupted import", { tags: "slow" }, async () => {
    const { source, target } = setup();
    await source.queue.addBulk(Array.from({ length: 350 }, () => ({ name: "a", data: 1 })));
    const { out } = await source.run(["export", "mail"]);
    const host = fakeHost({ env: { ECHOMQ_URL: "valkey://store" }, input: [out] });
    const engine = target.openEngine({
      url: "",
      isReadonly: false,
      wireVersion: undefined,
      logger: target.engine.ports.logger,
    });
    const openEngine = () =>
      Object.assign(engine, {
        command: (parts: readonly string[]) => {
          if (parts[0] === "HSET" && parts[1]?.includes(":job:")) host.interrupt();
          return target.engine.command(parts);
        },
      });
    expect(await runCli(["import"], host, openEngine)).toBe(130);
    expect(host.stderr()).toContain("rerun the command to continue");
    expect(await target.queue.isPaused()).toBe(true);
    expect(await target.run(["import"], { input: [out] })).toMatchObject({ code: 0 });
    expect(await target.queue.isPaused()).toBe(false);
    expect(await target.queue.getJobCounts("pending")).toEqual({ pending: 350 });
  });
});
