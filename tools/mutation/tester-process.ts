/** The child process of a `Tester`. */

import { ResidentVitest } from "./resident-vitest.mjs";
import type { Call } from "./tester.ts";

process.on("disconnect", () => process.exit());

const vitest = new ResidentVitest();
const files: unknown = await vitest.open();

async function answer(call: Call): Promise<void> {
  if (call.method === "endWorker") await vitest.endWorker();
  process.send?.(call.method === "run" ? ((await vitest.run(call.request)) as object) : files);
}

process.on("message", (call: Call) => void answer(call));
