/** The warning on Dragonfly, which a proxy imitates by its reply to `INFO server`. */

import { expect, it } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { RecordingLogger } from "../../../../src/integrations/testing/test-ports.ts";
import { restrictingProxy } from "../../../support/server/restricting-proxy.ts";
import { run } from "../../../unit/cli/run.ts";
import { closing, ownServer } from "./everyday-use.ts";

it.each([
  ["dragonfly_version:df-v1.35.1", ["UNSUPPORTED_SERVER"]],
  ["valkey_version:8.0.1", []],
])("on a server with %s, a worker and the doctor warn of %j", { tags: "slow" }, async (field, codes) => {
  const text = `# Server\r\nredis_version:7.4.0\r\n${field}\r\n`;
  const { port } = await restrictingProxy(await ownServer(), (parts) =>
    /^info server$/i.test(parts.join(" ")) ? { text } : undefined,
  );
  const connection = `redis://127.0.0.1:${port}`;
  const logger = new RecordingLogger();
  await closing(new Worker("mail", () => "sent", { connection, logger })).waitUntilReady();
  expect(await closing(new Queue("mail", { connection, logger })).addAndWait("welcome", {})).toBe("sent");
  expect(logger.lines.filter(({ level }) => level === "warn").map(({ fields }) => fields["code"])).toEqual(codes);
  const { code, err } = await run(["doctor", "mail", "--url", connection]);
  expect([code, err.includes("Dragonfly is not supported")]).toEqual([0, codes.length > 0]);
});
