/**
 * Finds the objects whose data a codec has dropped, because it was in getters, private fields or internal slots.
 *
 * It compares a value with its decoded copy, so a codec that preserves a class is not reported. It calls no getter.
 */

/** The most objects that are examined, outermost first. */
const OBJECTS_MAX = 10_000;

/** The use of a private field, but not the call of a private method. Only a class's source shows that it has one. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])/;

/** Returns the class names of such objects in `value`. One with `toJSON` has chosen what is stored. */
export function emptiedClasses(value: unknown, decoded: unknown): Set<string> {
  const names = new Set<string>();
  const pairs: [object, object][] = isObject(value) && isObject(decoded) ? [[value, decoded]] : [];
  for (const [original, copy] of pairs) {
    const isRevived = !Array.isArray(copy) && prototypesOf(copy).length > 0;
    if (isRevived || "toJSON" in original) continue;
    if (!Array.isArray(original) && hasLostData(original, copy)) names.add(classNameOf(original));
    for (const [key, part] of Object.entries(copy)) {
      const own = isObject(part) ? ownValue(original, key) : undefined;
      if (isObject(own) && pairs.length < OBJECTS_MAX) pairs.push([own, part as object]);
    }
  }
  return names;
}

/** Returns the class of the first instance near the top of `value`. It is cheap enough for every job's result. */
export function firstClassIn(value: unknown, depth = 3): string | undefined {
  if (!isObject(value) || depth < 0 || "toJSON" in value) return undefined;
  if (Array.isArray(value)) return firstClassIn(value[0], depth - 1);
  if (Reflect.getPrototypeOf(value) !== Object.prototype && prototypesOf(value).length > 0) return classNameOf(value);
  for (const key in value) {
    const found = firstClassIn(ownValue(value, key), depth - 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

function hasLostData(original: object, copy: object): boolean {
  const prototypes = prototypesOf(original);
  if (original instanceof Error && !("message" in copy)) return true;
  if (prototypes.length > 0 && (Object.keys(copy).length === 0 || prototypes.some(hasPrivateFields))) return true;
  return [original, ...prototypes].some((owner) =>
    Object.getOwnPropertyNames(owner).some((key) => {
      const property = key in copy ? undefined : Object.getOwnPropertyDescriptor(owner, key);
      // JSON does call an object's own enumerable getters.
      return property?.get !== undefined && !(owner === original && property.enumerable);
    }),
  );
}

function hasPrivateFields(prototype: object): boolean {
  const maker = ownValue(prototype, "constructor");
  return typeof maker === "function" && PRIVATE_FIELD.test(Function.prototype.toString.call(maker));
}

/** The prototypes of an object, except the `Object.prototype` of its realm. */
function prototypesOf(object: object): object[] {
  const chain: object[] = [];
  for (let next = Reflect.getPrototypeOf(object); next !== null; next = Reflect.getPrototypeOf(next)) chain.push(next);
  return chain.slice(0, -1);
}

function classNameOf(object: object): string {
  const maker = ownValue(prototypesOf(object)[0] ?? {}, "constructor");
  return (typeof maker === "function" && maker.name) || "Object";
}

function ownValue(object: object, key: string): unknown {
  return Object.getOwnPropertyDescriptor(object, key)?.value;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
