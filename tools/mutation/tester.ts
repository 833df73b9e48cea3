/**
 * Runs a `ResidentVitest` in a child process. Several can then work at once, a time limit can end one in any state, and
 * a mutant that crashes its process does not end the whole run.
 */

import { type ChildProcess, fork } from "node:child_process";
import { join, relative } from "node:path";
import type { Outcome, Request } from "./batches.ts";

export type Call = { readonly method: "files" | "endWorker" } | { readonly method: "run"; readonly request: Request };

/** Takes one call at a time. */
export class Tester {
  readonly #folder: string;
  #child: ChildProcess | undefined;
  #reply: (result: unknown) => void = () => {};

  /** Paths are relative to `folder`, which has the configuration `vitest.mutation.ts`. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the paths of the test files. */
  async files(): Promise<string[]> {
    const files = await this.#call({ method: "files" });
    if (files === undefined) throw new Error("Vitest did not start");
    return (files as string[]).map((path) => relative(this.#folder, path));
  }

  /** A crash counts as a hang. */
  async run(request: Request): Promise<Outcome> {
    const outcome = await this.#call({
      method: "run",
      request: { ...request, file: join(this.#folder, request.file) },
    });
    return (outcome as Outcome | undefined) ?? { hangs: true, tests: [] };
  }

  /** The next run then loads all modules again. */
  async endWorker(): Promise<void> {
    await this.#call({ method: "endWorker" });
  }

  /** A call in progress never returns, so that it cannot be taken for a test that failed. */
  kill(): void {
    this.#reply = () => {};
    this.#child?.kill("SIGKILL");
  }

  #call(call: Call): Promise<unknown> {
    const reply = Promise.withResolvers();
    this.#reply = reply.resolve;
    this.#child ??= fork(join(import.meta.dirname, "tester-process.ts"), {
      cwd: this.#folder,
      serialization: "advanced",
    })
      .on("message", (result) => this.#reply(result))
      .on("exit", () => {
        this.#child = undefined;
        this.#reply(undefined);
      });
    // If the child has just died, its exit answers the call.
    this.#child.send(call, () => {});
    return reply.promise;
  }
}
