import { describe, expect, it } from "vitest";
import type { Call } from "../../../../../src/storage/valkey/call/call.ts";
import type { LibraryClient } from "../../../../../src/storage/valkey/client-types.ts";
import { SessionWriter } from "../../../../../src/storage/valkey/session/session-writer.ts";

/** A client whose socket tells when it is corked and released; a call is as large as its `bytes`. */
function setup() {
  const steps: string[] = [];
  const atEnd: (() => void)[] = [];
  const stream = {
    writable: true,
    writableEnded: false,
    writableLength: 0,
    cork: () => steps.push("cork"),
    uncork: () => {
      steps.push("uncork");
      stream.writableLength = 0;
    },
    on: () => stream,
  };
  const client = {
    status: "ready",
    stream,
    on() {},
    sendCommand(call: { bytes: number; isWritten: boolean }) {
      steps.push(`write ${call.bytes}`);
      stream.writableLength += call.bytes;
      call.isWritten = true;
    },
  };
  const writer = new SessionWriter(client as unknown as LibraryClient, (action) => atEnd.push(action));
  const write = (bytes: number, command = "TURN", isAlone = false) =>
    writer.write({
      bytes,
      isAlone,
      operation: { command },
      isWritten: false,
      isSettled: false,
      abandon() {},
    } as unknown as Call);
  const endStep = () => {
    for (const action of atEnd.splice(0)) action();
  };
  return { steps, stream, write, endStep };
}

describe("the writer of a session", () => {
  it("sends the small calls of one tick together at its end", () => {
    const { steps, write, endStep } = setup();
    write(100);
    write(100);
    expect(steps).toEqual(["cork", "write 100", "write 100"]);
    endStep();
    expect(steps.at(-1)).toBe("uncork");
  });

  it("writes a call that is alone without corking, but behind calls that are corked", () => {
    const { steps, write, endStep } = setup();
    write(100, "TURN", true);
    write(200);
    write(50, "TURN", true);
    endStep();
    expect(steps).toEqual(["write 100", "cork", "write 200", "write 50", "uncork"]);
  });

  it("sends a large command at once, so that the server works while the client builds the next", () => {
    const { steps, write, endStep } = setup();
    write(5000);
    write(5000);
    endStep();
    expect(steps).toEqual(["cork", "write 5000", "uncork", "cork", "write 5000", "uncork"]);
  });

  it("sends small calls as soon as together they are worth a system call", () => {
    const { steps, write } = setup();
    for (let calls = 0; calls < 6; calls++) write(100);
    expect(steps.at(-1)).toBe("uncork");
  });

  it("gathers the step writes of many jobs, up to a bound", () => {
    const { steps, write } = setup();
    for (let calls = 0; calls < 30; calls++) write(400, "SSAVE");
    expect(steps.filter((step) => step === "uncork")).toHaveLength(1);
  });

  it("writes nothing to a socket that has ended", () => {
    const { steps, stream, write } = setup();
    stream.writableEnded = true;
    expect(write(100)).toBe(false);
    expect(steps).toEqual([]);
  });
});
