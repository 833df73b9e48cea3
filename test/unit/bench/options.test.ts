import { expect, it } from "vitest";
import { parseOptions, selectRows } from "../../../bench/runner/options.ts";

const ROWS = [
  {
    name: "add",
    isDefault: true,
    columns: ["lua"],
    extraColumns: ["file"],
    full: { jobs: 9, lanes: 2 },
    quick: { jobs: 1 },
  },
  { name: "reopen", columns: ["file"] },
];

const select = (line: string) => selectRows(ROWS, parseOptions(line.split(" ").filter(Boolean)));

it.each([
  ["", ["add lua"]],
  ["--row reopen", ["reopen file"]],
  ["--column file", ["add file"]],
  ["--all", ["add lua", "add file", "reopen file"]],
  ["--all --column lua", ["add lua"]],
  ["--all --row add", ["add lua", "add file"]],
])("%j selects %j", (line, cells) => {
  expect(select(line).flatMap((row) => row.columns.map(({ name }) => `${row.name} ${name}`))).toEqual(cells);
});

it("--quick runs one round with the smaller counts", () => {
  expect(parseOptions(["--quick"]).rounds).toBe(1);
  expect(select("--quick")[0]?.counts).toEqual({ jobs: 1, lanes: 2 });
});

it.each([
  ["--row ad", "--row must be one of add, reopen"],
  ["--column lau", "--column must be one of lua"],
  ["--row reopen --column lua", "supports only these columns: file"],
  ["--column bullmq", "No selected row"],
  ["--rounds 0", "from 1 to 100"],
  ["--commands", "--commands works only with guard"],
  ["--instructions", "only with guard"],
  ["native", 'Unexpected argument "native"'],
])("rejects %s", (line, message) => {
  expect(() => select(line)).toThrow(message);
});
