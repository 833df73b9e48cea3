/** Makes `undefined` mean absent, so that an unset option never overrides a URL or a default. */

/** Returns the options without their `undefined` members; the same object if it has none. */
export function definedOptions<Options extends object>(options: Options): Options {
  const entries = Object.entries(options);
  const defined = entries.filter(([, value]) => value !== undefined);
  return defined.length === entries.length ? options : (Object.fromEntries(defined) as Options);
}
