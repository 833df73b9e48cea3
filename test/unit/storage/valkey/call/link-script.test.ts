/** The scripts that the client links from shared definitions. */

import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { expect, it } from "vitest";
import { SCRIPT_VERBS } from "../../../../../src/integrations/server/scripts.generated.ts";
import { VERBS, type Verb } from "../../../../../src/protocol/verbs.generated.ts";
import { linkScript } from "../../../../../src/storage/valkey/call/link-script.ts";
import { SCRIPTS } from "../../../../../src/storage/valkey/scripts.generated.ts";

const fileAt = (path: string): URL => new URL(`../../../../../${path}`, import.meta.url);

it("links each script to the published file, whose digest echomq serve knows", () => {
  for (const verb of Object.keys(VERBS) as Verb[]) {
    const { sha, text } = SCRIPTS[verb];
    expect(text).toBe(readFileSync(fileAt(`lua/${VERBS[verb].plane}/${verb.toLowerCase()}.lua`), "latin1"));
    expect(createHash("sha1").update(text).digest("hex")).toBe(sha);
    expect(SCRIPT_VERBS.get(sha)).toBe(verb);
  }
});

it("ships under 300 KB of script data", () => {
  expect(statSync(fileAt("src/storage/valkey/scripts.generated.ts")).size).toBeLessThan(300_000);
});

it("defines a function once, defers what only cold functions reach, and omits the unused", () => {
  const text = linkScript("X", "main", {
    main: "()`rare()`shared()end",
    rare: "?()`shared()`inner()end",
    shared: "(SHARED)end",
    inner: "(INNER)end",
    unused: "(UNUSED)end",
  });
  expect(text.match(/SHARED|INNER|UNUSED|__index/g)).toEqual(["SHARED", "__index", "INNER"]);
});

it("creates a fallback together with its callees, but not their cold ones", () => {
  const text = linkScript("X", "main", {
    main: "()`general()end",
    general: "!(GENERAL)`rare()`usual()end",
    rare: "?(RARE)end",
    usual: "(USUAL)end",
  });
  expect(text.match(/GENERAL|RARE|USUAL|__index|return s\[k]/g).join()).toBe("__index,GENERAL,USUAL,return s[k],RARE");
});
