/** The command faults that the storms inject. */

import { EchoMQError } from "../../../src/protocol/errors.ts";

/** Fails one command in twenty, before or after the store has run it. `chance` is a random number from 0 to 1. */
export function randomFault(chance: number) {
  if (chance < 0.02) return { error: new EchoMQError("disconnected", "cut"), when: "before" } as const;
  if (chance < 0.04) return { error: new EchoMQError("timeout", "late"), when: "after" } as const;
  if (chance < 0.05) return { error: new EchoMQError("server_busy", "BUSY"), when: "before" } as const;
  return undefined;
}
