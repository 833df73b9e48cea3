/** What a Python job costs when a signal ends its program, or its thread outlives its timeout. */

import { describe, expect, it } from "vitest";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT);

describe.concurrent("a handler's program", { timeout: 120_000 }, () => {
  /** The program signals itself and its worker, as a service manager would. */
  const BOTH = "kill -TERM $PPID $$";

  it.for([
    { script: BOTH, kind: "def", state: /^(?:pending|scheduled)$/, failures: 0 },
    { script: BOTH, kind: "async def", state: /^(?:pending|scheduled)$/, failures: 0 },
    { script: "kill -TERM $PPID; exit 1", kind: "def", state: /^dead$/, failures: 1 },
    { script: "kill -TERM $$", kind: "def", state: /^dead$/, failures: 1 },
  ])("that runs $script in a $kind uses $failures attempts", async ({ script, kind, state, failures }, context) => {
    const { queue, start } = await openFixture(python, context);
    const { id } = await queue.add("encode", 0, { attempts: 1 });
    const worker = start(`
import subprocess
${kind} encode(job):
    say("started")
    subprocess.run(["sh"], input=${JSON.stringify(script)}, text=True, check=True)
Worker("models", encode, shutdown_timeout=60).run()`);
    await worker.untilLines(1);
    await until(async () => (await queue.getState(id)) !== "active");
    expect(await queue.getJob(id)).toMatchObject({ state: expect.stringMatching(state), failures });
  });
});

describe.concurrent("a thread that outlives its timeout", { timeout: 120_000 }, () => {
  const SOURCE = `
def call(job):
    job.stopped.wait()
    time.sleep(0.5)
    say("stopped")
    sys.stdin.readline()
Worker("models", call, shutdown_timeout=0).run()`;

  it.for(["it returns", "five seconds have passed", "its worker shuts down"])(
    "keeps its job active until %s",
    async (end, context) => {
      const { queue, start, ended } = await openFixture(python, context);
      const job = await queue.add("call", 0, { attempts: 1, timeout: 50 });
      const worker = start(SOURCE);
      await until(() => worker.lines.length > 0);
      expect(await queue.getState(job.id)).toBe("active");
      if (end === "it returns") worker.proceed();
      if (end === "its worker shuts down") worker.child.kill("SIGTERM");
      expect(await ended(job)).toMatchObject({ state: "dead", lastError: expect.stringContaining("TimeoutError") });
    },
  );
});
