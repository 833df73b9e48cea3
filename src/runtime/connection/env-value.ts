/** Extracts a value that was copied from a `.env` file, a YAML file or a terminal. */

/** A variable's name at the start of a line: `NAME=`, `export NAME=` or `NAME: `. */
const NAME = /^(?:export\s+)?[A-Z][A-Z\d_]*\s*(?:=|:\s)\s*/;

/** Drops comment lines, a shell prompt, line continuations, the variable's name and the quotes. */
export function envValue(given: string): string {
  const lines = given.replaceAll(/\\\r?\n/g, " ").split(/\r\n?|\n/);
  const text = lines.filter((line) => !line.trimStart().startsWith("#")).join("\n");
  return unquoted(
    text
      .trim()
      .replace(/^\$\s+/, "")
      .replace(NAME, ""),
  );
}

/** Whether a line after the first defines another variable. */
export function hasFurtherVariable(value: string): boolean {
  return value.split("\n").some((line, at) => at > 0 && NAME.test(line.trim()));
}

/** Removes surrounding quotes, which Docker's `--env-file` keeps. */
export function unquoted(text: string): string {
  return /^(["'`])(.*)\1$/s.exec(text)?.[2]?.trim() ?? text;
}
