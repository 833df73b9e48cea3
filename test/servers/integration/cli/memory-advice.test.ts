/** `echomq doctor` advises a larger listpack limit only where it saves memory. */

import { expect, it } from "vitest";
import { Queue } from "../../../../src/index.ts";
import { run } from "../../../unit/cli/run.ts";
import { closing, ownServer } from "../connection/everyday-use.ts";

it("advises it for a large queue until it is set, and needs no CONFIG permission", { tags: "slow" }, async () => {
  const server = await ownServer();
  const queue = closing(new Queue("mail", { connection: server.url }));
  const doctor = () => run(["doctor", "mail"], { env: { ECHOMQ_URL: server.url } });
  const silent = { code: 0, out: expect.not.stringContaining("advice") };
  await queue.add("welcome", {});
  expect(await doctor()).toMatchObject(silent);
  await queue.addBulk(Array.from({ length: 1000 }, () => ({ name: "welcome", data: {} })));
  expect(await doctor()).toMatchObject({
    code: 0,
    out: expect.stringContaining("set hash-max-listpack-value to 2048"),
  });
  await server.command("CONFIG", "SET", "hash-max-listpack-value", "2048");
  expect(await doctor()).toMatchObject(silent);
  await server.command("CONFIG", "SET", "hash-max-listpack-value", "64");
  await server.command("ACL", "SETUSER", "default", "-config");
  expect(await doctor()).toMatchObject(silent);
});
