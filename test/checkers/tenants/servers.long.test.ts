/** Erasures of a tenant on real servers, with a SQLite file as history and a Python process that adds by name. */

import { expect, it } from "vitest";
import { CLIENT, usePython } from "../../servers/python/python-fixture.ts";
import { startProducer } from "../../servers/python/remote-producer.ts";
import { rounds } from "../../support/random/rounds.ts";
import { randomSeeds } from "../runner/seeds.ts";
import { serverTarget } from "../runner/server-target.ts";
import { checkSeeds } from "./checker.ts";
import type { Site } from "./player.ts";

const python = usePython(CLIENT);

/** A Python expression for a value. */
const literal = (value: unknown) => `__import__("json").loads(${JSON.stringify(JSON.stringify(value))})`;

it("beside a Python producer", async (context) => {
  const target = await serverTarget("lua");
  const evaluate = startProducer(python, target.url, context);
  const ids: string[] = [];
  const addByName: Site["addByName"] = async (queue, job, { jobId, delay, tags }) => {
    const options = { job_id: jobId, delay: delay && delay / 1000, tags };
    const id = await evaluate(`Queue("${queue}").add("${job.name}", ${literal(job)}, **${literal(options)})`);
    ids.push(id);
    return id;
  };
  const seen = await checkSeeds(randomSeeds(rounds(12)), { ...target, parallel: 4, addByName });
  expect(seen).toContain("jobs");
  expect(new Set(ids.map((id) => id.slice(0, 3)))).toEqual(new Set(["JOB"]));
});

it("on a cluster", async () => {
  const target = await serverTarget("cluster");
  expect(await checkSeeds(randomSeeds(rounds(8)), { ...target, parallel: 4 })).toContain("jobs");
});
