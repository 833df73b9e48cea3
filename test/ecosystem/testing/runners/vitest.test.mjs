/** Runs the suite in Vitest. */

import { createRequire } from "node:module";
import { test, vi } from "vitest";

createRequire(import.meta.url)("./suite.cjs")(test, vi.fn, () => {
  vi.useFakeTimers();
  return () => vi.useRealTimers();
});
