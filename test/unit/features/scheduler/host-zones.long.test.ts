/** Runs the schedule tests on machines in other time zones. Only a new process can have another zone. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { root } from "../../../project/tidy/repository.ts";

const FILES = ["cron/cron-pattern", "recurrence", "schedule-input"].map(
  (name) => `test/unit/features/scheduler/${name}.test.ts`,
);

// Lord Howe changes its clocks by half an hour, in October.
it.each(["America/New_York", "Europe/Berlin", "Australia/Lord_Howe"])(
  "the schedule tests pass with TZ=%s",
  async (zone) => {
    const env = { ...process.env, TZ: zone, ECHOMQ_LONG: "", ECHOMQ_EXPLORE: "", NO_COLOR: "1" };
    const args = ["node_modules/vitest/vitest.mjs", "run", "--maxWorkers=1", "--typecheck.enabled=false", ...FILES];
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root, env });
    expect(stdout).toMatch(/Test Files +3 passed/);
  },
);
