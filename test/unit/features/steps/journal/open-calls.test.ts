/** A wide fan-out skips only the children that it knows to be unfinished (docs/protocol/steps.md). */

import { expect, it } from "vitest";
import { entryChange, parseJournal } from "../../../../../src/features/steps/journal/journal.ts";
import { OpenCalls } from "../../../../../src/features/steps/journal/open-calls.ts";
import type { PollRequest, Signals, StepCommands } from "../../../../../src/features/steps/journal/step-commands.ts";

const ids = Array.from({ length: 33 }, (_, at) => `c${at}`);
const childOf = (id: string) => ({ id, queueName: "q", key: id });
const journal = parseJournal(
  new Map(
    ids.map((id, index) =>
      entryChange(id, { kind: "call", state: "waiting", index, after: 0, startedAt: 0, child: childOf(id) }),
    ),
  ),
);
const LOG = { "v:999": "999 40 c1", "v:0": "1000 50 c4 c9", "v:1": "1001 60" };
const NOTE = JSON.stringify({ write: 7, place: { version: 999, time: "40" }, unsure: ["c2"] });

/** Resumes at time 70, on a server where `c4` ended at 70 and `c9` at 71. */
async function resume({ log = {}, writes = 7, version = 1001, laterVersion = 1001 }) {
  const stored: Record<string, string | undefined> = { ...LOG, ...log, "w:calls": NOTE };
  const polled: string[] = [];
  const commands = {
    readFields: (fields: string[]) => Promise.resolve(fields.map((field) => stored[field])),
    poll({ childIds }: PollRequest) {
      polled.push(...childIds);
      return Promise.resolve({
        version: laterVersion,
        children: new Map([
          ["c4", { at: 70 }],
          ["c9", { at: 71 }],
        ]),
      });
    },
  };
  const calls = new OpenCalls(commands as unknown as StepCommands);
  await calls.load(journal, writes);
  const request = { childIds: ids, seen: 0, wantsTimes: true, wantsOwnChildren: false, stopping: [] };
  const { children } = (await calls.addOutcomes({ version, now: 70 } as Signals, request)) as Signals;
  return { calls, polled, ended: [...children.keys()] };
}

it("reads the children that the log names, and those that the note is unsure of", async () => {
  expect(await resume({})).toMatchObject({ polled: ["c2", "c4", "c9"], ended: ["c4", "c9"] });
});

it.each([
  ["a later write", { writes: 8 }],
  ["a gap in the log", { log: { "v:1": undefined } }],
  ["an entry from the log's previous round", { log: { "v:1": "1 3" } }],
  ["a failover that has replaced the last entry read", { log: { "v:999": "999 41 c1" } }],
  ["a failover to an earlier version", { version: 998, log: { "v:998": "998 40" } }],
])("reads every child after %s", async (_, change) => {
  expect((await resume(change)).polled).toEqual(ids);
});

it("leaves a child that ends during the read to the next poll", async () => {
  expect((await resume({ laterVersion: 1002 })).ended).toEqual(["c4"]);
});

it("tells the next run of each child that may be missing or have ended", async () => {
  const { calls } = await resume({});
  calls.noteChanges([["c:c4", ""]]);
  calls.set(childOf("c20"), "stored");
  expect(JSON.parse(calls.note(9)[1])).toEqual({
    write: 9,
    place: { version: 1001, time: "60" },
    unsure: ["c2", "c9", "c20"],
  });
});

it("checks each trusted child once in eight runs", async () => {
  const { calls, polled } = await resume({});
  const checked = Array.from({ length: 8 }, (_, run) => calls.sample(run + 3).map(({ id }) => id));
  expect([...checked.flat(), ...polled].sort()).toEqual(ids.toSorted());
});
