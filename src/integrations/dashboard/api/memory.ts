/** Which jobs take the server's memory. */

import { estimateSizes } from "../../../features/memory/queue-sizes.ts";
import { isMemoryLow } from "../../../features/memory/server-memory.ts";
import { endpoint, OPTIONAL_TEXT } from "./endpoint.ts";
import { samplesOf } from "./overview.ts";

/** Estimates the sizes of one queue, or of all queues on servers that are nearly full. */
export const sizes = endpoint({ queue: OPTIONAL_TEXT }, async (services, { queue }) => {
  const samples = (await samplesOf(services, queue)).filter(({ memory }) => queue !== undefined || isMemoryLow(memory));
  return await estimateSizes(
    services.engine,
    samples.map(({ name }) => name),
  );
});
