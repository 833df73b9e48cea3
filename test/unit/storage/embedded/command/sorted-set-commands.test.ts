import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../../src/storage/embedded/embedded-engine.ts";

describe("ZADD with INCR", () => {
  it("leaves a member that NX protects unchanged, and rejects a sum that is NaN", async () => {
    const engine = new EmbeddedEngine({ ports: createTestPorts() });
    const send = async (...parts: string[]) => await engine.command(parts);
    await send("ZADD", "z", "inf", "a");
    expect(await send("ZADD", "z", "NX", "INCR", "-inf", "a")).toBeNull();
    await expect(send("ZADD", "z", "INCR", "-inf", "a")).rejects.toThrow("ERR resulting score is not a number (NaN)");
    expect(await send("ZSCORE", "z", "a")).toBe("inf");
  });
});
