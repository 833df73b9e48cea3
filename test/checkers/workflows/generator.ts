/** Turns a seed into a program. Each program leaves out a random part of the language, so that the rest meets often. */

import { Draw } from "../runner/draw.ts";
import {
  type Action,
  type Code,
  JOB_ATTEMPTS,
  type Message,
  type Node,
  nodesOf,
  type Program,
  type Retry,
  type Round,
  racesOnlySteps,
  type Script,
  type Version,
  type Versioning,
} from "./program.ts";
import {
  asking,
  closeInRace,
  emitting,
  forgottenGuard,
  freezes,
  lateWrites,
  pauses,
  type Scenario,
} from "./scenarios.ts";

export interface Choices {
  readonly sandbox?: "thread" | "process";
  readonly crowd?: Crowd;
  /** The program has one of these, and may use `step.rollback` and `undoAttempts`. */
  readonly versionings?: readonly Versioning[];
  /** The operator overrides blocked jobs with `fromStep`. */
  readonly overrides?: boolean;
  /** The store loses recent writes. */
  readonly failovers?: boolean;
  /** The workflow has so much of this that a run reads only a part. */
  readonly load?: "backlog" | "open calls";
  readonly scenario?: Scenario;
  /** The workflow has a tag, by which the operator cancels it and sends most messages. */
  readonly tags?: boolean;
}

interface Abilities extends Choices {
  readonly unitMs: number;
}

/** Enough children for the child index, and enough lanes for the ring's overflow. */
export const CROWDS = { calls: 210, lanes: 1100 };

export type Crowd = keyof typeof CROWDS;

export const VERSIONED: Choices = {
  versionings: [
    { declares: [1, 2], isGuarded: true },
    { declares: [1, 2], isGuarded: true },
    { declares: [0, 2], isGuarded: true },
    { declares: [1, 2] },
    { declares: [1, 1] },
    { declares: [0, 0] },
  ],
};

export const OVERRIDDEN: Choices = { versionings: [{ declares: [1, 1] }], overrides: true };

export const FAILED_OVER: Choices = {
  versionings: [{ declares: [1, 2], isGuarded: true }, { declares: [1, 1] }],
  failovers: true,
};

export const BACKLOGGED: Choices = { load: "backlog" };
export const WIDE: Choices = { load: "open calls" };

const SAFELY_DEPLOYED: Choices = { versionings: [{ declares: [1, 2], isGuarded: true }] };

export const REPAIRED: Choices = { versionings: [{ declares: [1, 2] }], scenario: forgottenGuard };
export const PAUSING: Choices = { ...SAFELY_DEPLOYED, scenario: pauses };
export const RACING: Choices = { ...SAFELY_DEPLOYED, scenario: closeInRace };
export const EMITTING: Choices = { ...SAFELY_DEPLOYED, scenario: emitting };
export const ASKED: Choices = { ...SAFELY_DEPLOYED, scenario: asking };
export const ASKED_IN_FAILOVERS: Choices = { ...FAILED_OVER, scenario: asking };
export const STALLED: Choices = { ...SAFELY_DEPLOYED, scenario: lateWrites };

export const FROZEN_ALONE: Choices = { ...SAFELY_DEPLOYED, scenario: freezes({ isAlone: true }) };
export const FROZEN_IN_A_FLEET: Choices = { ...SAFELY_DEPLOYED, scenario: freezes({ isAlone: false }) };

export const DEFINED: Choices = {
  versionings: [
    { declares: [1, 2], isGuarded: true, isDefined: true },
    { declares: [1, 2], isDefined: true },
    { declares: [1, 1], isDefined: true },
  ],
};

/** Code that does not call `step.version`, and uses `step.rollback` and `undoAttempts`. */
export const UNDECLARED: Choices = { versionings: [{ declares: [0, 0] }] };

/** Where a node stands. */
interface Scope {
  readonly depth: number;
  readonly isChild?: boolean;
  /** Inside any other node of its job. */
  readonly isNested?: boolean;
  /** The first node of its block. */
  readonly isFirst?: boolean;
  readonly isRacing?: boolean;
  readonly isCleanUp?: boolean;
}

