/** Notices that a value has changed, without copying it or running its getters. */

/** A reused row changes near its top, so a few objects are enough. */
const OBJECTS_MAX = 100;

/** Returns a test of whether the value's first objects still have the members that they have now. */
export function watchChanges(value: unknown): () => boolean {
  const seen = new Map<object, unknown[]>();
  const visit = (part: unknown): void => {
    if (seen.size < OBJECTS_MAX && isWatched(part) && !seen.has(part)) seen.set(part, membersOf(part));
  };
  visit(value);
  for (const members of seen.values()) members.forEach(visit);
  return () =>
    seen.entries().some(([object, before]) => {
      const members = membersOf(object);
      return members.length !== before.length || members.some((member, at) => !Object.is(member, before[at]));
    });
}

/** An instance may change by itself, as when it fills a cache. */
function isWatched(value: unknown): value is object {
  return Array.isArray(value) || (value instanceof Object && Object.getPrototypeOf(value) === Object.prototype);
}

function membersOf(object: object): unknown[] {
  return Object.values(Object.getOwnPropertyDescriptors(object)).map(({ value }): unknown => value);
}
