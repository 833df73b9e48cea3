/**
 * Peephole optimizations for the compiled Lua.
 *
 * - `(a .. b) .. c` becomes `a .. b .. c`, which avoids interning an intermediate string for every key.
 * - `[at + 1 + 1]` becomes `[at + 2]`, because Lua does not fold these constants.
 * - A counting `while` becomes a `for`, which takes one instruction per step, if the body assigns neither the counter
 *   nor its limit.
 */

/** Matches Lua tokens, including comments and whitespace. */
const PIECE = /--.*|"(?:[^"\\]|\\.)*"|[A-Za-z_]\w*|\d+(?:\.\d+)?|\.\.\.?|[=~<>]=|\s+|[^\s]/g;

/** Tokens that bind less tightly than `..` or start another expression. Parentheses around them must stay. */
const LOOSE = new Set(["and", "or", "not", "==", "~=", "<", ">", "<=", ">=", ",", "function", "="]);

const isSpace = (piece = ""): boolean => /^\s/.test(piece);

/** Returns the index of the next token that is not whitespace. */
function after(pieces: string[], at: number): number {
  let next = at + 1;
  while (next < pieces.length && isSpace(pieces[next])) next += 1;
  return next;
}

/** Tokens after which a parenthesis cannot start an argument or parameter list. */
const OPENERS = new Set([
  "and",
  "or",
  "return",
  "if",
  "elseif",
  "while",
  "in",
  "(",
  "[",
  "{",
  ",",
  "=",
  "..",
  "==",
  "~=",
]);

/** Whether the parenthesis at an index groups a value and is not bound to a preceding operator or name. */
function holdsValue(pieces: string[], at: number): boolean {
  let before = at - 1;
  while (before >= 0 && (isSpace(pieces[before]) || pieces[before] === "")) before -= 1;
  return OPENERS.has(pieces[before] ?? "");
}

/** Finds the closing parenthesis, and whether the content is only a concatenation. */
function closing(pieces: string[], at: number): { end: number; joins: boolean } {
  let depth = 0;
  let joins = false;
  let isLoose = false;
  for (let next = at; next < pieces.length; next += 1) {
    const piece = pieces[next] ?? "";
    if ("([{".includes(piece)) depth += 1;
    else if (")]}".includes(piece)) depth -= 1;
    else if (depth === 1) {
      joins ||= piece === "..";
      isLoose ||= LOOSE.has(piece) || piece.startsWith("--");
    }
    if (depth === 0) return { end: next, joins: joins && !isLoose };
  }
  throw new Error("a bracket is not closed");
}

/** Removes the parentheses around a concatenation that is followed by another. */
function joined(text: string): string {
  const pieces: string[] = text.match(PIECE) ?? [];
  for (let at = 0; at < pieces.length; at += 1) {
    if (pieces[at] !== "(" || !holdsValue(pieces, at)) continue;
    const { end, joins } = closing(pieces, at);
    if (!joins || pieces[after(pieces, end)] !== "..") continue;
    pieces[at] = "";
    pieces[end] = "";
  }
  return pieces.join("");
}

/** Folds the constants at the end of an index expression. */
function folded(text: string): string {
  return text.replace(/ \+ (\d+) \+ 1\]/g, (_, number: string) => ` + ${Number(number) + 1}]`);
}

/** Whether Lua source assigns to a variable. */
function writes(body: string, word: string): boolean {
  return new RegExp(`^ *(?:local )?(?:\\w+, )*${word}(?:, \\w+)* = `, "m").test(body);
}

const LOOP =
  /^( *)do\n\1 {4}local (\w+) = (.+)\n\1 {4}while \2 < (\w+) do\n((?:\1 {8}.*\n|\n)*?)\1 {8}\2 = \2 \+ (\w+)\n\1 {4}end\n\1end$/gm;

/** Converts counting `while` loops to numeric `for` loops. */
function counted(text: string): string {
  return text.replace(LOOP, (whole, ...parts: string[]) => {
    const [indent, name = "", first, past = "", body = "", step = ""] = parts;
    const inner = counted(body);
    const isFixed = ![name, past, step].some((word) => writes(body, word)) && !/\bfunction\b/.test(body);
    if (!isFixed) return whole.replace(body, () => inner);
    const by = step === "1" ? "" : `, ${step}`;
    return `${indent}for ${name} = ${first}, ${past} - 1${by} do\n${inner.replace(/^ {4}/gm, "")}${indent}end`;
  });
}

/** Converts validated arguments by arithmetic, which parses once where `tonumber` parses twice. */
function coerced(text: string): string {
  return text.replace(/--.*|"(?:[^"\\]|\\.)*"|\bs\.num\((args\[[^[\]]*\])\)/g, (whole, argument?: string) =>
    argument === undefined ? whole : `(${argument} + 0)`,
  );
}

/** Gives an empty table inside a function room for four items. Lua would otherwise rebuild it three times. */
function presized(text: string): string {
  return text.replace(/^ .*$/gm, (line) =>
    line.replace(/--.*|"(?:[^"\\]|\\.)*"|\{\}/g, (piece) => (piece === "{}" ? "{nil, nil, nil, nil}" : piece)),
  );
}

/** Optimizes compiled Lua. Strings and comments are unchanged. */
export function tightened(text: string): string {
  return presized(coerced(counted(folded(joined(text)))));
}
