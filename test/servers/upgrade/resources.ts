/** Folders, servers and clients that end with the test that opened them. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";
import { type ServerOptions, startServer, type TestServer } from "../../support/server/start-server.ts";
import { tempFolder as emptyFolder } from "../../support/temp-folder.ts";
import type { Build } from "./release.ts";

/** For `expect.poll`. The timeout only ends a test that hangs. */
export const PATIENCE = { timeout: 40_000, interval: 20 };

export function closing<Client extends { close(): Promise<unknown> }>(client: Client): Client {
  onTestFinished(async () => void (await client.close()));
  return client;
}

/** A temporary folder, empty or a copy of `source`. */
export function tempFolder(source?: string): string {
  const folder = emptyFolder();
  if (source !== undefined) cpSync(source, folder, { recursive: true });
  return folder;
}

export async function startValkey(options: ServerOptions = {}): Promise<TestServer> {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  return server;
}

/** Runs a build's `echomq serve`, which keeps its socket and its data in `folder`. */
export async function startServe(build: Build, folder = tempFolder()): Promise<{ url: string; stop(): Promise<void> }> {
  const args = [build.cli, "serve", "--json", "--socket", join(folder, "s"), "--file", join(folder, "jobs")];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const stop = async () => {
    child.kill();
    await exited;
  };
  onTestFinished(stop);
  for await (const line of createInterface(child.stdout)) {
    if (line.includes('"url"')) return { url: `unix:${join(folder, "s")}`, stop };
  }
  throw new Error("echomq serve exited before it was listening");
}
