/** The guard is tried on a stand-in for `listen`, so that a broken guard opens no port either. */

import { createRequire } from "node:module";
import { Server } from "node:net";
import { expect, it, vi } from "vitest";
import { run } from "../../unit/cli/run.ts";

const wasInstalled = Server.prototype.listen.name === "listenElsewhere";
type Listen = (place: unknown) => void;
const { guarded } = createRequire(import.meta.url)("./default-ports.cjs") as {
  guarded(this: void, listen: Listen): Listen;
};

it("is installed before a test file runs", () => {
  expect(wasInstalled).toBe(true);
});

it.each(["serve", "dashboard", "http", "metrics"])("refuses the default port of echomq %s", async (command) => {
  const port = Number(/--port <n>[^(]*\(default:\s+(\d+)\)/.exec((await run([command, "--help"])).out)?.[1]);
  const listen = vi.fn();
  for (const place of [port, String(port), { port }]) expect(() => guarded(listen)(place)).toThrow("Use port 0");
  guarded(listen)({ port: 0 });
  expect(listen.mock.calls).toEqual([[{ port: 0 }]]);
});
