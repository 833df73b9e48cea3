/**
 * The basic ACL rules cover every feature that docs/operate/access.md does not mention, and each section covers its own
 * features without the others. A real server judges every command that the checkers' programs send.
 */

import { expect, it } from "vitest";
import type * as Api from "../../../src/index.ts";
import type { VirtualClock } from "../../../src/integrations/testing/index.ts";
import { rulesWith } from "../../servers/integration/connection/access-lines.ts";
import { currentBuild } from "../../servers/upgrade/release.ts";
import { useServer } from "../../support/server/use-server.ts";
import { SILENT } from "../../support/silent-logger.ts";
import { featuresOf } from "../guarantees/checker.ts";
import { FEATURES } from "../guarantees/features.ts";
import { generateProgram } from "../guarantees/generator.ts";
import { play } from "../guarantees/player.ts";
import { QUEUES, type Step } from "../guarantees/program.ts";
import { generateProgram as limiterProgram } from "../limits/generator.ts";
import { play as playLimiters } from "../limits/player.ts";
import { randomSeeds } from "../runner/seeds.ts";
import type { Target } from "../runner/target.ts";
import { programFor as workflowProgram } from "../workflows/checker.ts";
import { play as playWorkflow } from "../workflows/player.ts";
import { RoleRecorder } from "./role-recorder.ts";

const server = useServer();

/** The features of the guarantees checker that need a section of the page. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  "Replacing jobs": ["replace", "replace finished", "debounce", "keep last"],
  "Waiting for results": ["add and wait"],
  "Singleton jobs": ["singleton", "stately"],
  Flows: ["flow", "chain", "graph", "batch callback", "spawn", "spawn timeout", "child schema"],
  "Cron jobs": ["scheduler", "overlap skip", "overlap queue", "missed runs"],
  "Declared limits": ["declared limits", "changed limits", "declared order"],
  Limiters: ["limiter", "limiterCost"],
  Tenants: ["default lane limit", "default lane rate", "ordered by default", "continue after a death", "slot fairness"],
  Streams: ["stream writers"],
  "Stored events": ["stored events"],
};

/** These sections only define further users. */
const OTHER_USERS = ["Steps", "Live output"];

/** The name of a key in the queue `mail` or the limiter `stripe`. */
function documented(part: string): string {
  return part.replace(
    /^emq:\{(?:(limiter:)[^:}]*|[^}]*)/,
    (_, limiter) => `emq:{${limiter ? "limiter:stripe" : "mail"}`,
  );
}

/** Reads what a dashboard shows, while the program runs. */
async function inspect(queue: Api.Queue): Promise<void> {
  await Promise.all([queue.getOverview(), queue.limiters(), queue.topLanes(), queue.workers(), queue.getStats()]);
  const { jobs } = await queue.searchJobs({ state: ["scheduled", "awaiting_children", "pending"] }, { limit: 3 });
  for (const { id } of jobs) await Promise.all([queue.explain(id), queue.getSteps(id), queue.getLogs(id)]);
}

