/** Compares a schema's input with its output. It calls no getter of the output, and never changes either. */

/** How deep values are compared. An output can contain a cycle. */
const DEPTH_MAX = 64;

/** The keys that lead to a member. */
export type Path = readonly string[];

/** A member that a schema's output has, and its input lacks. */
export interface AddedMember {
  readonly path: Path;
  readonly value: unknown;
}

type Container = Record<string, unknown>;

/** Lists the outermost added members. It looks only into the plain objects and arrays of `input`. */
export function addedMembers(input: unknown, output: unknown): AddedMember[] {
  const found: AddedMember[] = [];
  const visit = (given: unknown, made: unknown, path: Path): void => {
    if (given === made || !isContainer(given) || !isObject(made) || path.length === DEPTH_MAX) return;
    if (Array.isArray(given) !== Array.isArray(made)) return;
    for (const key of Object.keys(made)) {
      const part = Object.hasOwn(given, key) ? given[key] : undefined;
      if (isObject(part)) visit(part, ownValue(made, key), [...path, key]);
      else if (part === undefined && !Array.isArray(given) && ownValue(made, key) !== undefined)
        found.push({ path: [...path, key], value: ownValue(made, key) });
    }
  };
  visit(input, output, []);
  return found;
}

/** Returns a copy of the input of {@link addedMembers} that has these members. It shares all other parts. */
export function withMembers(
  input: unknown,
  members: readonly AddedMember[],
  describe: (member: AddedMember) => PropertyDescriptor,
): unknown {
  const copies = new Set<unknown>();
  const copyOf = (part: unknown): Container => {
    const copy = copies.has(part) ? part : Array.isArray(part) ? [...(part as unknown[])] : { ...(part as Container) };
    copies.add(copy);
    return copy as Container;
  };
  const root = copyOf(input);
  for (const member of members) {
    let parent = root;
    for (const key of member.path.slice(0, -1)) {
      const copy = copyOf(parent[key]);
      parent[key] = copy;
      parent = copy;
    }
    Object.defineProperty(parent, member.path.at(-1) ?? "", { ...describe(member), configurable: true });
  }
  return root;
}

/** Lists where two outputs of one schema differ. Functions count as equal, because each output has its own. */
export function differences(first: unknown, second: unknown): Path[] {
  const found: Path[] = [];
  const seen = new Set<object>();
  const visit = (a: unknown, b: unknown, path: Path): void => {
    if (Object.is(a, b) || (typeof a === "function" && typeof b === "function")) return;
    if (a instanceof Date && b instanceof Date) return visit(a.getTime(), b.getTime(), path);
    if (!isObject(a) || !isObject(b)) return void found.push(path);
    if (seen.has(a)) return;
    seen.add(a);
    for (const key of new Set([...Object.keys(a), ...Object.keys(b)]))
      visit(ownValue(a, key), ownValue(b, key), [...path, key]);
    seen.delete(a);
  };
  visit(first, second, []);
  return found;
}

/** Returns the member at a path, or `undefined`. */
export function memberAt(output: unknown, path: Path): unknown {
  return path.reduce((part, key) => (isObject(part) ? ownValue(part, key) : undefined), output);
}

/** Lists the values inside plain objects and arrays. Anything else is a leaf, and so is a container inside itself. */
export function leavesOf(value: unknown, ancestors: readonly unknown[] = []): unknown[] {
  if (!isContainer(value) || ancestors.includes(value)) return [value];
  return Object.keys(value).flatMap((key) => leavesOf(ownValue(value, key), [...ancestors, value]));
}

/** Whether a value is an array or a plain object, of any realm. */
function isContainer(value: unknown): value is Container {
  if (!isObject(value)) return false;
  const prototype = Reflect.getPrototypeOf(value);
  return Array.isArray(value) || prototype === null || Reflect.getPrototypeOf(prototype) === null;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function ownValue(object: object, key: string): unknown {
  return Object.getOwnPropertyDescriptor(object, key)?.value;
}
