/** Bundles the compiled modules into the ES modules of `dist/esm/`. Dependencies stay external. No name is minified. */

import { basename, isAbsolute, join, relative, resolve } from "node:path";
import { build, type ChunkingContext, type OutputChunk, type Plugin } from "rolldown";
import { minifySync } from "rolldown/utils";
import manifest from "../../package.json" with { type: "json" };
import { ENTRY_POINTS, moduleOf } from "./entry-points.ts";

export const dist = join(import.meta.dirname, "../../dist");

/**
 * The scripts that a process or thread starts by their path, and the modules that find them next to themselves. Each
 * keeps its path, and shares its file with nothing that the library imports, because a script runs when it loads.
 */
const SCRIPTS = [
  "runtime/history/sqlite-ports.js",
  "runtime/history/sqlite-thread.js",
  "runtime/sandbox/launch-ports.js",
  "runtime/sandbox/child/follow-parent.js",
  "runtime/sandbox/child/main.js",
  "runtime/sandbox/child/thread-host.js",
  "runtime/sandbox/child/watchdog.js",
];

/** The module through which the library reaches the embedded engine. */
const EMBEDDED_ENGINES = "runtime/connection/embedded-engines.js";

/**
 * The parts that programs load separately. Modules that the same parts need share a file. Node.js pays for each file
 * and bundlers drop little within one, so this list decides both the cold start and the size of users' bundles.
 */
const PARTS = {
  definition: ["features/definition/define-queue.js", "features/retry/control-error.js", "protocol/errors.js"],
  queue: ["api/queue.js"],
  main: ["index.js"],
  valkey: ["storage/valkey/valkey-engine.js"],
  embedded: [EMBEDDED_ENGINES],
  protocol: ["protocol/index.js"],
  sandbox: ["runtime/sandbox/child/main.js"],
  // The entry points that need no `Queue` or `Worker`: those that can open a connection, and those that cannot.
  adapters: ["integrations/bullmq/index.js", "integrations/outbox/index.js"],
  extras: ["integrations/ai/index.js", "low-level.js", "runtime/telemetry/prometheus.js"],
};

/** These divide only what `main` lacks, so that one which takes a few modules from an engine does not load the rest. */
const OPTIONAL_PARTS = {
  cli: ["cli/cli.js"],
  ...Object.fromEntries([...ENTRY_POINTS].map(([name, module]) => [basename(name), [module]])),
};

/** Nearly every program loads these, so each stays one file. A part must come after those that it imports. */
const SMALL_PARTS = ["protocol", "definition"];

/** The modules that `browser` and `imports` in package.json exchange. */
const REPLACEABLE = [
  ...Object.entries(manifest.browser).flat(),
  ...Object.values(manifest.imports["#embedded-engines"]),
]
  .filter((target) => target.endsWith(".js"))
  .map(moduleOf);

/** The modules that are always imported from a file of their own. */
const OWN_FILES = [...new Set([...REPLACEABLE, ...SCRIPTS])];

/** Stands for `dist/` in an import, until the folder of the importing chunk is known. */
const DIST_MARK = "echomq-dist:";

/** Starts the ID of a module that only re-exports an entry point. */
const FACADE = "\0facade:";

