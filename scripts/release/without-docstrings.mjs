/** Removes docstrings from compiled modules. Editors read them from the declaration files, which ship as well. */

import { parseSync } from "rolldown/utils";

/** Returns the module without its docstrings. The parser finds them, because a string may contain the same text. */
export function withoutDocstrings(code) {
  const { comments, errors } = parseSync("module.js", code);
  if (errors.length > 0) throw new Error(`Cannot parse a compiled module: ${errors[0].message}`);
  let result = "";
  let from = 0;
  for (const { type, value, start, end } of comments) {
    // A comment that shares its line with code may be an annotation for bundlers, or separate two tokens.
    const indent = code.slice(code.lastIndexOf("\n", start) + 1, start);
    if (type !== "Block" || !value.startsWith("*") || indent.trim() !== "" || code[end] !== "\n") continue;
    result += code.slice(from, start - indent.length);
    from = end + 1;
  }
  return result + code.slice(from);
}
