/** Runs the suite in node:test. */

const { mock, test } = require("node:test");

require("./suite.cjs")(
  test,
  (action) => mock.fn(action),
  () => {
    mock.timers.enable();
    return () => mock.timers.reset();
  },
);
