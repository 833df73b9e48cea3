/**
 * Compares `JOB_OPTIONS` with the places that keep their own list of job options.
 *
 * A new option fails each test here until that place handles it, or the test lists it as left out on purpose.
 */

import { describe, expect, it } from "vitest";
import { type JobActions, StoredJob } from "../../../src/features/job/job.ts";
import { JOB_OPTIONS, type JobOptions, JobPlanner, RUN_OPTIONS } from "../../../src/features/job/job-options.ts";
import { readOverrides } from "../../../src/features/job/stored-options.ts";
import { NEW_JOB } from "../../../src/integrations/http/schemas.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { readJson, readText, trackedFiles } from "./repository.ts";

type OptionName = keyof JobOptions;

/** For each option, a value other than its default. */
const SAMPLES: Required<JobOptions> = {
  id: "JOB0KHTOWnGLuC",
  retryOnDisconnect: true,
  deduplication: { id: "a" },
  debounce: { id: "a", wait: 5 },
  jobId: "a",
  replaceFinished: true,
  concurrencyKey: "a",
  priority: 5,
  lifo: true,
  delay: 5,
  attempts: 5,
  backoff: 5,
  timeout: 5,
  expireIn: 5,
  ttl: 5,
  deadline: 5,
  cost: 5,
  lane: "a",
  sizeLimit: 5,
  keepLogs: 5,
  removeOnComplete: 5,
  removeOnFail: 5,
  keepResult: 5,
  tags: ["a"],
};

/** Options that are valid only together with others. */
const REQUIRES: Partial<Record<OptionName, JobOptions>> = {
  replaceFinished: { jobId: "a" },
};

const ALL = Object.keys(JOB_OPTIONS) as OptionName[];
const STORED = ALL.filter((name) => JOB_OPTIONS[name].encode !== undefined);

function sampleOf(name: OptionName): JobOptions {
  return { ...REQUIRES[name], [name]: SAMPLES[name] };
}

/** Expects that exactly the options in `leftOut`, which are separated by spaces, are missing from a place. */
function expectMissing(missing: readonly string[], leftOut: string): void {
  const listed = leftOut.split(/\s+/).filter((name) => name !== "");
  expect(missing.toSorted(), "add the option there, or list it in this test as left out").toEqual(listed.toSorted());
}

describe("every job option", () => {
  it("has a sample value in this file", () => {
    expect(ALL.filter((name) => SAMPLES[name] === undefined)).toEqual([]);
  });

  it("is encoded by its row or by planOf in src/features/job/job-options.ts", () => {
    const planned = (options: JobOptions | undefined) => JSON.stringify(new JobPlanner().plan(options));
    expect(ALL.filter((name) => planned(sampleOf(name)) === planned(REQUIRES[name]))).toEqual([]);
  });

  it("is accepted by NEW_JOB in src/integrations/http/schemas.ts", () => {
    const accepted = NEW_JOB.entries.opts.wrapped.pipe[1].entries;
    expectMissing(
      ALL.filter((name) => !(name in accepted)),
      `id retryOnDisconnect debounce concurrencyKey lifo backoff ttl cost lane
       sizeLimit keepLogs removeOnComplete removeOnFail tags`,
    );
  });

  it("is a member of JobOptions in clients/python/echomq/options.py", () => {
    const members = /^class JobOptions\(.*\n((?:\n| {4}.*\n)+)/m.exec(
      readText("clients/python/echomq/options.py"),
    )?.[1];
    const snakeCase = (name: string) => name.replaceAll(/[A-Z]+/g, (word) => `_${word.toLowerCase()}`);
    expectMissing(
      ALL.filter((name) => !members?.includes(` ${snakeCase(name)}: `)),
      `id retryOnDisconnect debounce replaceFinished
       concurrencyKey lifo expireIn ttl deadline cost sizeLimit keepLogs`,
    );
  });

  it("gets a warning from the inSharedMode of its row, or is rejected in shared mode", () => {
    const isAcceptedSilently = (name: OptionName) => {
      const logger = new RecordingLogger();
      try {
        new JobPlanner({}, false, { engine: { wireVersion: "echomq:3.0.0" }, logger }).plan(sampleOf(name));
      } catch (error) {
        expect(error).toMatchObject({ code: "shared_mode" });
        return false;
      }
      return logger.lines.length === 0;
    };
    expectMissing(
      ALL.filter(isAcceptedSilently),
      `id retryOnDisconnect jobId replaceFinished concurrencyKey delay cost
       lane sizeLimit tags`,
    );
  });
});

describe("every job option that is stored in opts", () => {
  it("is read by readOverrides in src/features/job/stored-options.ts", () => {
    const isRead = (name: OptionName) => {
      const { shape, values } = new JobPlanner().plan(sampleOf(name));
      return Object.keys(readOverrides(values[shape.indexOf("o")] ?? "")).length > 0;
    };
    // The server enforces a deadline. A worker only needs to know that there is one.
    expectMissing(
      STORED.filter((name) => !isRead(name)),
      "deadline",
    );
  });

  it("is declared in RunOptions, so that a definition's worker applies it", () => {
    // A deadline counts from the add, so only the producer can set it.
    expectMissing(
      STORED.filter((name) => !RUN_OPTIONS.includes(name)),
      "deadline",
    );
  });

  it("is described in spec/options.json if a transition or the Python client knows it", () => {
    const { rules } = readJson("spec/options.json") as { rules: object };
    const others = trackedFiles()
      .filter((path) => /^(?:src\/transition\/.+\.ts|clients\/python\/echomq\/.+\.py)$/.test(path))
      .map((path) => readText(path))
      .join("\n");
    const shared = STORED.filter((name) => others.includes(`"${name}"`));
    expect(shared).toEqual(expect.arrayContaining(["attempts", "timeout", "keepLogs", "deadline"]));
    expect(shared.filter((name) => !(name in rules))).toEqual([]);
  });
});

it("JSON_GETTERS in src/features/job/job.ts lists every getter of a stored job", () => {
  const job = new StoredJob({} as JobActions, SAMPLES.id, new Map(), { data: () => 1, result: () => 1 });
  const prototypes = [StoredJob.prototype, Object.getPrototypeOf(StoredJob.prototype) as object];
  const getters = prototypes
    .flatMap((prototype) => Object.entries(Object.getOwnPropertyDescriptors(prototype)))
    .flatMap(([name, member]) => ("get" in member ? [name] : []));
  const json = job.toJSON();
  // `payload` appears as `data`, and the other two are protected.
  expectMissing(
    [...new Set(getters)].filter((name) => !(name in json)),
    "payload keepLogs occurrence",
  );
});
