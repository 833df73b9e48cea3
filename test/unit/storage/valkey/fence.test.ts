import { describe, expect, it } from "vitest";
import type { Reply } from "../../../../src/core/engine/engine.ts";
import { errorFromReply } from "../../../../src/core/engine/rejection.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { isFinalRejection, passFence, type RunCommand } from "../../../../src/storage/valkey/fence.ts";

const OWN = { wireVersion: "echomq:4.0.0", isReadonly: false };

/** Replies to each command from a list. Error texts begin with `-`. */
function setup(replies: readonly Reply[]) {
  const asked: string[] = [];
  const left = [...replies];
  const ask: RunCommand = (parts) => {
    asked.push(parts.join(" "));
    const reply = left.shift();
    if (reply === undefined) throw new Error(`asked too much: ${asked.join(", ")}`);
    if (typeof reply === "string" && reply.startsWith("-")) return Promise.reject(errorFromReply(reply.slice(1)));
    return Promise.resolve(reply);
  };
  return { ask, asked };
}

describe("the protocol version check", () => {
  it("passes on an equal version after one command", async () => {
    const { ask, asked } = setup(["echomq:4.0.0"]);
    await passFence(ask, OWN);
    expect(asked).toEqual(["GET {emq}:version"]);
  });

  it.for([
    [["sentinel", ["main"]], "invalid_connection"],
    [["master", 0, []], "refused"],
    ["-NOPERM no permissions", "refused"],
  ] as const)("asks a server that does not know GET for its role: %j gives %s", async ([role, code]) => {
    await expect(passFence(setup(["-ERR unknown command 'GET'", role]).ask, OWN)).rejects.toMatchObject({ code });
  });

  it("sets a missing version and reads it back", async () => {
    const { ask, asked } = setup([null, "OK", "echomq:4.0.0"]);
    await passFence(ask, OWN);
    expect(asked).toEqual(["GET {emq}:version", "SET {emq}:version echomq:4.0.0 NX", "GET {emq}:version"]);
  });

  it("fails if it loses the race for a missing version to another protocol", async () => {
    const { ask } = setup([null, null, "echomq:3.0.0"]);
    await expect(passFence(ask, OWN)).rejects.toMatchObject({ code: "fence", details: { found: "echomq:3.0.0" } });
  });

  it("passes if it loses the race to the same protocol", async () => {
    const { ask, asked } = setup([null, null, "echomq:4.0.0"]);
    await passFence(ask, OWN);
    expect(asked).toEqual(["GET {emq}:version", "SET {emq}:version echomq:4.0.0 NX", "GET {emq}:version"]);
  });

  it("retries a bounded number of times if the key vanishes meanwhile", async () => {
    await passFence(setup([null, "OK", null, "OK", "echomq:4.0.0"]).ask, OWN);
    const vanishing = setup(Array.from({ length: 20 }, (_, at) => (at % 2 === 0 ? null : "OK")));
    await expect(passFence(vanishing.ask, OWN)).rejects.toMatchObject({ code: "server_busy" });
  });

  it("lets a reader pass on a missing version without setting it", async () => {
    const { ask, asked } = setup([null]);
    await passFence(ask, { ...OWN, isReadonly: true });
    expect(asked).toHaveLength(1);
  });

  it.each([
    ["WRONGTYPE Operation against a key", "fence"],
    ["NOAUTH Authentication required.", "auth"],
    ["WRONGPASS invalid username-password pair", "auth"],
    ["NOPERM this user has no permissions", "permission"],
  ])("fails permanently on %s", async (rejection, code) => {
    const error: unknown = await passFence(setup([`-${rejection}`]).ask, OWN).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code });
    expect(isFinalRejection(error)).toBe(true);
  });

  it.each(["LOADING", "BUSY", "READONLY", "CLUSTERDOWN", "MASTERDOWN", "OOM", "NOREPLICAS", "TRYAGAIN", "ERR what"])(
    "is retried after %s",
    async (rejection) => {
      const claimed: unknown = await passFence(setup([null, `-${rejection}`]).ask, OWN).catch(
        (thrown: unknown) => thrown,
      );
      expect(claimed).toBeInstanceOf(EchoMQError);
      expect(isFinalRejection(claimed)).toBe(false);
    },
  );

  it("is retried if there is no reply", () => {
    expect(isFinalRejection(new EchoMQError("timeout", "x"))).toBe(false);
    expect(isFinalRejection(new EchoMQError("disconnected", "x"))).toBe(false);
    expect(isFinalRejection(new Error("x"))).toBe(false);
  });
});
