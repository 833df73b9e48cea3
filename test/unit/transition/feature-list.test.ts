/** The generator names a bad entry of the list of claim-time features, and says what is wrong with it. */

import { expect, it } from "vitest";
import {
  AWAITED_FIELDS,
  CLAIM_FEATURES,
  JOB_FIELDS,
  PREFETCH_FIELDS,
  RATED_PREFETCH_FIELDS,
} from "../../../src/transition/logic/claim/feature-list.ts";
import { resolveFeatures } from "../../../tools/claim/read-list.ts";
import { readJson } from "../../project/tidy/repository.ts";

const spec = { keys: readJson("spec/keys.json"), record: readJson("spec/record.json") };
const VALID = { name: "new", file: "../store/wake.ts", meta: { META_NEW: "importing" }, restrictsClaims: true };
const withEntry = (change: object) => () => resolveFeatures([...CLAIM_FEATURES, { ...VALID, ...change }], spec);

it("reads only described fields of every job", () => {
  const described = (spec.record as { fields: { name: string }[] }).fields.map(({ name }) => name);
  expect(described).toEqual(
    expect.arrayContaining(
      Object.values({ ...JOB_FIELDS, ...PREFETCH_FIELDS, ...RATED_PREFETCH_FIELDS, ...AWAITED_FIELDS }),
    ),
  );
});

it("accepts a new entry", () => {
  expect(withEntry({})()).toHaveLength(CLAIM_FEATURES.length + 1);
});

it.each<[object, string]>([
  [{ hook: {} }, 'unknown property "hook"'],
  [{ hooks: { allowJob: "takeSignal" } }, 'unknown hook "allowJob"; use one of readSettings, allowJobs'],
  [{ file: "claim/absent.ts" }, "the file src/transition/logic/claim/absent.ts does not exist"],
  [{ restrictsClaims: undefined }, "restrictsClaims must be true or false"],
  [{ meta: undefined }, "give either partOf, or the meta field or key"],
  [{ meta: undefined, partOf: "lane" }, 'partOf must name an earlier feature, not "lane"'],
  [{ meta: undefined, partOf: "order" }, 'it restricts claims, so "order" must too'],
  [{ meta: undefined, partOf: "lanes", hooks: { endClaim: "takeSignal" } }, "endClaim runs outside a pass"],
  [{ hooks: { allowJobs: "absent" } }, "../store/wake.ts does not export a function absent"],
  [{ hooks: { allowJobs: "takeSignal" } }, 'takeSignal has the parameter "wake", but may take only s, claim, want'],
  [
    { restrictsClaims: false, hooks: { holdJob: "takeSignal" } },
    "holdJob can hold jobs back, so restrictsClaims must be",
  ],
  [{ allows: ["prefetch"] }, "a feature that restricts claims allows no shortcut"],
  [
    { restrictsClaims: false, allows: ["prefetch"], jobFields: { WAITING_LIFO: "lifo" } },
    "prefetch reads no jobFields",
  ],
  [{ keys: [{ name: "absent" }] }, 'the key "absent" is not in spec/keys.json'],
  [{ keys: [{ name: "limiter" }] }, 'the key "limiter" is a string, so it needs a read function'],
  [{ keys: [{ name: "cursor" }] }, "a feature with keys needs a flag"],
  [{ meta: { META_NEW: "absent" } }, 'the field "absent" is not described under "meta" in spec/keys.json'],
  [{ jobFields: { WAITING_NEW: "absent" } }, 'the job field "absent" is not in spec/record.json'],
  [{ meta: { META_NEW: "paused" } }, 'the meta field "paused" already belongs to "pause"'],
  [{ flag: "hasOrder" }, 'the field Features.hasOrder already belongs to "order"'],
])("rejects %j", (change, problem) => {
  expect(withEntry(change)).toThrow(`Claim feature "new" in feature-list.ts: ${problem}`);
});
