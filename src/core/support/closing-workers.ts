/** The workers of this process that are closing, and so have a reason to keep it alive. */

import { processWide } from "../../protocol/package-copies.ts";

/** What their `close` has returned. Each worker removes its own entry when it has closed. */
export const closingWorkers = (): Set<Promise<void>> => processWide("closingWorkers", () => new Set());
