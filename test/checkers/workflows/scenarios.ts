/** Reshapes a random program so that it meets a situation which chance alone would rarely produce. */

import { drawFreezeMs, drawFreezing, drawOwnFreeze, EXTENSIONS_MAX } from "../guarantees/freezes.ts";
import type { Draw } from "../runner/draw.ts";
import { isLeaf } from "./facts.ts";
import type { Action, Code, Message, Node, Program, Round, Script } from "./program.ts";

export type Scenario = (program: Program, draw: Draw) => Program;

/** Where a node stands in the code of its job. */
interface Place {
  readonly isRacing?: boolean;
  readonly isParallel?: boolean;
  readonly isCleanUp?: boolean;
  readonly isFirst?: boolean;
}

/**
 * The second version adds, removes and renames steps without a guard. It runs for a while, so that some jobs are
 * blocked and others pass the changed places. The third version then repairs that with `step.has`, and stays.
 */
export const forgottenGuard: Scenario = ({ onBlocked: _, startsOn: __, ...program }, { chance, ms, oneOf }) => {
  const code = mapNodes(program.code, ({ edit: _, ...node }, { isRacing, isFirst }) => {
    if (!isLeaf(node) || !chance(0.4)) return node;
    return { ...node, edit: isRacing && isFirst ? "renamed" : oneOf("added", "removed", "renamed") };
  });
  const deploy = (afterMs: number) =>
    ({ do: "deploy", afterMs, ms: oneOf(ms(2), ms(30)), ...(chance(0.3) && { overlapMs: ms(0, 10) }) }) as const;
  const rounds = withFirstActions(program, (actions) => [
    deploy(ms(0, 6)),
    ...actions,
    { ...deploy(ms(2, 20)), isRepair: true },
  ]);
  const start: Node = { kind: "sleep", name: "sleep0", ms: ms(1, 6) };
  return { ...program, code: [start, ...code], rounds, versioning: { declares: [1, 2, 2] } };
};

/**
 * The handler awaits a timer of its own before many of its steps. Each pause is shorter than the job's timeout, but
 * together they are longer. Slow work outside a step is not supported in a race, or in parallel clean-up.
 */
export const pauses: Scenario = (program, { chance, int, ms }) => {
  const page: Node = { kind: "run", name: "run0", pauseMs: ms(8, 12) };
  const pages: Node = { kind: "loop", name: "loop0", count: int(1, 5), body: [page] };
  const code = mapNodes(program.code, (node, { isRacing, isParallel, isCleanUp }) =>
    isLeaf(node) && !isRacing && !(isParallel && isCleanUp) && chance(0.4) ? { ...node, pauseMs: ms(1, 12) } : node,
  );
  const rounds = withFirstActions(program, (actions) =>
    actions.map((action, at) => (at > 0 ? action : { ...action, afterMs: ms(0, 60) })),
  );
  return { ...program, code: [pages, ...code], rounds, timeout: ms(30) };
};

/** The workflow starts with a race of a long function against several short steps, and a deploy lands in it. */
export const closeInRace: Scenario = (program, { chance, ms, oneOf }) => {
  const undo = chance() && { undo: {} };
  const trigger = oneOf<Node>(
    { kind: "wait", name: "wait0", for: ["stop"], timeout: ms(20) },
    { kind: "sleep", name: "sleep0", ms: ms(2, 4) },
    { kind: "run", name: "run0", ms: ms(2, 4), ...undo },
  );
  const confirm: Node = { kind: "run", name: "run00", ...(chance(0.3) && { fails: 1, attempts: 2 }), ...undo };
  const render: Node = { kind: "run", name: "run000", ms: ms(8, 14), ...undo };
  const race: Node = { kind: "step.race", name: "race0", branches: [[render], [trigger, confirm]] };
  const rounds = withFirstActions(program, (actions) => [
    { do: "deploy", afterMs: ms(1), ms: oneOf(ms(4), ms(30), ms(30)), ...(chance() && { overlapMs: 0 }) },
    ...(trigger.kind === "wait" ? [{ do: "send", afterMs: ms(1, 3), messages: [{ name: "stop" }] } as const] : []),
    ...actions,
  ]);
  return { ...program, code: [race, ...program.code], rounds };
};

/**
 * The network holds a worker's commands for longer than its lease, and then delivers them. Another worker has taken the
 * job further meanwhile, often to its end. The first step is a call, so that the add of a child is often among them.
 */
export const lateWrites: Scenario = (program, { int, ms }) => {
  const start: Code = [
    { kind: "sleep", name: "sleep0", ms: ms(2) },
    { kind: "call", name: "call0", body: [{ kind: "run", name: "run0" }] },
  ];
  const rounds = withFirstActions(program, (actions) => [
    { do: "stall", afterMs: ms(1), afterCalls: int(0, 7), ms: ms(60, 300) },
    ...actions,
  ]);
  return { ...program, code: [...start, ...program.code], rounds, hasTwoWorkers: true };
};

/**
 * Many steps and undos add a job or send a message. The workflow starts with two of them, and a fault is aimed there:
 * the write is applied, or held up, and its run never stores the step. Sandboxes run without such faults.
 */
export const emitting: Scenario = (program, { chance, int, ms, oneOf }) => {
  const emits = () => oneOf("add", "deduplicated add", "send", "send with ifDead");
  const code = mapNodes(program.code, (node) => {
    if (node.kind !== "run") return node;
    if (node.undo !== undefined) return { ...node, undo: { ...node.undo, emits: emits() } };
    return chance() ? { ...node, emits: emits() } : node;
  });
  const start: Code = [
    { kind: "sleep", name: "sleep0", ms: ms(2) },
    { kind: "run", name: "run0", emits: emits() },
    { kind: "run", name: "run00", emits: emits() },
  ];
  const when = { afterMs: ms(1), afterCalls: int(1, 12) };
  const fault = oneOf<Action>(
    { do: "stall", ms: ms(60, 300), ...when },
    { do: "crash", queue: "main", ...when },
    { do: "lose a reply", queue: "main", ...when },
  );
  const rounds = withFirstActions(program, (actions) => (program.sandbox ? [...actions] : [fault, ...actions]));
  return { ...program, code: [...start, ...code], rounds, hasTwoWorkers: true, hasSink: true };
};

