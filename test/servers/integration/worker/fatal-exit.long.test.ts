/** A process whose password is rejected ends by itself, with a non-zero exit code. It runs the built package. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { startServer, type TestServer } from "../../../support/server/start-server.ts";

const entry = new URL("../../../../dist/esm/index.js", import.meta.url).href;

let server: TestServer;
beforeAll(async () => {
  server = await startServer({ tcp: true });
});
afterAll(() => server.stop());

it.each([
  ['Worker("q", () => {}, options)', 1],
  ['StreamConsumer("q", "s", () => {}, { ...options, group: "g", from: "end" })', 1],
  ['QueueEvents("q", options)', 1],
  ['Scheduler(["q"], options)', 1],
  ['FlowRelay(["q"], options)', 1],
  ['StreamConsumer("q", "s", () => {}, { ...options, group: "g", from: "end" }).on("error", () => {})', 0],
  ['QueueEvents("q", options).waitUntilReady().catch(() => {})', 0],
  ['Scheduler(["q"], options).waitUntilReady().catch(() => {})', 0],
])(
  "new %s exits with %i",
  async (call, code) => {
    const options = { connection: { url: server.url, username: "nobody", password: "wrong" } };
    const source = `import * as echomq from "${entry}"; const options = ${JSON.stringify(options)}; new echomq.${call};`;
    const child = spawn(process.execPath, ["--input-type=module", "-e", source], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const [exit, log] = await Promise.all([once(child, "exit"), text(child.stderr)]);
    expect(exit).toEqual([code, null]);
    // An uncaught exception would also exit with 1.
    expect(log).toMatch(code === 0 ? /^(?:echomq .*\n)*$/ : /^(?:echomq .*\n)+$/);
  },
  60_000,
);
