/** Turns a seed into a program in which a backlog waits for permits while other jobs and operators arrive. */

import { Draw } from "../runner/draw.ts";
import {
  type Action,
  type Add,
  type Limits,
  type Need,
  ORDERED_LANE,
  type Program,
  QUIET_LANE,
  type Work,
} from "./program.ts";

const QUEUES = ["first", "second", "third"];
const LIMITERS = ["api", "quota"];

export function generateProgram(seed: number): Program {
  const draw = new Draw(seed, 100);
  const queues = QUEUES.slice(0, draw.int(1, 3));
  const limiters = Object.fromEntries(LIMITERS.map((name) => [name, limitsOf(draw)]));
  const usual = workOf(draw);
  const adds: Add[] = [];
  const add = (count: number, own: Partial<Add> = {}): Add => {
    const lane = draw.oneOf(undefined, "acme", "acme", "globex");
    const work = draw.chance(0.6) ? usual : workOf(draw);
    const name = `job${adds.length}`;
    const priority = draw.oneOf(0, 5, 5);
    adds.push({ do: "add", name, count, queue: draw.oneOf(...queues), ...(lane && { lane }), priority, work, ...own });
    return adds.at(-1)!;
  };
  const document = {
    queue: queues[0]!,
    lane: draw.oneOf("acme", ORDERED_LANE),
    latest: draw.oneOf("debounce", "keepLast"),
  };
  const actions: (() => Action)[] = [
    () => add(1),
    () => add(draw.int(1, 3)),
    () => add(draw.int(4, 12)),
    () => add(1, { priority: 0 }),
    () => add(1, { work: { needs: [], how: "in turn", callMs: 100 } }),
    () => {
      const hangs = adds.length % 2 === 0 ? "for a while" : "for ever";
      return add(1, { work: { needs: [{ limiter: "api" }], how: "in turn", callMs: 100, hangs } });
    },
    () => add(draw.int(1, 3), { ...document, work: usual }),
    () => {
      const { name, count } = draw.oneOf(...adds.filter(({ latest }) => latest === undefined));
      return { do: draw.oneOf("cancel", "remove"), job: `${name}-${draw.int(0, count - 1)}` };
    },
    () => ({ do: "deploy", factor: draw.oneOf(1, 10) }),
    () => ({ do: "pause", limiter: draw.oneOf(...LIMITERS), ms: draw.ms(5, 60) }),
  ];
  const backlog = { ...add(draw.int(12, 30), { priority: 5, work: usual }), at: 0 };
  let at = 0;
  const later = draw.times(2, 8, () => {
    const action = draw.oneOf(...actions)();
    at += draw.ms(0, 15);
    return { ...action, at };
  });
  return {
    seed,
    limiters,
    workers: Object.fromEntries(queues.map((queue) => [queue, draw.oneOf(3, 10, 30)])),
    ...(draw.chance(0.2) && { laneCap: draw.int(4, 20) }),
    steps: [backlog, ...later],
  };
}

/** One tenant's backlog under a rate limit that gives many permits at once, and two slow jobs of a second tenant. */
export function generateSecondTenant(seed: number): Program {
  const draw = new Draw(seed, 10);
  const queues = QUEUES.slice(0, draw.int(1, 3));
  const rate = { max: 40, duration: 1000, algorithm: draw.oneOf("window", "window", "bucket") };
  const work: Work = { needs: [{ limiter: "api" }], how: "in turn", callMs: 0 };
  const count = 180 / queues.length;
  const backlog = queues.map((queue) => ({ name: queue, queue, lane: "busy", count, work, at: 0 }));
  const quiet = [0, 2000].map((from) => ({
    name: `quiet${from}`,
    queue: draw.oneOf(...QUEUES),
    lane: QUIET_LANE,
    count: 1,
    work: { ...work, setupMs: draw.ms(0, 30) },
    at: from + draw.ms(10, 100),
  }));
  return {
    seed,
    limiters: { api: { rate } },
    workers: Object.fromEntries(QUEUES.map((queue) => [queue, 30])),
    steps: [...backlog, ...quiet].map((add) => ({ do: "add", ...add })),
  };
}

function limitsOf(draw: Draw): Limits {
  const rate = { max: draw.int(2, 4), duration: draw.ms(5, 25), algorithm: draw.oneOf("window", "bucket") };
  const concurrency = draw.int(1, 3);
  return draw.oneOf<Limits>({ rate }, { rate }, { concurrency }, { rate, concurrency });
}

function workOf(draw: Draw): Work {
  const need = (limiter: string): Need => ({
    limiter,
    ...(limiter === "quota" && draw.chance() && { key: draw.oneOf("acme", "globex") }),
    ...(draw.chance(0.15) && { cost: 2 }),
  });
  const [api, quota] = [need("api"), need("quota")];
  const both = draw.chance() ? [api, quota] : [quota, api];
  const shape = draw.oneOf<Pick<Work, "needs" | "how">>(
    { needs: [api], how: "in turn" },
    { needs: [api], how: "in turn" },
    { needs: [api], how: "in turn" },
    { needs: draw.oneOf([api, api], both), how: "in turn" },
    { needs: both, how: "nested" },
    { needs: both, how: "together" },
  );
  const callMs = draw.ms(0, 6);
  if (!draw.chance(0.2)) return { ...shape, callMs };
  // A workflow goes round several times, as an agent does.
  const needs = shape.how === "in turn" ? [...shape.needs, api, api] : shape.needs;
  return { ...shape, needs, callMs, inStep: true };
}
