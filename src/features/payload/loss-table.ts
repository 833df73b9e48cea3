/**
 * Builds the losses of one value. Equal ones are the same object, so a million rows of one class take no more memory
 * than a single row, and a list of them no larger record.
 */

import { EVERY_ITEM, type Losses } from "./lost-parts.ts";

/** The losses of the member with this key. */
export type LossEntry = readonly [key: string, losses: Losses];

/** The distinct losses in one value. */
export class LossTable {
  readonly #byContents = new Map<string, Losses>();
  readonly #facts = new Map<Losses, { readonly id: number; readonly length: number }>();

  /** Returns the losses with these entries, or `undefined` if there are none. */
  of(entries: readonly LossEntry[]): Losses | undefined {
    if (entries.length === 0) return undefined;
    let contents = "";
    for (const [key, part] of entries) contents += `${key.length} ${key}${this.#nameOf(part)}`;
    return this.#byContents.getOrInsertComputed(contents, () => {
      const losses = Object.fromEntries(entries);
      const length = entries.reduce((sum, [key, part]) => sum + key.length + 4 + this.lengthOf(part), 1);
      this.#facts.set(losses, { id: this.#facts.size, length });
      return losses;
    });
  }

  /** Returns the entries for an array's items: a single one, if that has the right effect on each. */
  itemEntries(items: readonly unknown[], losses: readonly (Losses | undefined)[]): LossEntry[] {
    let widest: Losses | undefined;
    for (const each of losses) if (this.lengthOf(each) > this.lengthOf(widest)) widest = each;
    if (widest === undefined) return [];
    if (items.every((item, at) => actsAlike(widest, losses[at], item))) return [[EVERY_ITEM, widest]];
    return losses.flatMap((each, at): LossEntry[] => (each === undefined ? [] : [[String(at), each]]));
  }

  /** A lower bound on the length of their JSON. */
  lengthOf(losses: Losses | undefined): number {
    return losses === undefined ? 0 : (this.#facts.get(losses)?.length ?? 1);
  }

  #nameOf(losses: Losses): string {
    return typeof losses === "object" ? `#${this.#facts.get(losses)?.id};` : `${JSON.stringify(losses)};`;
  }
}

/**
 * Whether `wide` has the same effect on a value as its own losses. Readers ignore the lost members of what is no
 * object, so a row whose relation is `null` or empty can share the losses of one that has it.
 */
function actsAlike(wide: Losses, own: Losses | undefined, value: unknown): boolean {
  if (wide === own) return true;
  if (typeof wide !== "object" || (own !== undefined && typeof own !== "object")) return false;
  if (typeof value !== "object" || value === null) return true;
  const owned = own ?? {};
  if (Object.keys(owned).some((key) => !Object.hasOwn(wide, key))) return false;
  return Object.entries(wide).every(([key, part]) => {
    const ownPart = Object.hasOwn(owned, key) ? owned[key] : undefined;
    if (part === ownPart) return true;
    if (Array.isArray(value) && key === EVERY_ITEM) return value.every((item) => actsAlike(part, ownPart, item));
    return Object.hasOwn(value, key) && actsAlike(part, ownPart, Reflect.get(value, key));
  });
}
