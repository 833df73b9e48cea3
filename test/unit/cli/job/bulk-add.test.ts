/** A bulk through an outage. */

import { describe, expect, it } from "vitest";
import { type JobRecord, jobRecord } from "../../../../src/cli/input/job-record.ts";
import { bulkAdd } from "../../../../src/cli/job/bulk-add.ts";
import type { QueueCore } from "../../../../src/features/queue/queue.ts";
import type { ErrorCode } from "../../../../src/protocol/error-codes.generated.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { fakeHost } from "../fake-host.ts";

interface Item {
  readonly data: unknown;
  readonly opts: { readonly id?: string };
}

/**
 * A queue that stores the jobs but loses its first `losses` replies, with an error of `code`. In each such bulk, the
 * first `answered` jobs are confirmed, and finish before any retry.
 */
function setup(options: { losses?: number; code?: ErrorCode; count?: number; answered?: number; sends?: number } = {}) {
  const { code = "disconnected", count = 2500, answered = 0, sends = 1000 } = options;
  const stored = new Map<string, unknown>();
  const state = { losses: options.losses ?? 0, added: 0, mints: 0, calls: 0, runs: [] as unknown[] };
  const queue = {
    addBulk(items: readonly Item[]) {
      state.calls++;
      const ids = items.map(({ opts }) => opts.id ?? `id ${state.mints++}`);
      if (state.calls > sends) throw new EchoMQError(code, "not sent", { details: { sent: false } });
      ids.forEach((id, at) => stored.set(id, Number(String(items[at]?.data))));
      if (state.losses-- > 0) {
        for (const id of ids.slice(0, answered)) {
          state.runs.push(stored.get(id));
          stored.delete(id);
        }
        const failed = [...ids.keys()].slice(answered);
        throw new EchoMQError(code, "lost", { details: { ids, failed } });
      }
      return Promise.resolve([]);
    },
  } as unknown as QueueCore;
  async function* lines(): AsyncGenerator<JobRecord> {
    for (let line = 1; line <= count; line++) yield jobRecord("line", line, line);
  }
  const host = { ...fakeHost(), wait: () => Promise.resolve() };
  const stopping = new AbortController();
  const onAdded = (jobs: number) => {
    state.added += jobs;
  };
  const dataOf = ({ payload }: JobRecord) => payload;
  const run = () => bulkAdd(lines(), { queue, dataOf, name: "n", options: {}, host, signal: stopping.signal, onAdded });
  return { run, stored, state, stopping };
}

describe("bulkAdd", () => {
  it("resends a slice with the same IDs when its reply is lost", async () => {
    const { run, stored, state } = setup({ losses: 3 });
    await run();
    expect([...stored.values()]).toEqual(Array.from({ length: 2500 }, (_, at) => at + 1));
    expect(state.added).toBe(2500);
  });

  it("does not resend an acknowledged slice, whose jobs may have finished", async () => {
    const { run, stored, state } = setup({ losses: 2, answered: 300 });
    await run();
    expect(state.runs).toEqual(Array.from({ length: 600 }, (_, at) => at + 1));
    expect([...stored.values()]).toEqual(Array.from({ length: 1900 }, (_, at) => at + 601));
    expect(state.added).toBe(2500);
  });

  it("names the first line that is open when it gives up", async () => {
    const { run } = setup({ losses: 1000, answered: 100 });
    const message = expect.stringMatching(/^lines 601 to 1000 .*--from-line 601\./);
    await expect(run()).rejects.toMatchObject({ code: "disconnected", message });
  });

  it("gives up after a while and names the line to go on from", async () => {
    const { run, state } = setup({ losses: 1000 });
    const failure = { code: "disconnected", message: expect.stringContaining("--from-line 1.") };
    await expect(run()).rejects.toMatchObject(failure);
    expect(state).toMatchObject({ added: 0, calls: 6 });
  });

  it("reports the lost reply, and not that its repeats could not be sent", async () => {
    await expect(setup({ losses: 1, sends: 1 }).run()).rejects.toThrow("were: lost");
  });

  it("does not repeat what would fail again", async () => {
    const { run, state } = setup({ losses: 1, code: "permission" });
    await expect(run()).rejects.toMatchObject({ code: "permission" });
    expect(state.calls).toBe(1);
  });

  it("ends before the next slice when it is interrupted", async () => {
    const { run, state, stopping } = setup();
    stopping.abort();
    await run();
    expect(state.calls).toBe(0);
  });
});