/**
 * The workflow starts with a few waits, most waits reply, and most messages are asks. A fault is aimed at the first
 * ones. Further asks surround each failover, and one goes to the dead workflow before each retry.
 */
export const asking: Scenario = (program, { chance, int, ms, oneOf, times }) => {
  const ask = (name: string): Message => ({ name, askMs: oneOf(ms(1, 4), ms(20, 60)) });
  const send = (afterMs: number): Action => ({ do: "send", afterMs, messages: times(1, 2, () => ask("a")) });
  const wait: Node = { kind: "wait", name: "wait0", for: ["a"], timeout: ms(30) };
  const code = mapNodes([{ kind: "loop", name: "loop0", count: int(1, 3), body: [wait] }, ...program.code], (node) =>
    node.kind === "wait" && chance(0.85) ? { ...node, replyMs: oneOf(0, 0, ms(1, 6)) } : node,
  );
  const fault: Action = { do: oneOf("crash", "lose a reply"), queue: "main", afterMs: ms(1), afterCalls: int(0, 8) };
  const withAsks = (action: Action): Action[] => {
    // Two messages with the same number differ in their time, as they do after any real failover.
    if (action.do === "fail over") return [send(action.afterMs ?? 0), { ...action, afterMs: int(1, 12) }, send(1)];
    if (action.do !== "send") return [action];
    return [{ ...action, messages: action.messages.map((each) => (each.data || chance(0.2) ? each : ask(each.name))) }];
  };
  const first = [...(!program.sandbox && chance() ? [fault] : []), send(ms(0, 2))];
  const rounds = withFirstActions(program, (actions) => [...first, ...actions]).map((round) => ({
    ...round,
    ...(round.retry && { whileDead: ask("a") }),
    actions: round.actions.flatMap(withAsks),
  }));
  return { ...program, code, rounds, hasAsks: true };
};

/** These can repeat work without a freeze. */
const REPEATING: readonly Action["do"][] = ["deploy", "crash", "lose a reply", "stall"];

/** Functions, undos and other code block their process. Everything has a timeout, and some programs ask or emit. */
export function freezes({ isAlone }: { readonly isAlone: boolean }): Scenario {
  return (original, draw) => {
    const { chance, int, ms, oneOf } = draw;
    const program = chance(0.25) ? oneOf(asking, asking, emitting)(original, draw) : original;
    const change = <Work extends Script>(script: Work): Work => ({
      ...script,
      ...(isAlone && script.how === "crash" && { how: "give up" }),
      ...(chance(0.25) && { freeze: drawOwnFreeze(draw) }),
      ...(chance(0.15) && { usesLimiter: true }),
    });
    const code = mapNodes(program.code, (node) => ({
      ...(node.kind === "run" ? change(node) : node),
      ...("undo" in node && { undo: change(node.undo) }),
    }));
    const freeze = (): Action => ({
      do: "freeze",
      ...(!(program.hasAsks && chance()) && { queue: program.hasOneQueue || chance(0.75) ? "main" : "side" }),
      afterMs: oneOf(0, int(0, ms(6))),
      afterCalls: oneOf(0, int(1, 12)),
      ms: drawFreezeMs(draw),
    });
    const othersMax = JSON.stringify(code).includes('"freeze"') ? 1 : EXTENSIONS_MAX;
    const rounds = program.rounds.map((round) => {
      const actions = round.actions.filter((action) => !(isAlone && REPEATING.includes(action.do)));
      for (let left = int(1, othersMax); left > 0; left--) actions.splice(int(0, 2), 0, freeze());
      return { ...round, actions };
    });
    const freezing = drawFreezing(draw, isAlone);
    // Without latency, no reply would be on its way when a freeze begins.
    return { latencyMs: 1, ...program, code, rounds, freezing, timeout: ms(30), hasTwoWorkers: !isAlone };
  };
}

function withFirstActions(
  { rounds: [first, ...later] }: Program,
  change: (actions: readonly Action[]) => Action[],
): Round[] {
  return [{ actions: change(first!.actions) }, ...later];
}

/** Replaces every node, including those of children. */
function mapNodes(code: Code, change: (node: Node, place: Place) => Node, outer: Place = {}): Code {
  return code.map((original, at) => {
    const node = change(original, { ...outer, isFirst: at === 0 });
    const map = (block: Code, place: Place) => mapNodes(block, change, place);
    if ("branches" in node) {
      const place = { ...outer, isParallel: true, ...(node.kind !== "Promise.all" && { isRacing: true }) };
      return { ...node, branches: node.branches.map((branch) => map(branch, place)) };
    }
    if (node.kind === "call" || node.kind === "children") return { ...node, body: map(node.body, {}) };
    if (!("body" in node)) return node;
    const body = map(node.body, { ...outer, ...(node.kind === "loop" && node.isParallel && { isParallel: true }) });
    if (node.kind !== "try") return { ...node, body };
    const cleanUp = { ...outer, isCleanUp: true };
    const { catch: caught, finally: last } = node;
    return {
      ...node,
      body,
      ...(caught && { catch: map(caught, cleanUp) }),
      ...(last && { finally: map(last, cleanUp) }),
    };
  });
}
