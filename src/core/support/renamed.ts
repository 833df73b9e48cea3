/** Options and fields that were released under another name. Both names work, and the current one takes precedence. */

/** The released name of each renamed option. */
const RELEASED_NAMES = {
  algorithm: "way",
  command: "verb",
  flowRelay: "pump",
  heartbeatInterval: "beat",
  prefetch: "lookAhead",
} as const;

type Renamed = keyof typeof RELEASED_NAMES;

/** The released names of these options, for {@link OptionTable.deprecated}. */
export function releasedNames(...names: readonly Renamed[]): string[] {
  return names.map((name) => RELEASED_NAMES[name]);
}

/** Reads an option under either name. Also returns the name that the caller used, for error messages. */
export function renamedOption<Options extends { readonly [Key in Name]?: unknown }, Name extends Renamed>(
  options: Options,
  name: Name,
): [value: Options[Name] | undefined, usedName: string] {
  const released = RELEASED_NAMES[name];
  const value = Reflect.get(options, released) as Options[Name] | undefined;
  return options[name] === undefined && value !== undefined ? [value, released] : [options[name], name];
}

/**
 * Adds second names for the fields of a result. They are not enumerable, so programs that sum, copy or compare the
 * released fields see no change.
 */
export function withAliases<Value extends object, Aliases extends object>(
  value: Value,
  aliases: Aliases,
): Value & Aliases {
  for (const [name, field] of Object.entries(aliases)) {
    Object.defineProperty(value, name, { value: field, writable: true, configurable: true });
  }
  return value as Value & Aliases;
}
