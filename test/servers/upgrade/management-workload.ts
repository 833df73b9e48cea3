/** The released calls that change stored jobs, for a client whose server runs the transitions of another release. */

import { expect } from "vitest";
import type { Build } from "./release.ts";
import { closing, PATIENCE } from "./resources.ts";

export async function expectJobsManageable({ api }: Build, connection: string): Promise<void> {
  const queue = closing(new api.Queue("managed", { connection }));
  const { id } = await queue.add("parent", 1, { delay: "1h", attempts: 1, keepResult: "1h" });
  expect(await queue.changeDelay(id, "2h")).toBe("ok");
  expect(await queue.promote(id)).toBe("ok");
  expect(await queue.changePriority(id, 3)).toBe("ok");
  expect(await queue.updateData(id, 2)).toBe("ok");
  expect(await queue.remove((await queue.add("removed", 0)).id)).toBe("ok");
  expect(await queue.cancel((await queue.add("cancelled", 0)).id)).toBe("removed");
  const worker = closing(
    new api.Worker(
      "managed",
      {
        child: ({ data }) => data,
        parent: async (job, { children }) => {
          if (job.data === 3) return await children.run({ only: { name: "child", queueName: "managed", data: 4 } });
          await job.updateProgress(50);
          await job.updateData(Number(job.data) + 1);
          throw new Error("expected failure");
        },
      },
      { connection },
    ),
  );
  await expect.poll(() => queue.getState(id), PATIENCE).toBe("dead");
  expect(await queue.retry(id)).toBe("ok");
  expect(await queue.result(id, { timeout: PATIENCE.timeout })).toEqual({ only: 4 });
  await queue.pause();
  await queue.add("child", 5);
  expect(await queue.drain()).toBe(1);
  await worker.close();
  await queue.obliterate();
  expect(await queue.queues()).not.toContain("managed");
}
