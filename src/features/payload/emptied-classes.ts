/**
 * Finds the objects whose data a codec has dropped, because it was in getters, private fields, internal slots or
 * the named properties of an array.
 *
 * It compares a value with its decoded copy, so a codec that preserves a class is not reported. It calls no getter.
 */

/** The most objects that are examined, outermost first. */
export const OBJECTS_MAX = 10_000;

/** The use of a private field, but not the call of a private method. Only a class's source shows that it has one. */
const PRIVATE_FIELD = /\bthis\.#[\w$]+(?![\w$(])/;

/** Returns the class names of such objects in `value`. One with `toJSON` has chosen what is stored. */
export function emptiedClasses(value: unknown, decoded: unknown): Set<string> {
  const names = new Set<string>();
  const pairs: [object, object][] = isObject(value) && isObject(decoded) ? [[value, decoded]] : [];
  for (const [original, copy] of pairs) {
    const isRevived = !Array.isArray(copy) && prototypesOf(copy).length > 0;
    if (isRevived || "toJSON" in original) continue;
    if (Array.isArray(original) ? hasLostProperty(original, copy) : hasLostData(original, copy))
      names.add(classNameOf(original));
    for (const [key, part] of Object.entries(copy)) {
      const own = isObject(part) ? ownValue(original, key) : undefined;
      if (isObject(own) && pairs.length < OBJECTS_MAX) pairs.push([own, part as object]);
    }
  }
  return names;
}

/** Database clients put the number of changed rows on their array of rows, as a property or a subclass's getter. */
function hasLostProperty(array: readonly unknown[], copy: object): boolean {
  const isSubclass = prototypesOf(array).length > 1;
  const keys = isSubclass ? Object.getOwnPropertyNames(array) : Object.keys(array);
  // Indexes come first.
  if (keys.slice(array.length).some((key) => !Object.hasOwn(copy, key))) return true;
  return isSubclass && hasHiddenData(array, copy);
}

function hasLostData(original: object, copy: object): boolean {
  if (original instanceof Error && !("message" in copy)) return true;
  return (Object.keys(copy).length === 0 && prototypesOf(original).some(hasMethods)) || hasHiddenData(original, copy);
}

/** Whether the object has private fields, or getters whose values the copy lacks. */
function hasHiddenData(original: object, copy: object): boolean {
  const prototypes = prototypesOf(original);
  if (prototypes.some(hasPrivateFields)) return true;
  return [original, ...prototypes].some((owner) =>
    Object.getOwnPropertyNames(owner).some((key) => {
      const property = key in copy ? undefined : Object.getOwnPropertyDescriptor(owner, key);
      // JSON does call an object's own enumerable getters.
      return property?.get !== undefined && !(owner === original && property.enumerable);
    }),
  );
}

/** Without methods, nothing could read hidden data, so an instance without fields is simply empty. */
function hasMethods(prototype: object): boolean {
  return Reflect.ownKeys(prototype).some((key) => key !== "constructor");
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

/** Iterators have no constructor, but a tag such as `Generator`. */
function classNameOf(object: object): string {
  const maker = ownValue(prototypesOf(object)[0] ?? {}, "constructor");
  return (typeof maker === "function" && maker.name) || Object.prototype.toString.call(object).slice(8, -1);
}

function ownValue(object: object, key: string): unknown {
  return Object.getOwnPropertyDescriptor(object, key)?.value;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
