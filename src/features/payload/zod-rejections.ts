/**
 * Keeps an async Zod check that rejects, as in a database outage, from ending the process.
 *
 * Zod's Standard Schema entry first runs a schema synchronously. At the first promise it starts over, and abandons that
 * promise, whose rejection is then unhandled. `safeParseAsync` is no cure: it abandons the second of two checks on one
 * value, and it would make every schema asynchronous. So the parts of a schema that call the application are wrapped
 * in place to mark their promises as handled. The validation still rejects.
 *
 * The application uses the same schema elsewhere, where its results and errors must stay as they were.
 */

/** How many parts are visited at once. A getter in Zod 3 can produce new ones without end. */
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

/** Whether the call stack is that of one of our validations, as opposed to the application's own. */
let isValidating = false;

/** Runs a validation with a Zod schema. */
export function withZodRejectionsHandled<Result>(schema: object, validate: () => Result): Result {
  if (!visited.has(schema)) prepareAll([schema]);
  const wasValidating = isValidating;
  isValidating = true;
  try {
    return validate();
  } finally {
    isValidating = wasValidating;
  }
}

function prepareAll(parts: unknown[]): void {
  for (let at = 0; at < Math.min(parts.length, PARTS_MAX); at++) {
    const part = parts[at];
    if (typeof part !== "object" || part === null || visited.has(part)) continue;
    visited.add(part);
    const { _zod: internals } = part as Part;
    const inner = internals === undefined ? prepareZod3(part) : prepareZod4(internals);
    for (const next of inner) if (typeof next === "object") parts.push(next);
  }
}

/** Wraps a part if it calls the application, and returns the parts inside it. */
function prepareZod4(internals: NonNullable<Part["_zod"]>): unknown[] {
  const definition = internals.def;
  wrap(definition, "getter", (inner) => prepareAll([inner]));
  if (definition["check"] === "custom") {
    wrap(internals, "check", markHandled);
    wrap(definition, "fn", markHandled);
  }
  if ("transform" in definition) {
    wrap(definition, "transform", markHandled);
    for (const name of ["parse", "run"]) wrap(internals, name, markHandled);
  }
  return [
    ...LINKS.flatMap((link) => definition[link]),
    ...resolvedParts(definition, "shape", (shape) => Object.values(shape ?? {})),
    ...resolvedParts(internals, "innerType", (inner) => [inner]),
  ];
}

function prepareZod3(part: Part): unknown[] {
  const { _def: definition = {} } = part;
  for (const name of ["refinement", "transform"]) wrap(definition["effect"] as Members | undefined, name, markHandled);
  wrap(definition, "getter", (inner) => prepareAll([inner]));
  // An object awaits its members in turn, and abandons the rest when one rejects. Parts with `checks` are primitives.
  if (!("checks" in definition)) wrap(part as Members, "_parse", markHandled);
  const members: unknown[] = Object.values(part.shape ?? {});
  return [...LINKS.flatMap((link) => definition[link]), ...members];
}

/**
 * Returns the parts in a member. If it is a getter, they are instead prepared when Zod reads it. Zod keeps the first
 * answer, so reading it now would freeze a lazy union of plugins, for example, before all of them have registered.
 */
function resolvedParts(owner: Members, name: string, partsOf: (value: unknown) => unknown[]): unknown[] {
  const descriptor: Members = { ...Object.getOwnPropertyDescriptor(owner, name) };
  if (descriptor["get"] === undefined) return partsOf(owner[name]);
  wrap(descriptor, "get", (value) => prepareAll(partsOf(value)));
  Reflect.defineProperty(owner, name, descriptor);
  return [];
}

function markHandled(result: unknown, context?: Members): void {
  if (!(result instanceof Promise)) return;
  result.catch(() => {});
  // The synchronous try is lost. It must end here, or the parts above would derive further promises from this one.
  if (isValidating && context?.["async"] === false)
    throw new Error("Encountered a promise during a synchronous parse. Use parseAsync.");
}

/** Makes a method show each result, and its second argument, to `observe`. */
function wrap(owner: Members | undefined, name: string, observe: typeof markHandled): void {
  const original = owner?.[name];
  if (owner === undefined || typeof original !== "function") return;
  const wrapper = function (this: unknown, ...args: [unknown?, Members?]): unknown {
    const wasInstalled = owner[name] === wrapper;
    const result: unknown = original.apply(this, args);
    // Under `zod/compile`, `run` replaces itself in its first call.
    if (wasInstalled && owner[name] !== wrapper) wrap(owner, name, observe);
    observe(result, args[1]);
    return result;
  };
  // Zod reads properties of these functions, and asks whether they are async. The wrapper inherits both.
  Reflect.set(owner, name, Object.setPrototypeOf(wrapper, original));
}
