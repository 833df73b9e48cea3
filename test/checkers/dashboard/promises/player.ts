/** An operator who opens one dialog, confirms it, and compares what it has said with the shop's ledger. */

/* oxlint-disable typescript/no-unsafe-argument, typescript/no-unsafe-assignment, typescript/no-unsafe-call */
/* oxlint-disable typescript/no-unsafe-member-access, typescript/no-unsafe-return -- responses are untyped JSON */

import type * as Api from "../../../../src/index.ts";
import type { createDashboard } from "../../../../src/integrations/dashboard/index.ts";
import type * as Testing from "../../../../src/integrations/testing/index.ts";
import type { Check } from "../../runner/checker.ts";
import { Draw } from "../../runner/draw.ts";
import type { Program } from "./generator.ts";
import { type Entry, Shop } from "./shop.ts";

export interface Site {
  readonly api: typeof Api;
  readonly testing: typeof Testing;
  readonly createDashboard: typeof createDashboard;
}

export interface History {
  readonly situations: readonly string[];
  /** The previews and replies. */
  readonly shown: readonly unknown[];
  readonly ledger: readonly Entry[];
}

const namesIn = (entries: readonly Entry[], fact: Entry["fact"]) =>
  new Set(entries.flatMap((entry) => (entry.fact === fact ? entry.name : [])));

export async function play(program: Program, site: Site, check: Check): Promise<History> {
  await using world = site.testing.createTestWorld();
  await using operator = new Operator(program, site, world, check);
  return await operator.play();
}

class Operator {
  readonly #situations: string[] = [];
  readonly #shown: unknown[] = [];
  readonly #program: Program;
  readonly #world: Testing.TestWorld;
  readonly #check: Check;
  readonly #shop: Shop;
  readonly #queue: Api.Queue;
  readonly #dashboard: ReturnType<Site["createDashboard"]>;
  readonly #draw: Draw;
  #id = "";
  #requests = 0;
  /** Two requests can wait for the clock at once. */
  #passing = Promise.resolve();

