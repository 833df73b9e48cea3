/** Logins that change while a program runs. */

import { describe, expect, it, onTestFinished } from "vitest";
import { startServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";
import { openEngine, WAYS } from "../valkey/setup-engine.ts";
import { startFakeServer } from "./fake-server.ts";

async function setup() {
  const server = await startServer();
  onTestFinished(() => server.stop());
  const setPassword = (password: string) =>
    server.command("ACL", "SETUSER", "app", "on", "resetpass", `>${password}`, "~*", "&*", "+@all");
  await setPassword("first");
  return {
    user: { url: server.url, username: "app" },
    setPassword,
    disconnect: () => server.command("CLIENT", "KILL", "USER", "app"),
    untilRefused: () => until(async () => String(await server.command("ACL", "LOG")).includes("auth")),
  };
}

describe("a rejected login", () => {
  it.each(["", "?client=ioredis&protocol=3"])(
    "names the missing colon in redis://PASSWORD@host%s",
    { tags: "slow" },
    async (query) => {
      const server = await startServer({ tcp: true });
      onTestFinished(() => server.stop());
      const open = (login: string) => openEngine({ connection: `redis://${login}@127.0.0.1:${server.port}${query}` });
      const error = String(await open("s3cret").ready().catch(String));
      expect(error).toContain("redis://:PASSWORD@host");
      expect(error).not.toContain("s3cret");
      await expect(open("app:wrong").ready()).rejects.toThrow("Check the connection's username and password");
      // A user that needs no password still connects.
      expect(await open("default").command(["PING"])).toBe("PONG");
    },
  );

  it("names it in a cluster's URL too", async () => {
    const { port } = await startFakeServer(([name]) => (name === "AUTH" ? "-WRONGPASS no\r\n" : "-NOAUTH no\r\n"));
    const engine = openEngine({ connection: `redis-cluster://s3cret@127.0.0.1:${port}` });
    await expect(engine.ready()).rejects.toThrow("redis://:PASSWORD@host");
  });

  it.each([undefined, "wrong"])("names sentinelPassword if it is %s", async (sentinelPassword) => {
    const { port } = await startFakeServer(([name]) => (name === "AUTH" ? "-WRONGPASS no\r\n" : "-NOAUTH no\r\n"));
    const sentinels = [{ host: "127.0.0.1", port }];
    const engine = openEngine({ connection: { sentinels, name: "main", password: "right", sentinelPassword } });
    await until(() => String(engine.whyDown).includes("sentinel 127.0.0.1"));
    expect(engine.whyDown?.message).toContain("sentinelPassword is missing or wrong");
  });

  it("is retried on a reconnect", { tags: "slow" }, async () => {
    const { user, setPassword, disconnect } = await setup();
    const engine = openEngine({ connection: { ...user, password: "first" } });
    await engine.ready();
    await setPassword("other");
    await disconnect();
    await until(() => String(engine.whyDown).includes("WRONGPASS"));
    await setPassword("first");
    expect(await engine.command(["PING"])).toBe("PONG");
  });

  it("is retried on a socket that opens later than the first", async () => {
    const { user, setPassword, untilRefused: untilRejected } = await setup();
    const engine = openEngine({ connection: { ...user, password: "first" } });
    await engine.ready();
    await setPassword("other");
    const subscribing = engine.subscribe("news", () => {});
    await untilRejected();
    await setPassword("first");
    await subscribing;
    expect(await engine.command(["PUBLISH", "news", "x"])).toBe(1);
  });
});

describe("a credentials function", () => {
  it.each(WAYS)("supplies a fresh token for each socket with %s", { tags: "slow" }, async (_name, way) => {
    const { user, setPassword, disconnect } = await setup();
    const tokens = ["first", "second"];
    const credentials = () => Promise.resolve({ password: tokens.shift() ?? "" });
    const engine = openEngine({ connection: { ...user, ...way, credentials } });
    await engine.ready();
    await setPassword("second");
    await disconnect();
    await until(() => tokens.length === 0);
    expect(await engine.command(["ACL", "WHOAMI"])).toBe("app");
  });

  it("is retried after an error or a malformed result, which is never printed", { tags: "slow" }, async () => {
    const { user } = await setup();
    let next = (): unknown => Promise.reject(new Error("token service down"));
    const engine = openEngine({ connection: { url: user.url, credentials: () => next() as never } });
    await until(() => String(engine.whyDown).includes("token service down"));
    next = () => "sesame";
    await until(() => String(engine.whyDown).includes("must return"));
    expect(String(engine.whyDown)).not.toContain("sesame");
    next = () => ({ username: "app", password: "first" });
    expect(await engine.command(["ACL", "WHOAMI"])).toBe("app");
  });
});
