/** The definition that the main process and the sandbox share. */

import { defineQueue } from "echomq";

export const primes = defineQueue("primes", { jobs: { count: {} } });
