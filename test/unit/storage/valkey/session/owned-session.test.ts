import { Valkey } from "iovalkey";
import { expect, it, onTestFinished } from "vitest";
import { OwnedSession } from "../../../../../src/storage/valkey/session/owned-session.ts";
import { startFakeServer } from "../../../../servers/integration/connection/fake-server.ts";

it("ends if the server rejects its database, instead of working in another", async () => {
  const { port } = await startFakeServer(([name]) =>
    name === "SELECT" ? "-ERR DB index is out of range\r\n" : "+OK\r\n",
  );
  const client = new Valkey({ host: "127.0.0.1", port, db: 99, lazyConnect: true, enableReadyCheck: false });
  onTestFinished(() => client.disconnect());
  const ended = new Promise((onEnd) => {
    void new OwnedSession(client as never, { onOpen() {}, onMessage() {}, onEnd }, queueMicrotask, "duplicate");
  });
  // A connection that is still open after the rejection replies to this.
  const used = new Promise((resolve) => client.once("error", resolve)).then(() => client.ping()).catch(() => ended);
  expect(await Promise.race([ended, used])).toMatchObject({ code: "invalid_connection" });
});
