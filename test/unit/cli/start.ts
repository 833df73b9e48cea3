/** A command line that runs in this process until it gets a signal, and requests to the port that it has opened. */

import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { runCli } from "../../../src/cli/cli.ts";
import type { Host, InterruptSignal } from "../../../src/cli/host.ts";
import { fakeHost } from "./fake-host.ts";
import type { Ran, RunOptions } from "./run.ts";

/** Resolves once the command waits for a signal, or has ended. The end of the test stops it. */
export async function start(args: readonly string[], options: RunOptions = {}, overrides: Partial<Host> = {}) {
  const host = fakeHost(options);
  let onWaiting = () => {};
  const waiting = new Promise<void>((resolve) => {
    onWaiting = resolve;
  });
  const onInterrupt: Host["onInterrupt"] = (listener) => {
    onWaiting();
    return host.onInterrupt(listener);
  };
  const ended = runCli(args, { ...host, ...overrides, onInterrupt }, options.openEngine).then(
    (code): Ran => ({ code, out: host.stdout(), err: host.stderr() }),
  );
  const stop = (signal: InterruptSignal = "SIGTERM"): Promise<Ran> => {
    host.interrupt(signal);
    return ended;
  };
  onTestFinished(async () => void (await stop()));
  await Promise.race([waiting, ended]);
  return { host, ended, stop };
}

/** Sends a GET, or a POST if there is a body. Its connection ends with it, so that no shutdown has to wait. */
export async function request(url: string, headers: Record<string, string> = {}, body?: object) {
  const sent = httpRequest(url, { method: body === undefined ? "GET" : "POST", headers, agent: false });
  const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
  return { status: response.statusCode, type: response.headers["content-type"], text: await text(response) };
}
