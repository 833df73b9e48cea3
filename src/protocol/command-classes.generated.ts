/**
 * Generated from `spec/` by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

/** The commands whose arguments may start with `until <time>`. */
export const TIME_LIMITED: ReadonlySet<string> = new Set([
  "ADMIT",
  "CANCEL",
  "CHILD",
  "CLEAN",
  "EXPECT",
  "FADD",
  "FEDIT",
  "FFAIL",
  "HOLD",
  "SSEND",
]);

/** The commands that a full server accepts after `overdraw <time>`. */
export const OVERDRAWING: ReadonlySet<string> = new Set(["ADMIT", "CHILD", "EXPECT", "FADD", "HOLD", "SSEND"]);

/** The commands that add jobs or store their work. */
export const STORING_WORK: ReadonlySet<string> = new Set([
  "ADMIT",
  "ENQUEUE",
  "FADD",
  "FLOW",
  "GENQUEUE",
  "PASTSTAGE",
  "PUT",
  "SAPPEND",
  "SSAVE",
]);

/** The commands that add a job by copying a stored value. */
export const STORING_COPY: ReadonlySet<string> = new Set(["FIRE", "FIRENOW"]);

/** The commands that end jobs, and store their errors or results. */
export const STORING_ENDING: ReadonlySet<string> = new Set([
  "ACK",
  "COMPLETE",
  "CYCLE",
  "NACK",
  "RETRY",
  "SFINISH",
  "TURN",
]);

/** The commands that cancel jobs. */
export const STORING_CANCELLATION: ReadonlySet<string> = new Set(["BULK", "CANCEL", "PASTDROP"]);

/** The commands whose replies wait for every durability requirement. */
export const DURABLE_ALWAYS: ReadonlySet<string> = new Set([
  "ADMIT",
  "CHILD",
  "ENQUEUE",
  "EXPECT",
  "FADD",
  "FDELIVER",
  "FEDIT",
  "FFAIL",
  "FIRENOW",
  "FLOW",
  "GENQUEUE",
  "HOLD",
  "IDSUFFIX",
  "PUT",
  "RELAY",
  "REPEAT",
  "SAMEND",
  "SAPPEND",
  "SCHEDULE",
  "SSEND",
  "SSTART",
]);

/** The commands whose replies wait if the requirement includes claims. */
export const DURABLE_CLAIMS: ReadonlySet<string> = new Set([
  "ACK",
  "BCLAIM",
  "CLAIM",
  "COMPLETE",
  "CYCLE",
  "GBCLAIM",
  "GCLAIM",
  "GWCLAIM",
  "OWNED",
  "SFINISH",
  "SPARK",
  "SRESET",
  "SSAVE",
  "TAKE",
  "TURN",
]);

/** Like {@link DURABLE_CLAIMS}, but only for a reply with an outcome. */
export const DURABLE_OUTCOME: ReadonlySet<string> = new Set(["RESULT", "SASKED"]);
