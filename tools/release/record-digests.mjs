/** Writes the script digests of the latest release, which `echomq serve` accepts from that release's clients. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { VERBS } from "../../dist/protocol/verbs.generated.js";
import { buildRelease, COMMITS } from "./build-release.ts";

const release = Object.keys(COMMITS).at(-1);
const published = join(await buildRelease(release), "dist/integrations/server/scripts.generated.js");
const { SCRIPT_COMMANDS } = await import(pathToFileURL(published).href);
const rows = [...SCRIPT_COMMANDS]
  .filter(([, command]) => Object.hasOwn(VERBS, command))
  .map(([digest, command]) => `  ["${digest}", "${command}"],`);

writeFileSync(
  new URL("../../src/integrations/server/released-scripts.generated.ts", import.meta.url),
  `/**
 * Generated from release ${release} by \`node tools/release/record-digests.mjs\`. Do not edit: a test fails when this
 * file is stale.
 */

import type { Verb } from "../../protocol/verbs.generated.ts";

/** The release's clients send these digests, and the server runs the current transition. */
export const RELEASED_SCRIPTS: readonly (readonly [digest: string, command: Verb])[] = [
${rows.join("\n")}
];
`,
);
