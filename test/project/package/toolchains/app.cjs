const { print, runEverywhere } = require("./run-job.cjs");

void runEverywhere(require("echomq")).then(print);
