/** Merges options over defaults. Unlike a spread, an option that is `undefined` does not erase its default. */

/** Returns the merged options. A value that is not an object is returned as it is, so that validation rejects it. */
export function withDefaults<Options extends object>(options: Options | undefined, defaults: Options): Options {
  if (options === undefined || options === null) return defaults;
  if (typeof options !== "object") return options;
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return { ...defaults, ...Object.fromEntries(given) };
}
