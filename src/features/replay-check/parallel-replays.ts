/** Lets a replay check go on to its next jobs while others wait, for up to five seconds each, for a slow branch. */

import type { RunSlot } from "../steps/hosting.ts";
import { WaitingReplays } from "../worker/attempt/waiting-replays.ts";

/** The replays of one check. */
export class ParallelReplays {
  readonly #waiting = new WaitingReplays<RunSlot>();
  readonly #unfinished = new Set<Promise<void>>();

  /** Starts a replay, and resolves when it has ended or has begun to wait. */
  start(replay: (slot: RunSlot) => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const slot: RunSlot = {
        leave: (journalBytes) => {
          const hasRoom = this.#waiting.add(slot, journalBytes);
          if (hasRoom) resolve();
          return hasRoom;
        },
        // A check starts no step, so it needs no slot for the rest.
        retake: async () => {},
      };
      const ending = replay(slot).finally(() => this.#waiting.delete(slot));
      this.#unfinished.add(ending);
      // One that fails stays in the set, so that `finish` throws its error if it had begun to wait.
      ending.then(() => this.#unfinished.delete(ending)).then(() => resolve(), reject);
    });
  }

  /** Resolves when the waiting replays have ended too. */
  async finish(): Promise<void> {
    await Promise.all(this.#unfinished);
  }
}
