/** `echomq serve` as a process: what it keeps, whom it lets in, and how it ends. */

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { WireClient } from "../../../support/server/wire-client.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { ToolProcess } from "./tool-process.ts";

async function serve(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const tool = new ToolProcess(["serve", ...args], env);
  const url = (await tool.untilPrinted(/ at \S+/)).slice(" at ".length).replace(/;$/, "");
  return { tool, url };
}

describe("an in-memory server", () => {
  it("listens on a free port, and closes its clients and exits on SIGTERM", async () => {
    const { tool, url } = await serve(["--port", "0"]);
    const queue = new Queue("mail", { connection: url });
    expect((await queue.add("a", {})).outcome).toBe("added");
    await queue.close();
    const client = await WireClient.connect(Number(new URL(url).port));
    onTestFinished(() => client.close());
    const waited = client.command("BLPOP", "list", "0").catch((error: Error) => error.message);
    tool.signal("SIGTERM");
    expect(await tool.ended).toEqual({ code: 0, signal: null });
    expect(await waited).toMatch(/closed|ECONNRESET/);
    expect(tool.err).toBe("");
    expect(tool.out).toContain("serving memory: at redis://127.0.0.1:");
  });

  it("prints its socket path as JSON, and exits with the Ctrl-C code", async () => {
    const path = join(tempFolder(), "jobs.sock");
    const tool = new ToolProcess(["serve", "--socket", path, "--json"], {});
    await tool.untilPrinted(/\n/);
    expect(JSON.parse(tool.out)).toEqual({ url: `unix:${path}`, port: 0, store: "memory:" });
    const client = await WireClient.connect(path);
    expect(await client.command("PING")).toBe("PONG");
    client.close();
    tool.signal("SIGINT");
    expect(await tool.ended).toEqual({ code: 130, signal: null });
  });
});

describe("a server with a folder", () => {
  it("refuses new jobs when its heap is full, and lets a worker finish the others", async () => {
    const { url } = await serve(["--file", tempFolder(), "--port", "0"], { NODE_OPTIONS: "--max-old-space-size=128" });
    const queue = new Queue("mail", { connection: url });
    onTestFinished(() => queue.close());
    const fill = async () => {
      // Larger data would stay on disk.
      for (;;) await Promise.all(Array.from({ length: 500 }, () => queue.add("send", "x".repeat(250))));
    };
    const message = expect.stringMatching(
      /--max-old-space-size for the process that has the folder open, or move to Valkey\.$/,
    );
    await expect(fill()).rejects.toMatchObject({ code: "out_of_memory", message });
    expect(await queue.getProblems()).toMatchObject([
      { code: "memory_full", message: expect.stringContaining("--max-old-space-size") },
      { code: "low_memory", message },
    ]);
    const worker = new Worker("mail", () => {}, { connection: url, concurrency: 100 });
    await once(worker, "drained");
    await worker.close();
    expect(await queue.count()).toBe(0);
    expect((await queue.add("send", {})).outcome).toBe("added");
  });

  it("keeps acknowledged writes after a kill", async () => {
    const folder = join(tempFolder(), "store");
    const first = await serve(["--file", folder, "--fsync", "always", "--port", "0"]);
    const queue = new Queue("mail", { connection: first.url });
    const jobs = await queue.addBulk(Array.from({ length: 100 }, (_, at) => ({ name: "n", data: { at } })));
    await queue.close();
    first.tool.signal("SIGKILL");
    await first.tool.ended;
    const second = await serve(["--file", folder, "--port", "0"]);
    const again = new Queue("mail", { connection: second.url });
    expect(await again.getState(jobs.at(-1)?.id ?? "")).toBe("pending");
    expect(await again.count()).toBe(100);
    await again.close();
    const third = new ToolProcess(["serve", "--file", folder, "--port", "0"], {});
    expect(await third.ended).toEqual({ code: 1, signal: null });
    expect(third.err).toContain("[folder_in_use]");
    second.tool.signal("SIGTERM");
    expect(await second.tool.ended).toEqual({ code: 0, signal: null });
  });
});

describe("a password", () => {
  it("is read from a file or from the environment", async () => {
    const file = join(tempFolder(), "password");
    writeFileSync(file, "secret\nand more\n");
    for (const [args, env] of [
      [["--password-file", file], {}],
      [[], { ECHOMQ_SERVE_PASSWORD: "secret" }],
    ] as const) {
      const { tool, url } = await serve([...args, "--port", "0"], env);
      const client = await WireClient.connect(Number(new URL(url).port));
      await expect(client.command("PING")).rejects.toThrow("NOAUTH");
      expect(await client.command("AUTH", "secret")).toBe("OK");
      expect(await client.command("PING")).toBe("PONG");
      client.close();
      expect(url).not.toContain("secret");
      tool.signal("SIGTERM");
      expect((await tool.ended).code).toBe(0);
    }
  });
});
