import { describe, expect, it } from "vitest";
import type { Engine, EngineState, EntryHandle, WakeHandle } from "../../../../src/core/engine/engine.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { WIRE_VERSION } from "../../../../src/protocol/wire-version.ts";
import { DeferredEngine } from "../../../../src/runtime/connection/deferred-engine.ts";
import { errorOf } from "../../../support/errors.ts";
import { ScriptedEngine } from "../../features/queue/scripted-engine.ts";

/** An engine that also supports listeners, and records the calls on its wake handles. */
class ListeningEngine extends ScriptedEngine {
  readonly events: string[] = [];
  readonly stateListeners = new Set<(state: EngineState) => void>();

  override listenForWake(): WakeHandle {
    const reported = this.events;
    reported.push("listen");
    return {
      arm: () => void reported.push("arm"),
      disarm: () => void reported.push("disarm"),
      close: () => {
        reported.push("close");
        return Promise.resolve();
      },
    };
  }

  override listenForEntries(): EntryHandle {
    const reported = this.events;
    reported.push("listen");
    return {
      arm: (after) => void reported.push(`arm ${after}`),
      disarm: () => void reported.push("disarm"),
      close: () => {
        reported.push("close");
        return Promise.resolve();
      },
    };
  }

  override onState(listener?: (state: EngineState) => void): () => void {
    if (listener === undefined) return () => undefined;
    this.stateListeners.add(listener);
    return () => void this.stateListeners.delete(listener);
  }
}

function setup() {
  const ports = createTestPorts();
  const inner = new ListeningEngine(ports, "valkey");
  let arrive: (engine: Engine) => void = () => undefined;
  let fail: (error: Error) => void = () => undefined;
  const engine = new DeferredEngine({ kind: "valkey", ports, wireVersion: WIRE_VERSION }, () => {
    return new Promise((resolve, reject) => {
      arrive = resolve;
      fail = reject;
    });
  });
  return { engine, inner, ports, arrive: () => arrive(inner), fail: (error: Error) => fail(error) };
}

const LISTENER = { onToken: () => undefined, onLost: () => undefined };

describe("DeferredEngine", () => {
  it("buffers calls in order until the engine is loaded", async () => {
    const { engine, inner, arrive } = setup();
    const replies = [engine.act("QPAUSE", ["k"], []), engine.command(["GET", "a"]), engine.act("QPAUSE", ["l"], [])];
    const ready = engine.ready();
    expect(engine.state).toBe("connecting");
    arrive();
    expect(await Promise.all(replies)).toEqual([1, 1, 1]);
    await ready;
    expect(inner.asks.map((send) => send.keys[0] ?? send.args[0])).toEqual(["k", "GET", "l"]);
    expect(engine.state).toBe("ready");
  });

  it("forwards calls directly afterwards", async () => {
    const { engine, inner, arrive } = setup();
    arrive();
    await engine.ready();
    void engine.act("QPAUSE", ["k"], []);
    void engine.command(["GET", "a"]);
    expect(inner.asks).toHaveLength(2);
  });

  it("rejects every call with the reason if the engine cannot be loaded", async () => {
    const { engine, fail } = setup();
    const states: EngineState[] = [];
    engine.onState((state) => states.push(state));
    const early = errorOf(() => engine.act("QPAUSE", ["k"], []));
    fail(new EchoMQError("invalid_option", "bad"));
    expect((await early).code).toBe("invalid_option");
    expect((await errorOf(() => engine.ready())).code).toBe("invalid_option");
    expect(engine.state).toBe("down");
    expect(engine.whyDown).toBeInstanceOf(Error);
    expect(states).toEqual(["down"]);
    await engine.close();
    expect(engine.state).toBe("closed");
  });

  it("replays whether a wake-up waiter was armed, disarmed or closed", async () => {
    const { engine, inner, arrive } = setup();
    const [armed, idle, closed] = [1, 2, 3].map(() => engine.listenForWake("wake", LISTENER));
    armed?.arm();
    idle?.arm();
    idle?.disarm();
    closed?.arm();
    await closed?.close();
    arrive();
    await engine.ready();
    expect(inner.events).toEqual(["listen", "arm", "listen"]);
    idle?.arm();
    armed?.disarm();
    await armed?.close();
    expect(inner.events.slice(3)).toEqual(["arm", "disarm", "close"]);
  });

  it("replays the ID above which a stream waiter was armed", async () => {
    const { engine, inner, arrive } = setup();
    const listener = { onEntry: () => undefined, onLost: () => undefined };
    const [armed, idle, closed] = [1, 2, 3].map(() => engine.listenForEntries("stream", listener));
    armed?.arm("1-1");
    armed?.arm("1-2");
    idle?.arm("1-1");
    idle?.disarm();
    closed?.arm("1-1");
    await closed?.close();
    arrive();
    await engine.ready();
    expect(inner.events).toEqual(["listen", "arm 1-2", "listen"]);
    idle?.arm("1-3");
    await armed?.close();
    expect(inner.events.slice(3)).toEqual(["arm 1-3", "close"]);
  });

  it("forwards states to listeners that are still subscribed", async () => {
    const { engine, inner, arrive } = setup();
    const stay = () => undefined;
    const stopLater = engine.onState(stay);
    engine.onState(() => undefined)();
    arrive();
    await engine.ready();
    expect([...inner.stateListeners]).toEqual([stay]);
    stopLater();
    expect(inner.stateListeners.size).toBe(0);
  });

  it("closes an engine that is still loading, and sends it nothing more", async () => {
    const { engine, inner, arrive } = setup();
    const states: EngineState[] = [];
    engine.onState((state) => states.push(state));
    const closing = engine.close();
    expect([engine.state, states]).toEqual(["closed", ["closed"]]);
    expect((await errorOf(() => engine.act("QPAUSE", ["k"], []))).code).toBe("closed");
    arrive();
    await closing;
    expect(inner.state).toBe("closed");
    expect(inner.asks).toEqual([]);
  });
});
