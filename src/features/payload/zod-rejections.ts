/**
 * Keeps an async Zod check that rejects, as in a database outage, from ending the process.
 *
 * Zod's Standard Schema entry first runs a schema synchronously. At the first promise it starts over, and abandons that
 * promise, whose rejection is then unhandled. `safeParseAsync` is no cure: it abandons the second of two checks on one
 * value, and it would make every schema asynchronous. So the parts of a schema that call the application are wrapped
 * in place to mark their promises as handled. The validation still rejects.
 */

/** How many parts of one schema are visited. A lazy schema can produce new ones without end. */
const PARTS_MAX = 10_000;

/** The members of a definition that lead to further schemas and checks, in Zod 3 or 4. */
const LINKS =
  "checks catchall element type items rest options left right keyType valueType innerType schema in out".split(" ");

type Members = Record<string, unknown>;

/** A schema or check. Zod 4 has `_zod`, and Zod 3 only `_def`. */
interface Part {
  readonly _zod?: Members & { readonly def: Members };
  readonly _def?: Members;
  readonly shape?: unknown;
}

const visited = new WeakSet<object>();

/** Prepares a Zod schema, once. Call it just before a validation, when the schemas that it refers to all exist. */
export function handleZodRejections(schema: object): void {
  if (visited.has(schema)) return;
  const parts: unknown[] = [schema];
  for (let at = 0; at < Math.min(parts.length, PARTS_MAX); at++) {
    const part = parts[at];
    if (typeof part !== "object" || part === null || visited.has(part)) continue;
    visited.add(part);
    for (const next of prepare(part)) if (typeof next === "object") parts.push(next);
  }
}

/** Wraps a part if it calls the application, and returns the parts inside it. */
function prepare(part: Part): unknown[] {
  const { _zod: internals, _def: legacy } = part;
  const definition = internals?.def ?? legacy ?? {};
  if (definition["check"] === "custom") wrap(internals, "check");
  if ("transform" in definition) {
    wrap(definition, "transform");
    for (const name of ["parse", "run"]) wrap(internals, name);
  }
  for (const name of ["refinement", "transform"]) wrap(definition["effect"] as Members | undefined, name);
  const linked = LINKS.flatMap((link) => definition[link]);
  const members: unknown[] = "shape" in definition ? Object.values(part.shape ?? definition["shape"] ?? {}) : [];
  return [...linked, ...members, internals?.["innerType"]];
}

function wrap(owner: Members | undefined, name: string): void {
  const original = owner?.[name];
  if (owner === undefined || typeof original !== "function") return;
  Reflect.set(owner, name, (input: unknown, context?: { readonly async?: boolean }) => {
    const result: unknown = original.call(owner, input, context);
    if (!(result instanceof Promise)) return result;
    result.catch(() => {});
    // The synchronous try is lost. It must end here, or the parts above would derive further promises from this one.
    if (context?.async === false) throw new Error("Encountered a promise during a synchronous parse. Use parseAsync.");
    return result;
  });
}
