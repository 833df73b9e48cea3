import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../../src/storage/embedded/embedded-engine.ts";

describe("ZADD with INCR", () => {
  it("leaves a member that NX protects unchanged, and rejects a sum that is NaN", async () => {
    const engine = new EmbeddedEngine({ ports: createTestPorts() });
    const ask = async (...parts: string[]) => await engine.command(parts);
    await ask("ZADD", "z", "inf", "a");
    expect(await ask("ZADD", "z", "NX", "INCR", "-inf", "a")).toBeNull();
    await expect(ask("ZADD", "z", "INCR", "-inf", "a")).rejects.toThrow("ERR resulting score is not a number (NaN)");
    expect(await ask("ZSCORE", "z", "a")).toBe("inf");
  });
});
