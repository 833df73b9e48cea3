/** A workflow is blocked while the server refuses to store the child of its `step.call`, and then goes on. */

import { expect, it } from "vitest";
import { type Handlers, Queue, Worker } from "../../../../src/index.ts";
import { recordingPorts } from "../valkey/setup-engine.ts";
import { closing, ownServer } from "./everyday-use.ts";

it.for([
  ["only read", "a retry despite a catch"],
  ["not use", "a retry despite a catch"],
  ["only read", "a retry"],
  ["not use", "a retry"],
  ["not use", "fromStep"],
])("if the worker may %s the child's queue, later children end after %s", { tags: "slow" }, async ([access, exit]) => {
  const server = await ownServer({ tcp: true });
  const keys = ["~emq:{orders}:*", "~{emq}:*", ...(access === "only read" ? ["%R~emq:{mail}:*"] : [])];
  await server.command("ACL", "SETUSER", "worker", "on", ">secret", "+@all", "&*", ...keys);
  const options = { connection: server.url, logger: recordingPorts().logger };
  const done: string[] = [];
  const handlers: Handlers = {
    async order(_, { step, children }) {
      await step.version(1);
      const call = step.call("mail", { queueName: "mail", name: "mail" });
      await (exit === "a retry despite a catch" ? call.catch(() => {}) : call);
      await children.run({ ship: { queueName: "orders", name: "ship" } });
    },
    ship: () => void done.push("ship"),
  };
  closing(new Worker("orders", handlers, { ...options, connection: server.url.replace("//", "//worker:secret@") }));
  closing(new Worker("mail", () => void done.push("mail"), options));
  const queue = closing(new Queue("orders", options));
  const { id } = await queue.add("order", {}, { attempts: 1, removeOnComplete: false });
  await expect.poll(() => queue.getJob(id)).toMatchObject({ blocked: { reason: "failing" } });
  expect(done).toEqual([]);
  await server.command("ACL", "SETUSER", "worker", "~emq:{mail}:*");
  await queue.retry(id, exit === "fromStep" ? { fromStep: "mail" } : {});
  await expect.poll(() => queue.getState(id)).toBe("completed");
  expect(done).toEqual(["mail", "ship"]);
});
