/**
 * A longer run of `served.long.test.ts`, which compares `echomq serve` with a real server.
 */

import { describe, it } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { useServer } from "../../support/server/use-server.ts";
import { compareRandomSequences } from "./served-calls.ts";
import { compareRandomConnections } from "./served-connections.ts";
import { compareRandomSessions } from "./served-sessions.ts";
import { useServed } from "./use-served.ts";

const SESSIONS = rounds(800);
const SEQUENCES = rounds(2000);
const CONNECTIONS = rounds(2000);
const TIMEOUT_MS = 600_000;

describe("echomq serve", () => {
  const server = useServer({ config: { databases: "1" } });
  const served = useServed();

  for (const resp of [2, 3] as const) {
    it(
      `matches Valkey byte for byte in long multi-client sessions on RESP${resp}`,
      () => compareRandomSessions([server().socketPath, served().socketPath], resp, SESSIONS),
      TIMEOUT_MS,
    );

    it(
      `matches Valkey byte for byte in long transactions and pipelines on RESP${resp}`,
      () => compareRandomSequences({ path: server().socketPath, served: served(), resp }, SEQUENCES),
      TIMEOUT_MS,
    );

    it(
      `matches Valkey's client information byte for byte in long runs on RESP${resp}`,
      () => compareRandomConnections([server().socketPath, served().socketPath], resp, CONNECTIONS),
      TIMEOUT_MS,
    );
  }
});