export const NODE_WEIGHTS: Record<Exclude<Node["kind"], "rollback">, number> = {
  run: 12,
  sleep: 4,
  wait: 5,
  call: 4,
  children: 1,
  "Promise.all": 3,
  "Promise.race": 2,
  "step.race": 3,
  loop: 1,
  try: 6,
  shield: 2,
  throw: 1,
  stall: 1,
  note: 2,
  restart: 1,
};

type ActionKind = Exclude<Action["do"], "replicate" | "fail over" | "stall" | "freeze">;

export const ACTION_WEIGHTS: Record<ActionKind, number> = {
  send: 5,
  cancel: 6,
  "cancel a child": 1,
  drain: 1,
  pause: 3,
  deploy: 3,
  crash: 3,
  "lose a reply": 1,
  blip: 2,
};

const ALWAYS = 99;

/** It draws from a stream of its own, so that the rest of the program is the same with and without tags. */
function withTags(program: Program, { tags, unitMs }: Abilities): Program {
  if (!tags) return program;
  const { chance } = new Draw(-program.seed, unitMs);
  const byTag = (message: Message): Message => (chance(0.7) ? { ...message, isByTag: true } : message);
  const rounds = program.rounds.map(({ whileDead, actions, ...round }) => ({
    ...round,
    ...(whileDead && { whileDead: byTag(whileDead) }),
    actions: actions.map((action) =>
      action.do === "send" ? { ...action, messages: action.messages.map(byTag) } : action,
    ),
  }));
  return { ...program, rounds, hasTag: true };
}

export function generateProgram(seed: number, abilities: Abilities): Program {
  const program = withTags(new Generator(seed, abilities).program(), abilities);
  return abilities.scenario?.(program, new Draw(-seed, abilities.unitMs)) ?? program;
}

class Generator {
  readonly #seed: number;
  readonly #abilities: Abilities;
  readonly #draw: Draw;
  readonly #kinds: Node["kind"][];
  readonly #actions: ActionKind[];
  readonly #failureRate: number;
  readonly #undoRate: number;
  readonly #changeRate: number;
  readonly #versioning: Versioning | undefined;
  readonly #editRate: number = 0;
  readonly #startsOn: Version = 1;
  #deployCount = 0;
  #nodeCount = 0;
  #blipCount = 0;

