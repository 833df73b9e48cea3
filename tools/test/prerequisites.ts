/**
 * What a quick test may need beyond Node.js, recognised by the error that its absence causes.
 *
 * `npm test` skips a test that ends with such an error, so tests need no condition of their own. CI sets
 * `ECHOMQ_PREREQUISITES=require`, which leaves them failures.
 */

import { installAdvice } from "../server/find-server.ts";

const PREREQUISITES = [
  { name: "Valkey", error: /^(?:Error: )?No valkey-server \S+ or later was found/m, advice: installAdvice("valkey") },
  {
    name: "the git history",
    error: /^Cannot read commit /,
    advice: "Use git clone, or git fetch --unshallow in a shallow clone.",
  },
  {
    name: "the npm registry",
    error: /^npm error code (?:ENOTFOUND|EAI_AGAIN|ENETUNREACH|ECONNREFUSED|ETIMEDOUT|ENOTCACHED)$/m,
    advice: "Run them once with a network connection.",
  },
  ...["git", "bash", "mkfifo"].map((name) => ({
    name,
    error: new RegExp(`^spawn(?:Sync)? ${name} ENOENT$`),
    advice: `Install ${name}.`,
  })),
];

/** Returns the name of what an error's message shows to be missing, or `undefined` if the error is a failure. */
export function missingPrerequisite(message: string): string | undefined {
  if (process.env.ECHOMQ_PREREQUISITES === "require") return undefined;
  return PREREQUISITES.find(({ error }) => error.test(message))?.name;
}

/** Takes the missing prerequisite of each skipped test, and returns a count and advice for each kind. */
export function describeMissing(names: readonly string[]): string[] {
  return PREREQUISITES.flatMap(({ name, advice }) => {
    const count = names.filter((missing) => missing === name).length;
    const tests = count === 1 ? "1 test that needs" : `${count} tests that need`;
    return count === 0 ? [] : [`Skipped ${tests} ${name}. ${advice}`];
  });
}
