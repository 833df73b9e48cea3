const { runEverywhere } = require("./run-job.cjs");
const echomq = require("echomq");

afterEach(() => jest.useRealTimers());

test("loads every entry point", () => {
  for (const subpath of Object.keys(require("echomq/package.json").exports)) {
    expect(Object.keys(require(subpath.replace(".", "echomq")))).not.toEqual([]);
  }
});

test("runs jobs", async () => {
  expect(await runEverywhere(echomq)).toEqual([42, 42, 42]);
});

test("runs jobs with fake timers", async () => {
  jest.useFakeTimers();
  expect(await runEverywhere(echomq)).toEqual([42, 42, 42]);
});