/** Returns the code of each file, by its path in `dist/esm/`. An entry point keeps the path of its compiled module. */
export async function bundle(): Promise<Map<string, string>> {
  const input = [
    ...ENTRY_POINTS.values().map((module) => [module, FACADE + module] as const),
    ...["cli/cli.js", ...OWN_FILES].map((module) => [module, join(dist, module)] as const),
  ];
  const { output } = await build({
    cwd: dist,
    input: Object.fromEntries(input.map(([module, id]) => [module.replace(/\.js$/, ""), id])),
    external: (id) => /^[\w@]/.test(id) && !isAbsolute(id),
    platform: "neutral",
    preserveEntrySignatures: "allow-extension",
    plugins: [facades(), keepImports()],
    makeAbsoluteExternalsRelative: false,
    checks: { pluginTimings: false },
    write: false,
    output: {
      format: "esm",
      minifyInternalExports: false,
      comments: { jsdoc: false },
      chunkFileNames: "chunk-[name].js",
      keepNames: true,
      codeSplitting: { includeDependenciesRecursively: false, groups: [{ name: chunkByParts() }] },
    },
  });
  const chunks = output.filter((file) => file.type === "chunk");
  const toDist = (fileName: string) => "../".repeat(fileName.split("/").length);
  return new Map(
    chunks.map((chunk) => [chunk.fileName, asLatin1(codeOf(chunk)).replaceAll(DIST_MARK, toDist(chunk.fileName))]),
  );
}

/** The conformance scenarios lose their layout, which is a fifth of their size, because no program imports them. */
function codeOf({ fileName, code, moduleIds }: OutputChunk): string {
  const isScenarios = moduleIds.length > 0 && moduleIds.every((id) => moduleAt(id).startsWith("conformance/"));
  return isScenarios ? minifySync(fileName, code, { compress: false, mangle: false }).code : code;
}

/**
 * Keeps each entry point in a file that no chunk imports. Rolldown would add the names that chunks need to its exports.
 */
function facades(): Plugin {
  const filter = { id: /facade:/ };
  return {
    name: "facades",
    resolveId: { filter, handler: (id) => id },
    load: { filter, handler: (id) => `export * from ${JSON.stringify(join(dist, id.slice(FACADE.length)))};` },
  };
}

/**
 * Keeps every import of `OWN_FILES`, and of CommonJS files. Being an entry is not enough: Rolldown would move the code
 * to a shared chunk and import that, which bypasses a replacement.
 */
function keepImports(): Plugin {
  const names = OWN_FILES.map((file) => basename(file, ".js")).join("|");
  return {
    name: "keep-imports",
    resolveId: {
      filter: { id: new RegExp(`^\\..*(?:/(?:${names})\\.js|\\.cjs)$`) },
      handler(id, importer = dist) {
        const path = moduleAt(resolve(importer, "..", id));
        if (path === EMBEDDED_ENGINES) return { id: "#embedded-engines", external: true };
        if (path.endsWith(".cjs")) return { id: DIST_MARK + path, external: true };
        return OWN_FILES.includes(path) ? { id: `${DIST_MARK}esm/${path}`, external: true } : undefined;
      },
    },
  };
}

/** Names a module's chunk after the parts that import it, and leaves other modules to Rolldown. */
function chunkByParts(): (id: string, context: ChunkingContext) => string | undefined {
  let parts: { name: string; ids: Set<string> }[] | undefined;
  return (id, context) => {
    if (OWN_FILES.includes(moduleAt(id))) return undefined;
    parts ??= Object.entries({ ...PARTS, ...OPTIONAL_PARTS }).map(([name, modules]) => ({
      name,
      ids: importedBy(modules, context),
    }));
    const names = parts.filter(({ ids }) => ids.has(id)).map(({ name }) => name);
    const basic = names.filter((name) => name in PARTS);
    if (basic.length === 0) return undefined;
    return SMALL_PARTS.find((name) => basic.includes(name)) ?? (basic.includes("main") ? basic : names).join("-");
  };
}

/** The modules, and all that they import statically. */
function importedBy(modules: readonly string[], context: ChunkingContext): Set<string> {
  const found = new Set(modules.map((module) => join(dist, module)));
  for (const id of found) for (const next of context.getModuleInfo(id)?.importedIds ?? []) found.add(next);
  return found;
}

function moduleAt(file: string): string {
  return relative(dist, file).replaceAll("\\", "/");
}

/** V8 keeps a file's source in memory, and one character such as "…" makes that take two bytes per character. */
function asLatin1(code: string): string {
  return code.replace(/[\u0100-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
