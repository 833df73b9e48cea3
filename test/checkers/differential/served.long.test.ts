/**
 * Compares `echomq serve` with a real server over sockets, using random multi-client sessions and random plain commands
 * in transactions and pipelines.
 *
 * `served-stress.long.test.ts` is a longer run.
 */

import { describe, expect, it } from "vitest";
import { FrameClient, framesIn } from "../../support/server/frame-client.ts";
import { useServer } from "../../support/server/use-server.ts";
import { CONNECTION_FINDINGS, SERVED_FINDINGS, SESSION_FINDINGS } from "./past-findings.ts";
import { compareGivenSequence, compareRandomSequences } from "./served-calls.ts";
import { compareGivenConnection, compareRandomConnections } from "./served-connections.ts";
import { compareGivenSession, compareRandomSessions } from "./served-sessions.ts";
import { useServed } from "./use-served.ts";

const SESSIONS = 40;
const SEQUENCES = 100;
const CONNECTIONS = 100;

describe("echomq serve", () => {
  const server = useServer({ config: { databases: "1" } });
  const served = useServed();

  for (const resp of [2, 3] as const) {
    it(`matches Valkey byte for byte in multi-client sessions on RESP${resp}`, () =>
      compareRandomSessions([server().socketPath, served().socketPath], resp, SESSIONS));

    it(`matches Valkey byte for byte in transactions and pipelines on RESP${resp}`, () =>
      compareRandomSequences({ path: server().socketPath, served: served(), resp }, SEQUENCES));

    it(`matches Valkey's client information byte for byte on RESP${resp}`, () =>
      compareRandomConnections([server().socketPath, served().socketPath], resp, CONNECTIONS));

    it.each(Object.entries(CONNECTION_FINDINGS))(`matches Valkey's client information on RESP${resp}: %s`, (_, calls) =>
      compareGivenConnection([server().socketPath, served().socketPath], resp, calls),
    );

    it.each(Object.entries(SESSION_FINDINGS))(`sends the same bytes as Valkey on RESP${resp}: %s`, (_, steps) =>
      compareGivenSession([server().socketPath, served().socketPath], resp, steps),
    );

    it.each(Object.entries(SERVED_FINDINGS))(`replies like Valkey on RESP${resp}: %s`, (_, calls) =>
      compareGivenSequence({ path: server().socketPath, served: served(), resp }, calls),
    );

    it(`reports a command's keys like Valkey on RESP${resp}`, async () => {
      const real = await FrameClient.connect(server().socketPath, resp);
      const own = await FrameClient.connect(served().socketPath, resp);
      const [list = ""] = await own.all([["COMMAND"]]);
      let compared = 0;
      for (const listed of framesIn(list).flatMap(withSubcommands)) {
        const [name, places] = keyPlaces(listed);
        const [theirs = ""] = await real.all([["COMMAND", "INFO", name]]);
        const known = framesIn(theirs)[0] ?? "";
        // The real server has no EMQ commands, and has some of these commands only from version 9.
        if (/^(?:_|\*-1|\$-1)\r/.test(known)) continue;
        expect([name, ...places]).toEqual([name, ...keyPlaces(known)[1]]);
        compared += places.length;
      }
      expect(compared).toBeGreaterThan(100);
      for (const client of [real, own]) client.close();
    });

    it(`replies to a blocking timeout like Valkey on RESP${resp}`, async () => {
      const real = await FrameClient.connect(server().socketPath, resp);
      const own = await FrameClient.connect(served().socketPath, resp);
      const control = await FrameClient.connect(served().socketPath, 2);
      for (const client of [real, own]) await client.all([["XGROUP", "CREATE", "stream", "g", "$", "MKSTREAM"]]);
      for (const call of [
        ["BLPOP", "none", "0.001"],
        ["BRPOP", "none", "other", "0.001"],
        ["BLMOVE", "none", "other", "LEFT", "LEFT", "0.001"],
        ["XREAD", "BLOCK", "1", "STREAMS", "none", "$"],
        ["XREADGROUP", "GROUP", "g", "c", "BLOCK", "1", "STREAMS", "stream", ">"],
      ]) {
        const ours = own.all([call]);
        const reported = async () => (await control.all([["INFO", "clients"]]))[0];
        await expect.poll(reported, { timeout: 60_000, interval: 1 }).toContain("blocked_clients:1\r");
        await served().ports.clock.advance(1);
        expect([call, ...(await ours)]).toEqual([call, ...(await real.all([call]))]);
      }
      for (const client of [real, own, control]) client.close();
    });
  }
});

/** A command of `COMMAND`, and what it contains. */
function withSubcommands(entry: string): string[] {
  return [entry, ...framesIn(framesIn(entry)[9] ?? "")];
}

/** The name of a command and, for each of its keys, where to search and how to go on; not what is done with them. */
function keyPlaces(entry: string): readonly [name: string, places: string[]] {
  const [name = "", , , , , , , , specifications = ""] = framesIn(entry);
  const places = framesIn(specifications).map((each) => each.slice(each.indexOf("$12\r\nbegin_search")));
  return [name.split("\r\n")[1] ?? "", places];
}
