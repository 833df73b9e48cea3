/**
 * The event loop of a simulated process, on virtual time. While it is frozen, the process sends nothing and hears
 * nothing. Afterwards the code that blocked it continues, and then it catches up in Node's order: timers, input,
 * immediates. So a timeout fires before the reply that came in time is read.
 */

import type * as Api from "../../src/index.ts";

type Ports = Api.Engine["ports"];
type Action = () => void;
type Phase = "timers" | "input" | "immediates";

export class EventLoop {
  /** The ports of the process. Their clock does not claim to be exact, so the product treats it like a real one. */
  readonly ports: Ports;
  readonly #outside: Ports;
  readonly #onFreeze: (ms: number) => void;
  readonly #held: Record<Phase, Action[]> = { timers: [], input: [], immediates: [] };
  readonly #unsent: Action[] = [];
  /** The first is under way. The blocks of concurrent handlers add up. */
  readonly #freezes: { readonly ms: number; readonly resume: Action }[] = [];
  #isBehind = false;
  #isTurnPlanned = false;

  constructor(outside: Ports, onFreeze: (ms: number) => void = () => {}) {
    this.#outside = outside;
    this.#onFreeze = onFreeze;
    this.ports = {
      ...outside,
      clock: {
        now: () => outside.clock.now(),
        after: (ms, action, options) => this.#after("timers", ms, action, options?.background),
      },
      later: (action) => this.#enqueue("immediates", action),
    };
  }

  /** Whether it is frozen or still catching up. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Stands for `ms` of synchronous work. Resolves before any timer of the process fires. */
  readonly freeze = (ms: number): Promise<void> =>
    new Promise((resume) => {
      this.#isBehind = true;
      if (this.#freezes.push({ ms, resume }) === 1) this.#beginFreeze();
    });

  /** Other code blocks for `ms`, in a callback of its own. */
  freezeSoon(ms: number): void {
    this.#enqueue("input", () => void this.freeze(ms));
  }

  /** An outside service replies after `ms`. */
  readonly replyAfter = (ms: number, action: Action): Api.Timer => this.#after("input", ms, action, true);

  /** Like {@link EventLoop.replyAfter}, for code that awaits the reply. */
  readonly io = (ms: number): Promise<void> => new Promise((resolve) => this.replyAfter(ms, resolve));

  /** Resolves when the process reads input that arrives now. */
  read(): Promise<void> {
    return new Promise((resolve) => this.#run("input", resolve));
  }

  /** Makes a call over a socket, which is written to at the end of the tick. */
  async call<Reply>(send: () => Promise<Reply>): Promise<Reply> {
    const reply = new Promise<Reply>((resolve) => this.#unsent.push(() => resolve(send())));
    process.nextTick(() => this.#write());
    await Promise.allSettled([reply]);
    await this.read();
    return await reply;
  }

  /** Makes a callback, or each method of a listener, wait until the process reads input. Other values pass. */
  asInput<Listener>(listener: Listener): Listener;
  asInput(listener: unknown): unknown {
    if (typeof listener === "function")
      return (...args: unknown[]) => this.#run("input", () => void Reflect.apply(listener, undefined, args));
    if (typeof listener !== "object" || listener === null) return listener;
    const get = (_: object, name: string) => this.asInput((listener as Record<string, Action>)[name]?.bind(listener));
    return new Proxy({}, { get });
  }

  #after(phase: Phase, ms: number, action: Action, background = false): Api.Timer {
    let isCancelled = false;
    const onDue = () => this.#run(phase, () => isCancelled || action());
    const timer = this.#outside.clock.after(ms, onDue, { background });
    return {
      cancel() {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  #run(phase: Phase, action: Action): void {
    if (this.#isBehind) this.#held[phase].push(action);
    else action();
  }

  #enqueue(phase: Phase, action: Action): void {
    this.#held[phase].push(action);
    this.#planTurn();
  }

  #write(): void {
    if (this.#freezes.length === 0) for (const send of this.#unsent.splice(0)) send();
  }

  #beginFreeze(): void {
    const { ms, resume } = this.#freezes[0]!;
    this.#onFreeze(ms);
    this.#outside.clock.after(ms, () => {
      this.#freezes.shift();
      resume();
      if (this.#freezes.length > 0) return this.#beginFreeze();
      this.#write();
      this.#planTurn();
    });
  }

  /** Each callback gets a turn of its own, so that its microtasks run before the next. */
  #planTurn(): void {
    if (!this.#isTurnPlanned) this.#outside.later(() => this.#turn());
    this.#isTurnPlanned = true;
  }

  #turn(): void {
    this.#isTurnPlanned = false;
    if (this.#freezes.length > 0) return;
    const actions = Object.values(this.#held).find(({ length }) => length > 0);
    this.#isBehind &&= actions !== undefined;
    if (actions === undefined) return;
    actions.shift()!();
    this.#planTurn();
  }
}
