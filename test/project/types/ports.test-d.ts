/**
 * Types of the ports and of the test kit: what a test builds fits where an engine wants it.
 */

import { describe, expectTypeOf, it } from "vitest";
import type { Clock, Logger, Ports, Timer } from "../../../src/core/engine/ports.ts";
import { Signal } from "../../../src/integrations/testing/signal.ts";
import { createTestPorts, type TestPorts } from "../../../src/integrations/testing/test-ports.ts";
import type { VirtualClock } from "../../../src/integrations/testing/virtual-clock.ts";

describe("test ports", () => {
  it("satisfy the Ports type", () => {
    expectTypeOf(createTestPorts).returns.toExtend<Ports>();
    expectTypeOf<TestPorts["clock"]>().toEqualTypeOf<VirtualClock>();
    expectTypeOf<VirtualClock>().toExtend<Clock>();
  });

  it("accept a console as a logger", () => {
    expectTypeOf(console).toExtend<Logger>();
  });

  it("return cancellable timers", () => {
    expectTypeOf<VirtualClock["after"]>().returns.toEqualTypeOf<Timer>();
  });
});

describe("a signal", () => {
  it("resolves to the emitted type", () => {
    expectTypeOf(new Signal<number>().next()).toEqualTypeOf<Promise<number>>();
    expectTypeOf(new Signal<number>().emit).parameter(0).toEqualTypeOf<number>();
  });
});
