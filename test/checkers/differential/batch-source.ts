/** Mixes random `PUT`, `EDIT` and `CYCLE` calls into the steps of an {@link ActSource}, on the same jobs. */

import type { Reply } from "../../../src/core/engine/engine.ts";
import { CommandSource, type CommandSourceOptions, type Step } from "./command-source.ts";

const TEXTS = ["", "p", '{"a":1}', "\u00ff\u0000", "job", "x".repeat(80)];
const ALIASES = ["%id:a", "%id:b", "%id:3", "%id:40"];
const POLICIES = ["wt", "fp", "id", "co", "rm"];
const SIDES = ["back", "back", "front"];
const ALL = String(Number.MAX_SAFE_INTEGER);

/** Keys expire by the server's real clock, so a time to live must outlast the run. */
const LONG_MS = "2000000000";

export class BatchSource extends CommandSource {
  readonly #random: () => number;
  readonly #base: string;
  readonly #share: number;
  readonly #claimed: string[] = [];
  #now: number;
  readonly #queued: Step[] = [];

  constructor(options: CommandSourceOptions, share: number) {
    super(options);
    this.#random = options.random;
    this.#base = `emq:{${options.queue}}:`;
    this.#share = share;
    this.#now = options.now;
  }

  override preparation(): Step[] {
    return [...super.preparation(), { kind: "command", parts: ["HSET", `${this.#base}meta`, "changes_max", "100"] }];
  }

  override next(): Step {
    const step = this.#queued.shift() ?? this.#draw();
    if (step.kind === "clock") this.#now += step.ms;
    return step;
  }

  override learn(step: Step, reply: Reply): void {
    super.learn(step, reply);
    if (step.kind !== "act" || step.command !== "CYCLE") return;
    const jobs = (reply as Reply[])[2] as string[];
    this.#claimed.push(...jobs.filter((_, at) => at % 6 === 0));
  }

  #draw(): Step {
    if (this.#random() >= this.#share) return super.next();
    if (this.#random() < 0.1) return { kind: "clock", ms: this.#one([1, 50, 300, 70_000]) };
    const command = this.#one(["PUT", "EDIT", "CYCLE"] as const);
    const draw = { PUT: () => this.#add(), EDIT: () => this.#edit(), CYCLE: () => this.#cycleSteps() }[command];
    const head =
      command === "CYCLE"
        ? [
            this.#one(["", "w1"]),
            this.#one(["200", "60000"]),
            this.#one(["0", "0", "0", "2"]),
            LONG_MS,
            this.#one(["0", "3"]),
          ]
        : [];
    const args = [String(this.#now), ...head, ...Array.from({ length: this.#one([1, 1, 2, 5]) }, draw).flat()];
    if (this.#random() < 0.03)
      args.push(...this.#one([["?"], ["job"], ["keep", "1", "-1", "1"], this.#add().slice(0, 6)]));
    const limiter = `${this.#base}limiter`;
    const window = this.#one([
      ["DEL", limiter],
      ["PEXPIREAT", limiter, String(this.#now + Number(LONG_MS))],
    ]);
    if (command === "CYCLE") this.#queued.push({ kind: "command", parts: window });
    this.#queued.push({ kind: "act", command, keys: [this.#base, `${this.#base}pending`], args });
    // Later entries continue from this ID, so both sides number the change log by the run's clock.
    return { kind: "command", parts: ["XADD", `${this.#base}stream:changes`, `${this.#now}-*`, "custom", "1"] };
  }

  #add(): string[] {
    const target = this.#one([...SIDES, "back", "back", "scheduled", "awaiting_children"]);
    const dedup = [
      "dedup",
      this.#one(["d1", "d2"]),
      this.#one(["", "r", "re", "s", "f", "rf"]),
      this.#one(["0", "0", LONG_MS]),
    ];
    const parent = ["parent", this.#ref(), this.#one(["", "", "far"]), this.#one(POLICIES), "{}"];
    const before = target === "awaiting_children" ? [] : this.#one([[], [], [], [], dedup, parent]);
    const alias = this.#random() < 0.2 ? this.#one(ALIASES) : "";
    const job = [this.#one(this.ids), alias, "mail", this.#one(TEXTS), "{}", this.#one(["0", "0", "0", "7"])];
    const add = ["add", ...job, String(this.#now), target === "scheduled" ? "250" : "0", target];
    return ["job", "", ...before, ...add, ...(target === "awaiting_children" ? ["seal"] : [])];
  }

  #edit(): string[] {
    const [text, side, due] = [this.#one(TEXTS), this.#one(SIDES), String(this.#now + 100)];
    if (this.#random() < 0.3) {
      const steps = this.#one([
        ["extend", "500"],
        ["move", "scheduled", due, "failure", text],
        ["promote", "move", side, "0", "count", "deferred", "1"],
        ["waits", "", "move", "awaiting_children", due],
        ["idle", "move", "front", "0", "count", "stalled", "1", "emit", "stalled", "1"],
      ]);
      return ["job", this.#claimed[0] ?? this.#ref(), "owner", this.#token(), ...steps];
    }
    const steps = this.#one([
      [this.#one(["read", "peek", "seal"])],
      ["set", this.#one(["payload", "progress", "doomed"]), text, "emit", "progress", text],
      ["log", text, this.#one(["0", "2"])],
      ["priority", this.#one(["0", "7", "2097152"]), side],
      ["state", "scheduled", "move", this.#one([side, "scheduled"]), due],
      ["state", this.#one(["dead", "completed"]), "move", side, "0", "reset", this.#one(["failures", "starts"])],
      ["idle", "undedup", "d1", "remove", this.#one(["quiet", "logged", "cascade"])],
      ["equal", "payload", text, "remove", "logged"],
      ["expect", "JOB00000000001", "far", this.#one(POLICIES), "%id:far"],
      ["signal", "JOB00000000001", this.#one(["done", "failed", "removed", "reopened"]), text],
      ["absent", this.#ref(), "series", "s", this.#one(["", "a"]), this.#one(["", "a"]), due],
      ["worker", "w1", "1", "1000", this.#one(["0", "2"]), "null"],
    ]);
    return ["job", this.#ref(), ...steps];
  }

  #cycleSteps(): string[] {
    if (this.#random() < 0.4) return ["take", "t"];
    const keep = ["keep", this.#one(["0", "0", "3", ALL]), this.#one(["0", String(this.#now - 100)]), "2"];
    const job = [this.#claimed.shift() ?? this.#ref(), this.#token(), this.#one(TEXTS)];
    const finish = this.#random() < 0.7 ? ["done", ...job] : ["fail", ...job, this.#one(TEXTS), "1"];
    return [...this.#one([keep, []]), ...finish, ...this.#one([["take", ""], []])];
  }

  #ref(): string {
    return this.#one(this.#random() < 0.2 ? ALIASES : this.ids);
  }

  #token(): string {
    return this.#random() < 0.9 ? "t" : this.#one(["0", "other"]);
  }

  #one<Item>(from: readonly Item[]): Item {
    return from[Math.floor(this.#random() * from.length)] as Item;
  }
}
