/** Queues and workers on `file:`, on the files of this machine, with other processes beside them. */

import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import { errorOf } from "../../support/errors.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { liveWorkflows } from "./worker/live-workflows.ts";

describe("file:", () => {
  it("watches, cancels and restarts workflows", () => liveWorkflows(`file:${tempFolder()}`));

  it("keeps jobs across reopening, under any path to the folder", async () => {
    const folder = tempFolder();
    const link = join(tempFolder(), "link");
    symlinkSync(folder, link);
    const first = new Queue("mail", { connection: `file:${folder}` });
    const second = new Queue("mail", { connection: `file://${link}/` });
    const { id } = await first.add("welcome", { to: "ada@example.com" });
    expect(await second.getState(id)).toBe("pending");
    await Promise.all([first.close(), second.close()]);
    const again = new Queue("mail", { connection: { url: `file:${folder}`, fsync: "always" } });
    expect((await again.getJob(id))?.data).toEqual({ to: "ada@example.com" });
    const completed = new Promise((resolve) => {
      const worker = new Worker("mail", async () => {}, { connection: `file:${folder}` });
      worker.on("completed", ({ id: done }) => resolve(worker.close().then(() => done)));
    });
    expect(await completed).toBe(id);
    await again.close();
  });

  it("rejects writes after the folder is deleted, and still closes", async () => {
    const folder = tempFolder();
    const queue = new Queue("mail", { connection: `file:${folder}` });
    await queue.add("welcome", 1);
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    // What is added before the owner looks at its lock again is lost with the folder.
    let error: unknown;
    while (error === undefined) {
      error = await queue.add("welcome", 2).then(
        () => undefined,
        (reason: unknown) => reason,
      );
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(error).toMatchObject({ code: "folder_in_use", message: expect.stringContaining("was removed") as string });
    await queue.close();
  }, 30_000);

  it("rejects a second process with the owner's name, and opens once the owner is killed", async () => {
    const folder = tempFolder();
    const owner = spawn("node", ["--input-type=module", "-e", ownerProgram(folder)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const messages = await new Promise<string>((resolve) =>
      owner.stdout.once("data", (chunk) => resolve(String(chunk))),
    );
    expect(messages.trim()).toBe("stored");
    const rejected = new Queue("mail", { connection: `file:${folder}` });
    const error = await errorOf(() => rejected.add("a", 1));
    expect([error.code, error.message]).toEqual([
      "folder_in_use",
      expect.stringMatching(new RegExp(`process ${owner.pid} on .*echomq serve`)),
    ]);
    await rejected.close();
    const ended = new Promise((resolve) => owner.once("exit", resolve));
    owner.kill("SIGKILL");
    await ended;
    const queue = new Queue("mail", { connection: `file:${folder}` });
    expect(await queue.getJobCounts("pending")).toMatchObject({ pending: 1 });
    await queue.close();
  });

  it("can be inspected, repaired and used from the CLI", async () => {
    const folder = tempFolder();
    const queue = new Queue("mail", { connection: `file:${folder}` });
    for (let at = 0; at < 5; at++) await queue.add("a", { at });
    await queue.close();
    expect(echomq("counts", "mail", "--json", "--url", `file:${folder}`)).toContain('"pending":5');
    expect(echomq("file", "check", folder)).toMatch(/^whole: \d+ keys/);
    const [name = ""] = readdirSync(folder).filter((each) => each.startsWith("journal"));
    const bytes = readFileSync(join(folder, name));
    const middle = Math.floor(bytes.length / 2);
    bytes[middle] = (bytes[middle] as number) ^ 1;
    writeFileSync(join(folder, name), bytes);
    expect(() => echomq("file", "check", folder)).toThrow("Command failed");
    const report = JSON.parse(echomq("file", "repair", folder, "--yes", "--json")) as unknown;
    expect(report).toMatchObject({ outcome: "repaired", kept: [expect.stringMatching(/\.cut$/)] });
    expect(echomq("file", "check", folder)).toMatch(/^whole/);
  });

  it("is not created by a read-only command", () => {
    const missing = join(tempFolder(), "mistyped");
    expect(() => echomq("counts", "mail", "--url", `file:${missing}`)).toThrow("There is no store in");
  });
});

function ownerProgram(folder: string): string {
  const index = new URL("../../../dist/esm/index.js", import.meta.url).href;
  return `
    import { Queue } from ${JSON.stringify(index)};
    const queue = new Queue("mail", { connection: ${JSON.stringify(`file:${folder}?fsync=always`)} });
    await queue.add("a", 1);
    console.log("stored");
    setInterval(() => {}, 1000);
  `;
}

function echomq(...args: string[]): string {
  const main = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
  return execFileSync("node", [main, ...args], { encoding: "utf8", stdio: "pipe" });
}
