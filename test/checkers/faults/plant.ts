/**
 * Loads a copy of this checkout with a fault, to show that a checker finds it.
 *
 * The copy is the compiled modules of `dist/` under URLs of their own. A module that the fault changes comes from its
 * source instead, so a fault quotes the code as a contributor reads it.
 */

import { readFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { root } from "../../project/tidy/repository.ts";
import { type Build, currentBuild } from "../../servers/upgrade/release.ts";
import { FAULTS, type Fault } from "./faults.ts";

const DIST = `${pathToFileURL(join(root, "dist")).href}/`;

/** Returns the changed sources by their paths in `src/`. Throws if an edit no longer fits exactly one place. */
export function sourcesWith(fault: Fault): Map<string, string> {
  const sources = new Map<string, string>();
  for (const [path, from, to] of FAULTS[fault]) {
    const parts = (sources.get(path) ?? readFileSync(join(root, "src", path), "utf8")).split(from);
    if (parts.length !== 2)
      throw new Error(`Update the fault "${fault}": src/${path} has ${parts.length - 1} matches of ${from}`);
    sources.set(path, parts.join(to));
  }
  return sources;
}

/** `importSource` takes a path in `src/`. */
type PlantedBuild = Build & { readonly importSource: <Module>(path: string) => Promise<Module> };

/** The fault is not in what `load` returns, and does not reach a server, a sandbox or the CLI. */
export async function plantedBuild(fault: Fault): Promise<PlantedBuild> {
  const query = `?fault=${Object.keys(FAULTS).indexOf(fault)}`;
  const urlOf = (path: string) => DIST + path.replace(/\.ts$/, ".js") + query;
  const changed = new Map([...sourcesWith(fault)].map(([path, source]) => [urlOf(path), source]));
  // The hooks stay, because the package loads some modules on demand.
  registerHooks({
    resolve(specifier, context, next) {
      if (context.parentURL?.endsWith(query) !== true || !/^\..*\.[jt]s$/.test(specifier))
        return next(specifier, context);
      const url = new URL(specifier.replace(/\.ts$/, ".js") + query, context.parentURL).href;
      return { url, format: "module", shortCircuit: true };
    },
    load(url, context, next) {
      const source = changed.get(url);
      if (source === undefined) return next(url, context);
      return { source: stripTypeScriptTypes(source), format: "module", shortCircuit: true };
    },
  });
  const load = <Module>(path: string) => import(urlOf(path)) as Promise<Module>;
  return {
    ...currentBuild(),
    importSource: load,
    api: await load<Build["api"]>("index.ts"),
    codec: await load<Build["codec"]>("integrations/codec/index.ts"),
    http: await load<Build["http"]>("integrations/http/index.ts"),
    testing: await load<Build["testing"]>("integrations/testing/index.ts"),
  };
}
