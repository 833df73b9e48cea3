/**
 * Links a Lua script from shared function definitions. The build uses it too, so the result equals the file in `lua/`.
 *
 * The server re-creates a script's functions on every call. To keep that cheap, a function with one caller is created
 * where it is called. The others live in one table, `s`, and those off the hot path are created on first use.
 */

/**
 * Lua function expressions by name. A backtick marks a reference to another one, and two mark a reference in cold code.
 * A leading `?` marks a cold function.
 */
export type Definitions = Readonly<Record<string, string>>;

/** Frequent text that the shipped definitions write as `@A`, `@B` and so on. Longer entries come first. */
export const ABBREVIATIONS: readonly string[] = [
  "redis.error_reply(",
  "{nil,nil,nil,nil}",
  "9007199254740991",
  " bad argument ",
  "(s.instant or ",
  "string.find(",
  "string.sub(",
  "until true ",
  "break end ",
  "==false ",
  "~=false ",
  "ERR EMQ.",
  "s.call(",
  "end end ",
  "end if ",
  "return",
  "local ",
  "then ",
  "false",
  "end ",
  "and ",
];

const REFERENCE = /(`+)(\w+)/g;

/**
 * Runs the command on Dragonfly, whose Lua 5.4 has `math.type`. It gives scores to scripts as numbers instead of text,
 * and would reply with text for a whole number that came from a division.
 */
const LUA_54 = `if math.type then
local function map(v,f)if type(v)=="table"then for i=1,#v do v[i]=map(v[i],f)end elseif type(v)=="number"then return f(v)end return v end
local function score(v)return string.format("%.17g",v)end
s.call=function(c,...)local r=redis.call(c,...)
if c=="ZSCORE"or c=="ZINCRBY"or type(r)=="table"and string.sub(c,1,1)=="Z"then return map(r,score)end return r end
return map(s[1](KEYS,ARGV),math.floor)end`;

/** Returns the script of a command whose transition is the definition `entry`. */
export function linkScript(command: string, entry: string, shipped: Definitions): string {
  const definitions = expanded(entry, shipped);
  const callers = countCallers(entry, definitions, () => true);
  const isShared = (name: string): boolean => name === entry || callers.get(name) !== 1;
  const isHot = (marks: string, name: string): boolean => marks === "`" && !definitions[name]?.startsWith("?");
  const hot = [...countCallers(entry, definitions, isHot).keys()].filter(isShared);
  const names = [...new Set([...hot, ...callers.keys()])].filter(isShared);
  const slotOf = (name: string): string => {
    const slot = names.indexOf(name) + 1;
    return slot <= hot.length ? `s[${slot}]` : `(s[${slot}]or s.create(${slot}))`;
  };
  const textOf = (name: string): string =>
    (definitions[name] ?? "")
      .replace(/^\??/, "function")
      .replace(REFERENCE, (_, _marks, to: string) => (isShared(to) ? slotOf(to) : `(\n${textOf(to)})`));
  const functions = names.map(textOf);
  const creator =
    names.length > hot.length
      ? [`create=function(k)local f ${searchTree(functions, hot.length, names.length)} s[k]=f return f end`]
      : [];
  const lines = [
    // Dragonfly needs this first line, because the scripts derive keys. Other servers see a comment.
    "--!df flags=allow-undeclared-keys",
    `-- EMQ.${command}. Generated from src/transition/. Keys, arguments and replies are in spec/.`,
    // The repeated field reserves room for the functions that are created later.
    `local s s={call=redis.call,${"instant=false,".repeat(creator.length > 0 ? 3 : 1)}`,
    `${[...functions.slice(0, hot.length), ...creator].join(",\n")}}`,
  ];
  return `${lines.join("\n").replaceAll(" \n", "\n")}\n${LUA_54}\nreturn s[1](KEYS,ARGV)\n`;
}

/** Returns the definitions that `entry` reaches, without abbreviations. */
function expanded(entry: string, shipped: Definitions): Definitions {
  const expand = (text = ""): string =>
    text.replace(/@[A-Z]/g, (mark) => ABBREVIATIONS[mark.charCodeAt(1) - 65] ?? mark);
  const texts = new Map([[entry, expand(shipped[entry])]]);
  for (const text of texts.values()) {
    for (const [, , name = ""] of text.matchAll(REFERENCE))
      if (!texts.has(name)) texts.set(name, expand(shipped[name]));
  }
  return Object.fromEntries(texts);
}

/** Counts the references to each definition that `entry` reaches through those that `follows` accepts. */
function countCallers(
  entry: string,
  definitions: Definitions,
  follows: (marks: string, name: string) => boolean,
): Map<string, number> {
  const counts = new Map([[entry, 0]]);
  for (const name of counts.keys()) {
    for (const [, marks = "", callee = ""] of (definitions[name] ?? "").matchAll(REFERENCE)) {
      if (follows(marks, callee)) counts.set(callee, (counts.get(callee) ?? 0) + 1);
    }
  }
  return counts;
}

/** Returns a binary search that assigns the function of slot `k` to `f`. */
function searchTree(functions: readonly string[], from: number, past: number): string {
  if (past - from === 1) return `\nf=${functions[from]}`;
  const middle = (from + past) >> 1;
  return `if k<=${middle} then ${searchTree(functions, from, middle)} else ${searchTree(functions, middle, past)} end`;
}
