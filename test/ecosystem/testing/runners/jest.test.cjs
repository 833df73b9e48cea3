/** Runs the suite in Jest. */

require("./suite.cjs")(test, jest.fn, () => {
  jest.useFakeTimers();
  return () => jest.useRealTimers();
});
