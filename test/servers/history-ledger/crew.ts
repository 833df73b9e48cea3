/** The workers and archivers of a run, which a test can kill and replace. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { onTestFinished, type TestContext } from "vitest";
import { startProgram } from "../python/python-fixture.ts";
import type { Database } from "./databases.ts";
import { type Clients, PYTHON_WORKER, type QueueName } from "./shop.ts";

const CHILD = fileURLToPath(new URL("shop-child.ts", import.meta.url));

/** A process that is started again after each kill. */
export class Member {
  readonly #start: () => ChildProcess;
  #child: ChildProcess;

  constructor(start: () => ChildProcess) {
    this.#start = start;
    this.#child = start();
    onTestFinished(() => this.stop());
  }

  /** Resolves at its next line. A worker prints one as it starts a job. */
  async nextLine(): Promise<void> {
    const printed = new AbortController();
    const exited = once(this.#child, "exit", printed).then(([code]) => Promise.reject(new Error(`Exit code ${code}`)));
    await Promise.race([once(this.#child.stdout!, "data"), exited]);
    printed.abort();
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  async stop(): Promise<void> {
    if (this.#child.kill("SIGKILL")) await once(this.#child, "exit");
  }

  /** Resolves at the first line of the next process. */
  async replace(): Promise<void> {
    await this.stop();
    this.#child = this.#start();
    await this.nextLine();
  }
}

export function startNode(
  role: "worker" | "archiver",
  queue: QueueName,
  { connection, database }: Pick<Clients, "connection"> & { readonly database: Database },
): Member {
  const args = [CHILD, role, queue, JSON.stringify({ connection, history: database.url })];
  return new Member(() => {
    const child = spawn(process.execPath, args, { env: { ...process.env, ...database.env } });
    child.stdout.resume();
    child.stderr.pipe(process.stderr);
    return child;
  });
}

export function startPython(python: string, url: string, context: TestContext): Member {
  return new Member(() => startProgram(python, url, PYTHON_WORKER, context).child);
}
