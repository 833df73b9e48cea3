/** The port through which a test world follows an outbox relay. No production engine has it. */

import type { Clock } from "./ports.ts";

/** What a relay tells a test world. */
export interface RelayWatch {
  /** Times the wait of a relay that has nothing to do. The world ends it whenever the table may have new rows. */
  readonly idle: Pick<Clock, "after">;
  /** Times the wait of a relay that still has rows to send, after an error or behind a full backlog. */
  readonly unfinished: Pick<Clock, "after">;
  /** Times the wait for a SQLite transaction of the application, which ends in real time. */
  readonly locked: Pick<Clock, "after">;
  /** Gets each read of the table with the sending that follows, which takes real time. */
  onRound(round: Promise<unknown>): void;
}

/** The ports of a test world. */
export interface RelayPorts {
  readonly relayWatch?: RelayWatch;
}
