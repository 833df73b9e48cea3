/** What the forms that write a job's data know of its queue's definition. */

import { definedQueue } from "../options.ts";
import { queueEndpoint } from "./endpoint.ts";

/** Without a definition, nothing checks what an operator enters. */
export const definition = queueEndpoint({}, async (queue, _, { options }) => ({
  isDefined: definedQueue(options, queue.name) !== undefined,
}));
