/** Checks each entry in the list of claim-time features against its file and `spec/`, and completes it. */

import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { ClaimFeature } from "../../src/transition/logic/claim/feature-list.ts";

/** The parts of spec/keys.json and spec/record.json that entries refer to. */
interface Spec {
  readonly keys: { readonly types: readonly { type: string; valkey: string; doc: string }[] };
  readonly record: { readonly fields: readonly { name: string }[] };
}

/** A feature's key, with the text of the calls that read it. */
interface ResolvedKey {
  readonly name: string;
  readonly count: number;
  readonly isTriedFirst: boolean | undefined;
  readonly probe: string | undefined;
  readonly lengthCommand: string | undefined;
  readonly exists: string;
  readonly existsWithSettings: string | undefined;
}

type Defaulted = "meta" | "jobFields" | "state" | "passState" | "allows" | "when";

/** An entry as the generator reads it. */
interface Feature extends Omit<ClaimFeature, Defaulted | "keys" | "hooks">, Required<Pick<ClaimFeature, Defaulted>> {
  readonly keys: readonly ResolvedKey[];
  readonly position: string | undefined;
  readonly hooks: Readonly<Record<string, string | undefined>>;
  readonly blocker: { readonly field: string | undefined; readonly keys: readonly string[] };
  readonly imports: Readonly<Record<string, string>>;
}

/** Throws for the entry that is being checked. */
type Expect = (isMet: boolean, problem: string) => asserts isMet;

const LOGIC = fileURLToPath(new URL("../../src/transition/logic/", import.meta.url));

const PROPERTIES =
  "name file meta keys partOf flag when jobFields restrictsClaims allows allowsLanePrefetch state passState types hooks".split(
    " ",
  );

/** The parameters that each hook may take. */
const HOOKS: Record<string, string[]> = {
  readSettings: ["s", "base", "features", "stored"],
  allowJobs: ["s", "claim", "want"],
  holdJob: ["s", "claim", "pass", "id", "job"],
  chargeJob: ["s", "claim", "pass", "id", "job"],
  startJob: ["s", "claim", "pass", "id", "job"],
  beforeRemoval: ["s", "claim", "pass"],
  beforeLease: ["s", "claim", "pass"],
  endPass: ["s", "claim", "pass"],
  endClaim: ["s", "claim"],
  isBlocked: ["s", "base", "value"],
};
const RESTRICTING_HOOKS = ["allowJobs", "holdJob", "chargeJob", "isBlocked"];
const KEY_PARAMETERS = ["s", "base", "features"];

const LENGTH_COMMANDS: Record<string, string> = { zset: "ZCARD", hash: "HLEN", list: "LLEN", set: "SCARD" };

/**
 * Returns the entries with their defaults. Each function's name is replaced by the text of its call, and `imports` has
 * the file of each name. Throws for a bad entry.
 */
export function resolveFeatures(entries: readonly ClaimFeature[], spec: Spec): Feature[] {
  const features: Feature[] = [];
  for (const entry of entries) {
    const expect: Expect = (isMet, problem) => {
      if (!isMet) throw new Error(`Claim feature "${entry.name}" in feature-list.ts: ${problem}.`);
    };
    checkForm(entry, expect);
    checkShortcuts(entry, expect);
    const feature = resolve(entry, features, spec, expect);
    checkNames(feature, features, spec, expect);
    features.push(feature);
  }
  return features;
}

function checkForm(entry: ClaimFeature, expect: Expect): void {
  const checkKnown = (what: string, object: object, known: string[]): void => {
    const unknown = Object.keys(object).find((name) => !known.includes(name));
    expect(unknown === undefined, `unknown ${what} "${unknown}"; use one of ${known.join(", ")}`);
  };
  checkKnown("property", entry, PROPERTIES);
  checkKnown("hook", entry.hooks ?? {}, Object.keys(HOOKS));
  expect(typeof entry.name === "string", "name is missing");
  expect(existsSync(LOGIC + entry.file), `the file src/transition/logic/${entry.file} does not exist`);
  expect(typeof entry.restrictsClaims === "boolean", "restrictsClaims must be true or false");
  expect(
    (entry.partOf === undefined) === (entry.meta !== undefined || entry.keys !== undefined),
    "give either partOf, or the meta field or key that shows that a queue uses it",
  );
  expect(entry.partOf === undefined || entry.flag === undefined, "a flag needs a meta field or key of its own");
  expect(entry.meta !== undefined || entry.hooks?.readSettings === undefined, "readSettings needs a meta field");
}

function checkShortcuts({ restrictsClaims, hooks = {}, allows = [], jobFields }: ClaimFeature, expect: Expect): void {
  const hook = RESTRICTING_HOOKS.find((name) => name in hooks);
  expect(restrictsClaims || hook === undefined, `${hook} can hold jobs back, so restrictsClaims must be true`);
  expect(!restrictsClaims || allows.length === 0, "a feature that restricts claims allows no shortcut");
  expect(jobFields === undefined || !allows.includes("prefetch"), "prefetch reads no jobFields, so do not allow it");
}

