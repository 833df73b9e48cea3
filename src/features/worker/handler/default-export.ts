/** Finds the handlers in an imported module. */

/**
 * Returns the module's default export, which is nested one level deeper in a module compiled to CommonJS. Without the
 * compiler's marker, a nested `default` is a job name.
 */
export function defaultExport(module: unknown): unknown {
  const exported = (module as { readonly default?: unknown }).default;
  if (typeof exported !== "object" || exported === null) return exported;
  return "default" in exported && Reflect.get(exported, "__esModule") === true ? exported.default : exported;
}
