/** Repeats a task in the background. The pause starts when a run ends, so runs never pile up. */

import type { Timer } from "../../core/engine/ports.ts";
import type { Session } from "./session.ts";

export class Heartbeat {
  /** Resolves after the first run. */
  readonly ready: Promise<void>;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(session: Session, pauseMs: number, task: () => Promise<unknown>) {
    const beat = async (): Promise<void> => {
      await task().catch(session.report);
      if (!this.#isStopped)
        this.#timer = session.engine.ports.clock.after(pauseMs, () => void beat(), { background: true });
    };
    this.ready = beat();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
