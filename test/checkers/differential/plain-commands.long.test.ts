/**
 * Plain commands of the embedded engine against a real server, at length; see `plain-commands.test.ts`.
 */

import { describe, it } from "vitest";
import { rounds } from "../../support/random/rounds.ts";
import { useServer } from "../../support/server/use-server.ts";
import { compareRandomCalls } from "./plain-commands.ts";

const RUNS = rounds(5000);
const TIMEOUT_MS = 600_000;

describe("plain commands", () => {
  const server = useServer({ config: { databases: "1" } });

  for (const resp of [2, 3] as const) {
    it(
      `get the same reply bytes as from Valkey in long runs on RESP${resp}`,
      () => compareRandomCalls(server().socketPath, resp, RUNS),
      TIMEOUT_MS,
    );
  }
});