/** Runs programs, and returns the commands that the basic rules and these sections forbid. */
async function deniedIn(sections: readonly string[], run: (target: Target) => Promise<void>): Promise<string[]> {
  const sent = new Map<string, string[]>();
  const recorder = new RoleRecorder(currentBuild(), (role, values, via) => {
    const parts = values.map((value) => documented(String(value)));
    const keys = parts.filter((part) => /^(?:emq:\{|\{emq\})/.test(part)).map((key) => key.replace(/JOB\w{11}/, "ID"));
    // The operator reads everything too.
    for (const user of role === "reader" ? [role, "operator"] : [role]) {
      sent.set([user, parts[0], ...new Set(keys), `(${via})`].join(" "), [user, ...parts]);
    }
  });
  await run(
    recorder.target((queue, { ports }) => {
      // The program may inject a fault into a read, or end first.
      ports.clock.after(700, () => void inspect(queue).catch(() => {}), { background: true });
    }),
  );
  expect([...sent.keys()]).toContain("worker HSET emq:{mail}:job:ID (TURN)");
  for (const rule of rulesWith([...OTHER_USERS, ...sections])) await server().command(...rule);
  const denied: string[] = [];
  for (const [label, parts] of sent)
    if ((await server().command("ACL", "DRYRUN", ...parts)) !== "OK") denied.push(label);
  return denied.toSorted();
}

it.each([[], ...Object.keys(SECTIONS).map((section) => [section]), Object.keys(SECTIONS)].map((each) => [each]))(
  "random programs need only the basic rules and those of the sections %j",
  async (sections) => {
    const own = sections.flatMap((section) => SECTIONS[section]!);
    const others = Object.values(SECTIONS).flatMap((names) => names.filter((name) => !own.includes(name)));
    const isCovered = (name: string) => ![name, ...(FEATURES[name]!.needs ?? [])].some((one) => others.includes(one));
    // The page says that declared limits for lanes need the rule for tenants too.
    const granted = sections.includes("Declared limits") ? [...sections, "Tenants"] : sections;
    const denied = await deniedIn(granted, async (target) => {
      const available = featuresOf(target).filter(isCovered);
      const focus = sections.length === 1 ? own : available;
      for (const seed of randomSeeds(sections.length === 0 ? focus.length : 8 + 4 * sections.length)) {
        const required = [focus[seed % focus.length]!];
        const program = generateProgram(seed, { unitMs: target.unitMs, available, required });
        // The feature `schema` also tries a scheduler.
        const steps = program.steps.filter((step) => step.do !== "schedule" || sections.includes("Cron jobs"));
        // A producer that finds a declared limit missing reads the worker list, so the deploy script runs first.
        const deploy = (program.declaredLimits ? QUEUES : []).map(
          (queue): Step => ({ do: "call", queue, method: "setLimits", args: [program.declaredLimits] }),
        );
        await play({ ...program, setup: [...deploy, ...program.setup], steps }, target);
      }
    });
    expect(denied).toEqual([]);
  },
);

it("random workflows need only the rules for flows, limiters and events", async () => {
  const denied = await deniedIn(["Flows", "Limiters", "Publishing events"], async (target) => {
    for (const seed of randomSeeds(40)) await playWorkflow(workflowProgram(target, seed), target);
  });
  expect(denied).toEqual([]);
});

it("workflows that errors block need only the rules for flows", async () => {
  const denied = await deniedIn(["Flows"], async ({ build: { api }, open }) => {
    const { engine: connection } = open(1);
    const clock = connection.ports.clock as VirtualClock;
    const fail = () => Promise.reject(new Error("HTTP 503"));
    const handlers: Api.Handlers = {
      order: (_, { step }) =>
        Promise.all(["part", "plain"].map((name) => step.call(name, { queueName: "a", name }, { commit: true }))),
      part: (_, { step }) => step.run("ship", fail, { undo() {} }),
      plain: fail,
    };
    const options = { connection, logger: SILENT };
    const workflows = { order: { ifExhausted: "block" } } as const;
    const worker = new api.Worker("a", handlers, {
      ...options,
      workflows,
      attempts: 1,
      lease: "5m",
      heartbeatInterval: "1m",
    });
    const queue = new api.Queue("a", options);
    const { id } = await queue.add("order", {});
    await clock.advance("20m");
    // The order then stops its plain child, wakes both, and cancels them.
    clock.shift(23 * 3_600_000);
    for (const act of [() => queue.explain(id), () => queue.retry(id), () => queue.cancel(id)]) {
      await act();
      await clock.advance("20m");
    }
    expect(await queue.getState(id)).toBe("dead");
    await Promise.all([worker.close(), queue.close()]);
  });
  expect(denied).toEqual([]);
});

it("a child that joins a finished job needs only the rules for flows", async () => {
  const denied = await deniedIn(["Flows"], async (target) => {
    const kept = { label: "kept", queue: "a", opts: { jobId: "shared", removeOnComplete: false } } as const;
    const steps: Step[] = [
      { do: "work", worker: "w1", queue: "a" },
      { do: "add", jobs: [kept] },
      { afterMs: 500, do: "flow", jobs: [{ label: "parent", queue: "a", children: [{ ...kept, label: "child" }] }] },
    ];
    await play({ seed: 0, unitMs: target.unitMs, setup: [], steps }, target);
  });
  expect(denied).toEqual([]);
});

it("jobs that wait in a limiter's lines need only the rules for limiters and tenants", async () => {
  const denied = await deniedIn(["Limiters", "Tenants"], async (target) => {
    for (const seed of randomSeeds(2)) await playLimiters(limiterProgram(seed), target);
  });
  expect(denied).toEqual([]);
});