  constructor(seed: number, abilities: Abilities) {
    this.#seed = seed;
    this.#abilities = abilities;
    this.#draw = new Draw(seed, abilities.unitMs);
    const { chance, oneOf } = this.#draw;
    const some = <Name extends string>(weights: Record<Name, number>, always: Name, never: readonly Name[]) =>
      (Object.keys(weights) as Name[])
        .filter((name) => name === always || (chance(0.65) && !never.includes(name)))
        .flatMap((name) => Array.from({ length: weights[name] }, () => name));
    this.#kinds = some(NODE_WEIGHTS, "run", []);
    // A sandbox outlives the simulated crash of its worker, and cannot see the blips.
    this.#actions = some(ACTION_WEIGHTS, "send", abilities.sandbox ? ["crash", "blip"] : []);
    this.#failureRate = oneOf(0, 0.15, 0.3);
    this.#undoRate = oneOf(0, 0.5, 0.9);
    this.#changeRate = this.#actions.includes("deploy") ? oneOf(0, 0.25) : 0;
    if (abilities.load === "backlog") this.#kinds.push(...Array<"wait">(12).fill("wait"));
    this.#versioning = abilities.versionings && oneOf(...abilities.versionings);
    if (this.#versioning === undefined) return;
    this.#changeRate = 0;
    this.#startsOn = seed % 4 === 0 ? 2 : 1;
    this.#editRate = abilities.overrides ? 0.4 : oneOf(0, 0.1, 0.2, 0.4);
    if (this.#undoRate > 0 && chance()) this.#kinds.push("rollback", "rollback", "rollback");
    if (this.#editRate > 0) this.#actions.push("deploy", "deploy", "deploy");
  }

  program(): Program {
    const { chance, int, ms, times } = this.#draw;
    const { unitMs, sandbox, crowd, load } = this.#abilities;
    const code = this.#code();
    if (crowd !== undefined) code.unshift(this.#run({ depth: 0 }, 0), this.#crowd(crowd));
    const hasParent = chance(0.15);
    const hasOneQueue = !this.#actions.includes("drain") && chance(0.4);
    const rounds: Round[] = [{ actions: this.#timeline(5) }, ...times(1, 3, () => this.#laterRound(hasParent))];
    if (this.#seed % 3 === 0) rounds[1] = { ...rounds[1]!, whileDead: { name: "a", ifDead: "keep" } };
    if (this.#editRate > 0 && this.#deployCount === 0)
      rounds[0] = { actions: rounds[0]!.actions.toSpliced(int(0, 2), 0, { afterMs: ms(0, 12), ...this.#deploy() }) };
    if (load === "open calls") code.push(this.#besideOpenCalls(code.splice(0)));
    if (load === "backlog") rounds[0] = { actions: [this.#backlog(), ...rounds[0]!.actions] };
    if (load !== undefined) code.unshift({ kind: "run", name: this.#name("run"), returns: "large" });
    const needsTimeout =
      nodesOf(code).some(({ kind }) => kind === "stall") || JSON.stringify(rounds).includes("stalled");
    return {
      seed: this.#seed,
      unitMs,
      code,
      rounds,
      ...(this.#versioning && { versioning: this.#versioning }),
      ...(chance(0.4) && { latencyMs: int(1, 3) }),
      ...(needsTimeout && { timeout: ms(30) }),
      ...(chance(0.3) && !sandbox && { hasTwoWorkers: true }),
      ...(hasOneQueue && { hasOneQueue }),
      ...(hasParent && { hasParent }),
      ...(chance(0.2) && { hasOrderedLane: true }),
      ...(sandbox && { sandbox }),
      ...(chance(0.12) && { deadline: ms(2, 40) }),
      ...(this.#startsOn === 2 && { startsOn: 2 }),
      ...(this.#versioning && chance(0.1) && this.#withLargeJournal(code)),
      ...(this.#versioning && chance(0.3) && this.#withRejections(this.#versioning)),
      ...(this.#versioning && chance() && { onBlocked: "promote" }),
      ...(this.#abilities.overrides && { onBlocked: "fromStep", rounds: rounds.slice(0, 1) }),
      ...(this.#abilities.failovers && this.#withFailovers(code, rounds)),
    };
  }

  /** Not with unguarded edits: a rejection in front of stored steps asks for the job's end without them. */
  #withRejections(versioning: Versioning): Pick<Program, "versioning"> {
    return versioning.isGuarded || this.#editRate === 0 ? { versioning: { ...versioning, rejects: true } } : {};
  }

  #withLargeJournal(code: Code): Pick<Program, "code" | "stepCacheBytes"> {
    const cache = this.#draw.oneOf({}, {}, { stepCacheBytes: 0 }, { stepCacheBytes: 34_500 });
    return { code: [{ kind: "run", name: this.#name("run"), returns: "large" }, ...code], ...cache };
  }

  /** A first loop fills the caches, and a last step fails so that the operator retries. */
  #withFailovers(code: Code, rounds: readonly Round[]): Partial<Program> {
    const { chance, int, ms } = this.#draw;
    const run = () => ({ kind: "run", name: this.#name("run") }) as const;
    const body: Code = [run(), { kind: "sleep", name: this.#name("sleep"), ms: ms(1, 3) }];
    const loop: Node = { kind: "loop", name: this.#name("loop"), count: int(3, 5), body };
    const withFailover = (round: Round): Round => {
      const at = int(0, Math.min(1, round.actions.length));
      const actions = round.actions.toSpliced(at + int(0, 1), 0, {
        do: "fail over",
        afterMs: ms(2, 8) + int(0, 9),
        ms: ms(4, 16),
      });
      // A replica that does not catch up loses this round's retry too.
      return {
        ...round,
        actions: chance(0.8) ? actions.toSpliced(at, 0, { do: "replicate", afterMs: ms(0, 4) + int(0, 9) }) : actions,
      };
    };
    return {
      code: [{ ...run(), returns: "large" }, loop, ...code, { ...run(), fails: int(0, 3) }],
      rounds: rounds.map((round) => (chance(0.8) ? withFailover(round) : round)),
      // The third holds the journal for about ten steps.
      stepCacheBytes: [2 ** 26, 0, 36_500, 2 ** 26][this.#seed % 4]!,
      hasTwoWorkers: true,
      hasReplica: true,
    };
  }

  #code(): Node[] {
    for (;;) {
      this.#nodeCount = 0;
      const code = this.#draw.times(1, 4, () =>
        this.#node({ depth: 0, isNested: this.#abilities.load === "open calls" }),
      );
      if (this.#editRate === 0 || racesOnlySteps(code)) return code;
    }
  }

  #name(kind: string): string {
    return `${kind.replace(/^\w+\./, "")}${++this.#nodeCount}`;
  }

  #crowd(crowd: Crowd): Node {
    const count = CROWDS[crowd];
    // The children take some time, so that the lanes pile up.
    const body = [{ kind: "run", name: this.#name("run"), ms: this.#draw.ms(2) } as const];
    if (crowd === "lanes") return { kind: "children", name: this.#name("children"), count, body };
    const call: Node = { kind: "call", name: this.#name("call"), body, ...(this.#undoRate > 0 && { undo: {} }) };
    return { kind: "loop", name: this.#name("loop"), count, isParallel: true, body: [call] };
  }

  #backlog(): Action {
    const { oneOf, times } = this.#draw;
    return { do: "send", messages: times(12, 16, () => ({ name: oneOf("a", "a", "b", "unread") })) };
  }

  /** More than 32 calls stay open while the code runs and a few others end. */
  #besideOpenCalls(code: Code): Node {
    const calls = (count: number, ms: number): Code => {
      const body: Code = [{ kind: "sleep", name: this.#name("sleep"), ms }];
      const call: Node = { kind: "call", name: this.#name("call"), body };
      return [{ kind: "loop", name: this.#name("loop"), count, isParallel: true, body: [call] }];
    };
    const { ms, times } = this.#draw;
    const branches = [calls(33, ms(20, 40)), ...times(2, 3, () => calls(1, ms(1, 20))), code];
    return { kind: "Promise.all", name: this.#name("all"), branches };
  }

  #block(scope: Scope, max = 2): Code {
    return this.#draw.times(1, max, (at) =>
      this.#node({ ...scope, depth: scope.depth + 1, isNested: true, isFirst: at === 0 }),
    );
  }

  #node(scope: Scope, wanted?: Node["kind"]): Node {
    const { chance, oneOf } = this.#draw;
    const node = this.#uneditedNode(scope, wanted);
    if (this.#editRate === 0 || !chance(this.#editRate)) return node;
    const mustStay = scope.isRacing && scope.isFirst;
    return { ...node, edit: mustStay ? oneOf("renamed", "moved") : oneOf("added", "removed", "renamed", "moved") };
  }

  #uneditedNode(scope: Scope, wanted: Node["kind"] | undefined): Node {
    const { chance, int, ms, oneOf, times } = this.#draw;
    const kind = wanted ?? oneOf(...this.#kinds.filter((each) => this.#fits(each, scope)));
    if (kind === "run") return this.#run(scope, this.#failureRate);
    const name = this.#name(kind);
    const childCode = () => times(1, 2, () => this.#node({ depth: scope.depth + 1, isChild: true }));
    switch (kind) {
      case "sleep":
        return { kind, name, ms: ms(1, 12) };
      case "wait": {
        // Only the workflow itself gets messages.
        const timeout = (scope.isChild || chance(0.4)) && { timeout: ms(1, 15) };
        const alsoFor = chance(this.#changeRate * 2) && { alsoFor: "new" };
        return { kind, name, for: oneOf(["a"], ["a"], ["b"], ["a", "b"]), ...alsoFor, ...timeout };
      }
      case "call": {
        const deadline = chance(0.25) && { deadline: ms(1, 12) };
        return { kind, name, body: childCode(), ...this.#oddValue(), ...this.#undo(scope), ...deadline };
      }
      case "children":
        return { kind, name, count: int(1, 2), body: childCode() };
      case "Promise.all": {
        // Often each branch has its own clean-up.
        const inner = { ...scope, depth: scope.depth + 1, isNested: true };
        const branch = chance(0.35) ? () => [this.#node(inner, "try")] : () => this.#block(scope);
        return { kind, name, branches: times(2, 3, branch) };
      }
      case "Promise.race":
      case "step.race":
        return { kind, name, branches: times(2, 3, () => this.#block({ ...scope, isRacing: true }, oneOf(1, 1, 2))) };
      case "loop":
        return { kind, name, count: int(2, 3), body: this.#block(scope), ...(chance(0.4) && { isParallel: true }) };
      case "try": {
        // After a cancellation, only a block in a shield runs.
        const cleanUp = (): Code => {
          const block = this.#block({ ...scope, isCleanUp: true });
          return chance() ? [{ kind: "shield", name: this.#name("shield"), body: block }] : block;
        };
        const ends = oneOf({}, {}, { ends: "swallow" }, { ends: "own error" });
        const body = [
          ...this.#block(scope),
          ...(chance(0.3)
            ? [{ kind: "run", name: this.#name("run"), fails: int(1, 2), ...this.#undo(scope) } as const]
            : []),
        ];
        if (chance(0.25)) return { kind, name, body, finally: cleanUp() };
        return { kind, name, body, catch: cleanUp(), ...ends, ...(chance(0.2) && { finally: cleanUp() }) };
      }
      case "shield":
        return { kind, name, body: this.#block(scope, 3) };
      default:
        return { kind, name };
    }
  }

  #fits(kind: Node["kind"], { depth, isChild, isNested, isFirst, isRacing, isCleanUp }: Scope): boolean {
    switch (kind) {
      case "run":
      case "sleep":
      case "wait":
        return true;
      // A race against code without steps has no stable winner.
      case "note":
        return !(isRacing && isFirst);
      // These end or suspend the whole run, so a race could not go on without them.
      case "restart":
        return !isNested && !isChild;
      case "stall":
        return !isNested && this.#nodeCount > 1;
      case "children":
        return depth < 2 && !isRacing && !isCleanUp;
      case "rollback":
        return this.#nodeCount > 0;
      case "throw":
        return !isCleanUp && !isRacing && this.#nodeCount > 0;
      default:
        return depth < (isCleanUp || this.#nodeCount > 12 ? 2 : 3);
    }
  }

  #run(scope: Scope, failureRate: number): Node {
    const { chance, int } = this.#draw;
    const script = this.#script(failureRate);
    const attempts = chance(0.4) && { attempts: int(2, 3) };
    const name = this.#name("run");
    return { kind: "run", name, ...script, ...attempts, ...this.#oddValue(), ...this.#undo(scope) };
  }

  #script(failureRate: number): Script {
    const { chance, ms, oneOf } = this.#draw;
    const hows = [{}, {}, {}, {}, { how: "give up" }, { how: "hang" }, { how: "crash" }] as const;
    const how = oneOf(...(this.#abilities.sandbox ? hows.slice(0, -1) : hows));
    return {
      ...(chance(0.6) && { ms: ms(1, 8), ...(chance(0.3) && { isDeaf: true }) }),
      ...(chance(failureRate) && { fails: oneOf(1, 1, 2, 3, 4, ALWAYS), ...how }),
      ...(chance(0.08) && !this.#abilities.sandbox && { usesLimiter: true }),
    };
  }

  #undo({ isCleanUp, isRacing }: Scope): { undo?: Script } {
    const { chance } = this.#draw;
    if (!chance(isCleanUp ? this.#undoRate / 4 : this.#undoRate)) return {};
    const attempts = this.#versioning && chance(0.3) && { attempts: this.#draw.int(1, 4) };
    const script = { ...this.#script(attempts ? 0.5 : this.#failureRate / 2), ...attempts };
    // An undo has the job's timeout, which may be none.
    const { how, ...ending } = script;
    return {
      undo: { ...(how === "hang" ? ending : script), ...(!isRacing && chance(this.#changeRate / 3) && { only: 1 }) },
    };
  }

  #oddValue(): Pick<Node & { kind: "run" }, "returns"> {
    const { chance, oneOf } = this.#draw;
    return chance(0.1) ? { returns: oneOf("empty", "nothing", "bigint") } : {};
  }

  #laterRound(hasParent: boolean): Round {
    const { chance, int, oneOf } = this.#draw;
    const ways: Retry[] = [
      { by: "retry" },
      { by: "retry" },
      { by: oneOf("retry all", "retryJobs") },
      { by: "fromStep", pick: int(0, 20) },
    ];
    if (hasParent) ways.push({ by: "retry all of the parent" }, { by: "retry all of the parent" });
    if (this.#undoRate > 0) ways.push({ by: "cleanUp" });
    return { retry: oneOf(...ways), actions: chance() ? [] : this.#timeline(3) };
  }

  #timeline(max: number): Action[] {
    const { ms, oneOf, times } = this.#draw;
    const actions = times(0, max, () => this.#action(oneOf(...this.#actions))).flat();
    // A few extra milliseconds land an action between two commands of one run.
    return actions.map((action) => ({
      afterMs: oneOf(0, ms(0, 2), ms(1, 6), ms(1, 12)) + oneOf(0, 0, 1, 4, 9),
      ...action,
    }));
  }

  #deploy(): Action {
    const { chance, ms, oneOf } = this.#draw;
    const deploy = { do: "deploy", ms: oneOf(0, ms(2), ms(30)) } as const;
    if (this.#versioning === undefined) return deploy;
    const isRollback = (this.#startsOn + this.#deployCount++) % 2 === 0;
    return { ...deploy, ...(chance(0.4) && { overlapMs: ms(0, 30) }), ...(isRollback && { isRollback }) };
  }

  #action(kind: ActionKind): Action[] {
    const { chance, int, ms, oneOf, times } = this.#draw;
    const message = (): Message => ({
      name: oneOf("a", "a", "b"),
      ...(chance(0.15) && { data: oneOf("nothing", "nothing", "unreadable") }),
    });
    switch (kind) {
      case "send":
        return [{ do: kind, messages: times(1, oneOf(1, 1, 3), message) }];
      case "cancel":
        if (chance(0.15)) return [{ do: kind, inBulk: true }];
        return [{ do: kind, ...(chance(0.12) && { force: true }) }];
      case "drain":
        return [{ do: "pause", ms: ms(5, 20) }, { do: "cancel" }, { do: kind }];
      case "pause": {
        // What happens during a backlog must keep its order.
        const meanwhile = chance() ? [...this.#action("send"), { do: "cancel", afterMs: ms(1, 8) } as const] : [];
        return [{ do: kind, ms: ms(5, 30) }, ...meanwhile];
      }
      case "deploy":
        return [this.#deploy()];
      case "crash":
      case "lose a reply":
        return [{ do: kind, queue: oneOf("main", "main", "side"), afterCalls: int(0, 6) }];
      case "blip":
        if (++this.#blipCount >= JOB_ATTEMPTS) return [];
        return [{ do: kind, in: oneOf("handler", "handler", "encode", "decode", "stalled decode") }];
      default:
        return [{ do: kind }];
    }
  }
}
