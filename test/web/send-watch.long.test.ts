/** `sendWatch` and `closeOnSignal` in real frameworks. */

import { join } from "node:path";
import { expect, it } from "vitest";
import { type ClosableServer, closeOnSignal, sendWatch } from "../../src/index.ts";
import { stepWorld } from "../unit/features/steps/step-world.ts";
import { installFrameworks } from "./frameworks.ts";

type Start = (
  route: (response: Parameters<typeof sendWatch>[2]) => Promise<void>,
  onClose: () => Promise<unknown>,
) => Promise<{ closable: ClosableServer; url: string }>;

const { servers } = (await import(join(installFrameworks(), "servers.mjs"))) as { servers: Record<string, Start> };

it.each(Object.entries(servers))(
  "%s streams, resumes and ends its streams at a shutdown",
  { timeout: 60_000 },
  async (name, start) => {
    const { queue, started, finished } = stepWorld(async (_, { step, output }) => {
      // More than a response buffers.
      await output("x".repeat(200_000));
      await step.wait("go");
      await output("second");
    });
    let job = await started();
    const routes: Promise<void>[] = [];
    const seenOnClose: string[] = [];
    const { closable, url } = await start(
      (response) => {
        routes.push(sendWatch(queue, job.id, response));
        return routes.at(-1)!;
      },
      async () => seenOnClose.push(await queue.getState(job.id)),
    );
    const closed = new Promise((onClosed) => {
      closeOnSignal([queue, closable], { signals: ["SIGUSR2"], timeout: "1h", onClosed });
    });

    expect((await fetch(url, { method: "HEAD" })).status).toBe(200);
    await (await fetch(url)).body?.cancel();
    await Promise.all(routes);

    const live = await fetch(url);
    expect([live.headers.get("x-app"), live.headers.get("x-accel-buffering")]).toEqual(["yes", "no"]);
    await queue.send(job.id, "go");
    await finished(job);
    const text = await live.text();
    const after = (event: RegExp) => fetch(url, { headers: { "last-event-id": event.exec(text)?.[1] ?? "bad" } });
    const rest = await (await after(/id: (.*)\n.*"xxx/)).text();
    expect([rest.includes('"xxx'), rest.includes("second")]).toEqual([false, true]);
    expect([(await after(/id: (.*-end)/)).status, (await after(/^$/)).status]).toEqual([204, 400]);

    job = await started();
    const open = await fetch(url);
    process.emit("SIGUSR2");
    expect(await open.text()).not.toContain("-end");
    expect([await closed, seenOnClose]).toEqual([[], name === "Fastify" ? ["scheduled"] : []]);
    await expect(fetch(url)).rejects.toThrow();
  },
);
