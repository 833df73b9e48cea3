/**
 * How a process with a worker ends at a signal. What becomes of its jobs is tested in test/servers/integration/worker/.
 *
 * @module-tag slow
 */

import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { root } from "../../../project/tidy/repository.ts";

/** Runs a program that gets the signal from its own handler, and would otherwise go on for an hour. */
function endOf(signal: NodeJS.Signals, setUp: string): NodeJS.Signals | number | null {
  const source = `import { Queue, Worker } from "echomq";
    const kill = process.kill.bind(process);
    const worker = new Worker("mail", () => void kill(process.pid, "${signal}"), { connection: "memory:" });
    setTimeout(() => {}, 3_600_000);
    ${setUp}
    await new Queue("mail", { connection: "memory:" }).add("welcome", {});`;
  const options = { cwd: root, timeout: 30_000, killSignal: "SIGKILL" } as const;
  const ended = spawnSync(process.execPath, ["--input-type=module", "-e", source], options);
  return ended.signal ?? ended.status;
}

it("is ended by the signal itself, as it would be without a worker", () => {
  expect(endOf("SIGTERM", "")).toBe("SIGTERM");
});

it.each([
  ["SIGTERM", 143],
  ["SIGINT", 130],
] as const)("exits if raising %s has no effect, as in process 1 of a container", (signal, code) => {
  expect(endOf(signal, "process.kill = () => true;")).toBe(code);
});

it("is left to the program's own listener, even one that is called only once", () => {
  const listener = "() => setImmediate(() => process.exit(worker.isRunning() ? 7 : 1))";
  expect(endOf("SIGTERM", `process.once("SIGTERM", ${listener});`)).toBe(7);
});
