import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { tableOf } from "../../../bench/calls/tables.ts";
import { pages } from "../../../bench/publish/figures.ts";
import { lostCalls } from "../../../bench/publish/lost-calls.ts";
import { formatOutputs, mergeOutputs, parseOutputs, rowsOf } from "../../../bench/publish/suite-text.ts";
import { lossesTo, summary, verdictOf, workflowSummary } from "../../../bench/publish/summary.ts";

/** What a run of the suite `calls` prints. A line has a row's name, size and time. BullMQ's time is 100. */
function callsRun(run: string, ...lines: [name: string, size: number, us: number][]) {
  const rounds = (clientUs: number) => [{ clientUs, serverUs: 0, commands: 1 }];
  const measured = lines.map(([name, size, us]) => ({
    row: { name, of: "jobs", isPerItem: false },
    size,
    sides: { echomq: rounds(us), bullmq: rounds(100) },
  }));
  return { run, caveats: [] as string[], text: tableOf(measured, 1) };
}

it("the README and the benchmark page show the saved results", () => {
  expect(pages()).toHaveLength(2);
  for (const { url, text } of pages()) expect(readFileSync(url, "utf8")).toBe(text);
});

it("the benchmark page stays short", () => {
  expect(pages()[1]!.text.split("\n").length).toBeLessThanOrEqual(300);
});

it("the benchmark page has the calls that EchoMQ loses, each at its worse size and the worst first", () => {
  const runs = [
    callsRun("new", ["won", 1, 50], ["tied", 1, 130], ["lost", 1, 150], ["lost", 2, 200]),
    callsRun("old", ["worst", 1, 300], ["worst", 2, 50]),
  ];
  const text = lostCalls(runs, ({ run }) => run);
  expect(text).toContain(
    "Of 4 calls that BullMQ also has, EchoMQ uses less CPU in 1, about the same in 1 and more in 2",
  );
  expect(text.match(/^\| `.*/gm)).toEqual([
    "| `worst` | 1 jobs | call | 300 | 100 | 3.00 (3.00 to 3.00) | old |",
    "| `lost` | 2 jobs | call | 200 | 100 | 2.00 (2.00 to 2.00) | new |",
  ]);
});

it("saving some rows leaves the others under the run that they came from", () => {
  const busy = { ...callsRun("busy", ["add", 1, 10], ["retry", 1, 20], ["retry", 2, 30]), caveats: ["It was busy."] };
  const earlier = parseOutputs(formatOutputs([busy, callsRun("replaced", ["remove", 1, 40])]));
  const saved = formatOutputs(mergeOutputs(callsRun("idle", ["retry", 1, 50], ["remove", 1, 60]), earlier));
  const described = parseOutputs(saved).map(({ run, caveats, text }) => ({
    run,
    caveats,
    rows: rowsOf(text).map(({ label, cells }) => `${label} ${cells["API"]}`),
  }));
  expect(described).toEqual([
    { run: "idle", caveats: [], rows: ["`retry` 50.0", "`remove` 60.0"] },
    { run: "busy", caveats: ["It was busy."], rows: ["`add` 10.0"] },
  ]);
});

it("the README's row beside DBOS names its run, unless the README has named it already", () => {
  const { run } = parseOutputs(readFileSync(new URL("../../../bench/results/orders.txt", import.meta.url), "utf8"))[0]!;
  expect(workflowSummary(["another run"])).toContain(run);
  expect(workflowSummary([run])).not.toContain(run);
});

it("the README's table comes from one release and one machine", () => {
  expect(summary().runs).toHaveLength(1);
});

it("the README's table is short, and has no empty cell", () => {
  const rows = summary().table.match(/^\|.*/gm)!.slice(2);
  expect(rows).toHaveLength(8);
  expect(rows.filter((row) => /\| +\|/.test(row))).toEqual([]);
});

it("the README shows each row with extras below the same work on equal terms", () => {
  const titles = summary().table.match(/(?<=^\| )[^|]+(?= \|)/gm)!;
  expect(titles.filter((_, at) => titles[at + 1]?.includes("extras on EchoMQ's side only"))).toEqual([
    "Server CPU per job in a backlog",
    "Server CPU per job with 200 ms handlers and 20 slots",
  ]);
});

it("the README names only losses beyond the noise", () => {
  const leads = { "is smaller": 0.5, "is a little faster": 0.9, "is cheaper": 2, "starts sooner": 0.7 };
  expect(lossesTo("A peer", leads)).toBe("A peer is smaller and starts sooner.");
  expect(lossesTo("A peer", { "is faster": 1, "is smaller": undefined })).toBe("");
});

it.each([
  [2.56, "2.6× better"],
  [0.5, "**2.0× worse**"],
  [0.97, "the same"],
  [undefined, ""],
])("a lead of %s reads as %j", (lead, verdict) => {
  expect(verdictOf(lead)).toBe(verdict);
});