  constructor(program: Program, site: Site, world: Testing.TestWorld, check: Check) {
    this.#program = program;
    this.#world = world;
    this.#check = check;
    this.#draw = new Draw(-program.seed, 1);
    this.#shop = new Shop(site.api, program, world.ports.clock);
    this.#queue = world.queue(this.#shop.definition);
    world.worker(this.#shop.definition, this.#shop.handlers, { concurrency: 10 });
    const { connection } = world;
    this.#dashboard = site.createDashboard({ connection, queues: ["q"], authorize: () => true, onAction() {} });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#dashboard.close();
  }

  async play(): Promise<History> {
    const { dialog, at } = this.#program;
    if (dialog === "cancel a rerun") this.#shop.weather = "repaired";
    this.#id = (await this.#queue.add("order", {})).id;
    await (dialog === "cancel a rerun" ? this.#finish("repaired") : this.#pass(at));
    if (dialog === "cancel") await this.#cancel();
    else if (dialog === "message") await this.#sendMessages();
    else if (dialog === "end sleep") await this.#endSleep();
    else await this.#rerun();
    return { situations: this.#situations, shown: this.#shown, ledger: this.#shop.ledger };
  }

  async #cancel(): Promise<void> {
    const { ledger } = this.#shop;
    const page = await this.#openPage();
    if (page === undefined) return;
    const preview = await this.#get("cancelPreview");
    const doubted = namesIn(
      ledger.filter(({ isCommit }) => isCommit),
      "started",
    )
      .difference(namesIn(ledger, "returned"))
      .difference(namesIn(ledger, "rejected"))
      .difference(namesIn(ledger, "undone"));
    const list = (name: string) => new Set<string>(preview[name].names);
    this.#expectNone("doubtsAreNamed", doubted.difference(list("inDoubt")).difference(list("inDoubtWithUndo")));
    await this.#pass(this.#program.hesitation);
    const count = ledger.length;
    const current = await this.#get("cancelPreview");
    const reply = await this.#post("changeJob", { change: "cancel" }, { ...page.seen, ...preview.seen });
    if (reply.code !== undefined) return void this.#check("freshPagesAreAccepted", this.#program.hesitation > 0);
    this.#note(preview);
    await this.#finish("after the outage");

    const [before, after] = [ledger.slice(0, count), ledger.slice(count)];
    const undone = namesIn(after, "undone");
    const oldKeys = new Set(before.map(({ key }) => key));
    // No journal shows the code ahead, so the dialog says that a later commit in a shield would keep these steps.
    const known = list("inDoubt").union(list("inDoubtWithUndo"));
    const commits = after.filter(({ fact, isCommit }) => fact === "returned" && isCommit);
    if (commits.every(({ name }) => known.has(name)))
      this.#expectNone("promisedUndosRun", list("undos").difference(undone));
    const started = new Set(
      after.flatMap(({ fact, name, key }) => (fact === "started" && !oldKeys.has(key) ? name : [])),
    );
    const mayRun = ["undos", "unlessCommitted", "ifChildCompletes"].flatMap((name) => current[name].names);
    this.#expectNone("onlyListedUndosRun", undone.difference(new Set(mayRun)).difference(started));
    this.#expectNone("keptStepsStay", list("kept").intersection(undone));
    this.#expectNone("promisedHooksRun", list("hooks").difference(namesIn(after, "hook")));
    const state = await this.#queue.getState(this.#id);
    this.#check("cancelledJobsEnd", state === (preview.completes ? "completed" : "dead"), state);
  }

  async #rerun(): Promise<void> {
    const { ledger } = this.#shop;
    const { dialog, isStopped, isPaused, at } = this.#program;
    if (isStopped && dialog === "rerun") await this.#queue.cancel(this.#id, "stuck", { force: true });
    if (dialog === "rerun") await this.#pass(100);
    const { run } = await this.#get("run");
    const { names } = await this.#get("steps");
    if (names.length === 0 || (run.finished === undefined && (!run.isBlocked || run.isEnding))) return;
    const step = this.#draw.oneOf(...names);
    const preview = await this.#get("redoneSteps", { step });
    const count = ledger.length;
    this.#shop.weather = dialog === "rerun" ? "repaired" : "outage";
    // The cancellation then finds a retry that no worker has applied.
    if (dialog === "cancel a rerun" && isPaused && isStopped) await this.#queue.pause();
    const state = run.state === "completed" ? "completed" : "dead";
    const reply = await this.#post("retryFromStep", { step, state, messages: "discard", force: true }, run.seen);
    if (reply.code !== undefined) return;
    if (dialog === "cancel a rerun") return await this.#pass(at).then(() => this.#cancel());
    this.#note(preview);
    await this.#finish("repaired");

    const [before, after] = [ledger.slice(0, count), ledger.slice(count)];
    const keysOf = (entries: Entry[], name: string) =>
      new Set(entries.flatMap((entry) => (entry.fact === "started" && entry.name === name ? entry.key : [])));
    const hasCompleted = (await this.#queue.getState(this.#id)) === "completed";
    // A list shows only its first names.
    const isCut = Object.values<{ names: []; count: number }>(preview).some(({ names, count }) => count > names.length);
    for (const name of namesIn(before, "started")) {
      const [old, again] = [keysOf(before, name), keysOf(after, name)];
      const fate = ["repeated", "resumed", "children", "kept"].find((each) => preview[each].names.includes(name));
      const text = `${name} is ${fate}, and ran with [${[...again].join()}] after [${[...old].join()}]`;
      if (fate === "repeated")
        this.#check("repeatedStepsRunAnew", again.isDisjointFrom(old) && (again.size > 0 || !hasCompleted), text);
      else if (fate === "resumed") this.#check("resumedStepsKeepTheirKeys", again.isSubsetOf(old), text);
      else if (fate !== undefined || (!isCut && namesIn(before, "returned").has(name) && !isStopped))
        this.#check("otherStepsDoNotRun", again.size === 0, text);
    }
  }

  /** Two operators answer, each from the first page or from a new one, together or one after the other. */
  async #sendMessages(): Promise<void> {
    const { chance, oneOf } = this.#draw;
    const { isStopped, hesitation, sharesNames } = this.#program;
    const offered = (page) =>
      page?.steps.filter(({ kind, state, decided }) => kind === "wait" && state === "waiting" && !decided) ?? [];
    const first = await this.#openPage();
    if (offered(first).length === 0) return;
    await this.#pass(hesitation);
    if (isStopped) await this.#queue.cancel(this.#id);
    const sent: { wait: string; data: number; reply: Promise<{ code?: string; message?: string }> }[] = [];
    for (const data of [1, 2]) {
      const isFresh = chance(data === 1 ? 0.2 : 0.5);
      if (isFresh) await Promise.all(sent.map(({ reply }) => reply));
      if (isFresh) await this.#pass(0);
      const page = isFresh ? (await this.#get("run")).run : first;
      if (page.steps.some(({ decided }) => decided?.message)) this.#situations.push("an unread answer");
      if (offered(page).length === 0 || page.finished !== undefined) continue;
      const wait = oneOf(...offered(page));
      const input = { step: wait.name, name: oneOf(...wait.for), payload: String(data) };
      const reply = this.#post("sendMessage", input, page.seen);
      sent.push({ wait: wait.name, data, reply });
      if (isFresh && !sharesNames) this.#check("freshPagesAreAccepted", (await reply).code === undefined);
      else if (chance()) await reply;
    }
    const replies = await Promise.all(sent.map(({ reply }) => reply));
    await this.#finish("repaired");
    for (const [at, { wait, data }] of sent.entries()) {
      const { code, message = "sent" } = replies[at]!;
      const takers = [...this.#shop.received].flatMap(([name, got]) => (got === data ? name : []));
      this.#situations.push(message.split(".")[0]!);
      this.#check("messagesReachTheirWait", takers.join() === (code ? "" : wait), `${wait}: ${takers.join()}`);
    }
  }

  async #endSleep(): Promise<void> {
    const hasTimer = ({ kind, state, due, decided, running }) =>
      (kind === "sleep" || kind === "run") && state === "waiting" && due !== undefined && !decided && !running;
    const page = await this.#openPage();
    const timers = page?.steps.filter((step) => hasTimer(step) && !step.name.startsWith("poll")) ?? [];
    if (timers.length === 0 || page.isBlocked) return;
    const chosen = this.#draw.oneOf(...timers);
    await this.#pass(this.#program.hesitation);
    const readSteps = async () => (await this.#queue.getSteps(this.#id)) as Api.StepInfo[];
    const before = await readSteps();
    const wasBlocked = (await this.#queue.getJob(this.#id))?.blocked !== undefined;
    const reply = await this.#post("endSleep", { step: chosen.name }, page.seen);
    const now = this.#world.clock.now();
    const isStillAhead =
      page.addedAt + chosen.due > now && before.some((step) => step.name === chosen.name && step.dueAt);
    if (reply.code !== undefined)
      return void this.#check("timersCanBeEnded", !isStillAhead || wasBlocked, reply.message);
    await this.#queue.resume();
    await this.#pass(0.75);
    const after = await readSteps();
    const raceOf = (name: string) => name.replace(/-(yes|no|late)$/, "");
    for (const { name, dueAt = 0, attempts } of before) {
      const step = after.find((each) => each.name === name)!;
      const hasEnded = step.state !== "waiting" || step.attempts > attempts || step.dueAt !== dueAt;
      if (name === chosen.name)
        this.#check("theNamedTimerEnds", step.state !== "waiting" || step.attempts > attempts, name);
      else if (dueAt > now + 1000 && raceOf(name) !== raceOf(chosen.name)) {
        this.#situations.push(name.startsWith("poll") ? "a timer beside a poll" : "a timer beside another");
        this.#check("otherTimersGoOn", !hasEnded, name);
      }
    }
  }

  /** Returns the run view, unless the job has finished. */
  async #openPage() {
    if (this.#program.isPaused) await this.#queue.pause();
    const { run } = await this.#get("run");
    return run.finished === undefined && run.seen.hasSteps === "true" ? run : undefined;
  }

  async #finish(weather: Shop["weather"]): Promise<void> {
    await this.#pass(1);
    await this.#queue.resume();
    await this.#pass(10);
    this.#shop.weather = weather;
    // A blocked step is tried every five to ten minutes.
    for (let minutes = 0; minutes < 60; minutes++) {
      if (["dead", "completed"].includes(await this.#queue.getState(this.#id))) return;
      await this.#pass(60);
    }
  }

  #pass(seconds: number): Promise<void> {
    this.#passing = this.#passing.then(() => this.#world.clock.advance(seconds * 1000));
    return this.#passing;
  }

  #note(preview: Record<string, { count?: number }>): void {
    this.#situations.push(...Object.keys(preview).filter((list) => preview[list]?.count));
  }

  #expectNone(rule: string, names: ReadonlySet<string>): void {
    this.#check(rule, names.size === 0, [...names].join());
  }

  async #get(name: string, input = {}) {
    const query = encodeURIComponent(JSON.stringify({ queue: "q", id: this.#id, ...input }));
    const reply = await (
      await this.#dashboard.fetch(new Request(`http://localhost/_api/${name}?input=${query}`))
    ).json();
    if (name !== "run" && name !== "steps") this.#shown.push({ [name]: reply, ...input });
    return reply;
  }

  /** A request can wait for another one, or for a worker, so the clock moves if it takes long. */
  async #post(name: string, input: object, seen: object) {
    const body = JSON.stringify({
      queue: "q",
      id: this.#id,
      ...input,
      intent: { id: `request-${++this.#requests}`, seen },
    });
    const init = { method: "POST", headers: { "Content-Type": "application/json" }, body };
    const replies: { code?: string; message?: string }[] = [];
    const replied = this.#dashboard.fetch(new Request(`http://localhost/_api/${name}`, init));
    void replied.then(async (response) => replies.push(await response.json()));
    for (let turns = 1; replies.length === 0; turns++) await this.#pass(turns % 10 === 0 ? 0.05 : 0);
    this.#shown.push({ [name]: replies[0], ...input });
    return replies[0]!;
  }
}