function resolve(entry: ClaimFeature, earlier: Feature[], spec: Spec, expect: Expect): Feature {
  const { file, flag, partOf, restrictsClaims } = entry;
  const parent = earlier.find(({ name }) => name === partOf);
  expect(partOf === undefined || parent !== undefined, `partOf must name an earlier feature, not "${partOf}"`);
  expect(!parent || !restrictsClaims || parent.restrictsClaims, `it restricts claims, so "${partOf}" must too`);
  const source = readFileSync(LOGIC + file, "utf8");
  const imports = { ...entry.types };
  const callOf = (name: string | undefined, offered: string[] = []): string | undefined => {
    if (name === undefined) return undefined;
    const list = new RegExp(`^export function ${name}\\(([\\s\\S]*?)\\): `, "m").exec(source)?.[1];
    expect(list !== undefined, `${file} does not export a function ${name}`);
    const parameters = list.match(/\w+(?=:)/g) ?? [];
    const unknown = parameters.find((parameter) => !offered.includes(parameter));
    expect(unknown === undefined, `${name} has the parameter "${unknown}", but may take only ${offered.join(", ")}`);
    imports[name] = file;
    return `${name}(${parameters.join(", ")})`;
  };
  const keys = (entry.keys ?? []).map(({ name, count = 1, isTriedFirst, read, readWithSettings }) => {
    const type = spec.keys.types.find((key) => key.type === name)?.valkey;
    expect(type !== undefined, `the key "${name}" is not in spec/keys.json`);
    expect(
      read !== undefined || type in LENGTH_COMMANDS,
      `the key "${name}" is a ${type}, so it needs a read function`,
    );
    // Without a read function, the build generates one in the store.
    const probe =
      read === undefined
        ? `has${name.replace(/(?:^|\W)(\w)/g, (_, letter: string) => letter.toUpperCase())}Key`
        : undefined;
    const exists = callOf(read, KEY_PARAMETERS) ?? `${probe}(s, base)`;
    const lengthCommand = LENGTH_COMMANDS[type];
    return {
      name,
      count,
      isTriedFirst,
      probe,
      lengthCommand,
      exists,
      existsWithSettings: callOf(readWithSettings, KEY_PARAMETERS),
    };
  });
  const [[position, field] = []] = Object.entries(entry.meta ?? {});
  const bySettings = position && `features.settings !== false && features.settings[${position}] !== false`;
  const when = entry.when ?? parent?.when ?? (flag ? `features.${flag}` : keys.length === 0 && bySettings);
  expect(typeof when === "string", "a feature with keys needs a flag");
  const ofQueue = (["allowJobs", "endClaim"] as const).find((hook) => entry.hooks?.[hook] !== undefined);
  expect(ofQueue === undefined || !/\bpass\./.test(when), `${ofQueue} runs outside a pass, so when cannot use pass`);
  const hooks = Object.fromEntries(
    Object.entries<string>({ ...entry.hooks }).map(([hook, name]) => [hook, callOf(name, HOOKS[hook])]),
  );
  // What must exist for `isBlocked` to be asked. Every add pays for each key here.
  const blocker = parent?.blocker ?? { field, keys: keys.slice(0, 1).map(({ name }) => name) };
  expect(
    !hooks["isBlocked"]?.includes("value") || blocker.keys.length === 0,
    "only a meta field gives isBlocked a value",
  );
  const defaults = { meta: {}, jobFields: {}, state: {}, passState: {}, allows: [] };
  return { ...defaults, ...entry, keys, position, when, hooks, blocker, imports };
}

/** The names that a feature adds to the generated code or reads from the server. */
function namesOf({ name, flag, meta, keys, jobFields, state, passState, imports }: Feature): string[] {
  return [
    `name "${name}"`,
    ...Object.keys({ ...meta, ...jobFields }).map((constant) => `constant ${constant}`),
    ...Object.values(meta).map((field) => `meta field "${field}"`),
    ...keys.map((key) => `key "${key.name}"`),
    ...[...Object.keys(state), ...(flag ? [flag] : [])].map((field) => `field Features.${field}`),
    ...Object.keys(passState).map((field) => `field Pass.${field}`),
    ...Object.keys(imports).flatMap((imported) => (/^[a-z]/.test(imported) ? [`function name ${imported}`] : [])),
  ];
}

function checkNames(feature: Feature, earlier: Feature[], spec: Spec, expect: Expect): void {
  for (const name of namesOf(feature)) {
    const owner = earlier.find((other) => namesOf(other).includes(name));
    expect(owner === undefined, `the ${name} already belongs to "${owner?.name}"`);
  }
  const described: string[] = spec.keys.types.find(({ type }) => type === "meta")?.doc.match(/\w+/g) ?? [];
  for (const field of Object.values(feature.meta)) {
    expect(described.includes(field), `the field "${field}" is not described under "meta" in spec/keys.json`);
  }
  for (const field of Object.values(feature.jobFields)) {
    const isDescribed = spec.record.fields.some(({ name }) => name === field);
    expect(isDescribed, `the job field "${field}" is not in spec/record.json`);
  }
}
