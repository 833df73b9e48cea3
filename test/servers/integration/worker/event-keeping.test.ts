/** Stored events must never block a command that frees memory on a full server. */

import { describe, expect, it, onTestFinished } from "vitest";
import { Jobs } from "../../../../src/features/command/job-commands.ts";
import { Streams } from "../../../../src/features/stream/stream-commands.ts";
import { Queue } from "../../../../src/index.ts";
import { errorOf } from "../../../support/errors.ts";
import { useServer } from "../../../support/server/use-server.ts";
import { openEngine } from "../valkey/setup-engine.ts";

describe("a queue that stores its events", () => {
  const server = useServer();

  it("still acknowledges jobs and stores their events at maxmemory", async () => {
    await server().command("FLUSHALL");
    const engine = openEngine({ connection: server().url });
    const jobs = new Jobs(engine);
    const queue = new Queue("mail", { connection: server().url });
    onTestFinished(() => queue.close());
    onTestFinished(() =>
      server()
        .command("CONFIG", "SET", "maxmemory", "0")
        .then(() => undefined),
    );
    await queue.keepEvents({});
    await queue.addBulk([1, 2, 3].map((n) => ({ name: "job", data: { n } })));
    const claimed = [await jobs.claim("mail", 60_000), await jobs.claim("mail", 60_000)];
    await server().command("CONFIG", "SET", "maxmemory", "1");
    expect(await errorOf(queue.add("one more", {}))).toMatchObject({ code: "out_of_memory" });
    const [first, second] = claimed;
    expect(await jobs.complete("mail", first?.id ?? "", first?.attempts ?? 0)).toBe("ok");
    const failure = { delayMs: 0, maxAttempts: 1, error: "no" };
    expect(await jobs.retry("mail", second?.id ?? "", second?.attempts ?? 0, failure)).toBe("dead");
    await server().command("CONFIG", "SET", "maxmemory", "0");
    const events = (await new Streams(engine).read("mail", "events")).map(({ fields }) => fields["event"]);
    expect(events).toEqual(["added", "added", "added", "active", "active", "completed", "failed", "dead"]);
    await engine.close();
  });
});
