/**
 * Links a Lua script from shared function definitions. The build uses it too, so the result equals the file in `lua/`.
 *
 * The server re-creates a script's functions on every call. To keep that cheap, they live in one table, `s`, which is
 * their only upvalue, and functions off the hot path are created on first use.
 */

/**
 * Lua function expressions by name. A backtick marks a reference to another one. A leading `?` marks a cold function,
 * and `!` a fallback, which is created together with the functions that it usually calls.
 */
export type Definitions = Readonly<Record<string, string>>;

const REFERENCE = /`(\w+)/g;
const MARK = /^[?!]/;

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
export function linkScript(verb: string, entry: string, definitions: Definitions): string {
  const hot = reachable([entry], definitions, (text) => !MARK.test(text));
  const warm = reachable(hot, definitions, (text) => !text.startsWith("?"));
  const names = reachable(warm, definitions, () => true);
  const slots = new Map(names.map((name, index) => [name, index + 1]));
  const functions = names.map((name) =>
    (definitions[name] ?? "")
      .replace(/^[?!]?/, "function")
      .replace(REFERENCE, (_, to: string) => `s[${slots.get(to)}]`),
  );
  const lines = [
    // Dragonfly needs this first line, because the scripts derive keys. Other servers see a comment.
    "--!df flags=allow-undeclared-keys",
    `-- EMQ.${verb}. Generated from src/transition/. Keys, arguments and replies are in spec/.`,
    "local s s={call=redis.call,instant=false,",
    `${functions.slice(0, hot.length).join(",\n")}}`,
  ];
  if (names.length > hot.length) {
    const group = functions.slice(hot.length, warm.length).map((text, at) => `\ns[${hot.length + at + 1}]=${text}`);
    const fallback = group.length === 0 ? "" : `if k<=${warm.length} then ${group.join("")} return s[k]end `;
    const search = names.length > warm.length ? searchTree(functions, warm.length, names.length) : "";
    lines.push(`setmetatable(s,{__index=function(_,k)${fallback}local f ${search} s[k]=f return f end})`);
  }
  return `${lines.join("\n").replaceAll(" \n", "\n")}\n${LUA_54}\nreturn s[1](KEYS,ARGV)\n`;
}

/** Returns `roots`, followed by the accepted definitions that they reach. */
function reachable(roots: readonly string[], definitions: Definitions, accepts: (text: string) => boolean): string[] {
  const found = new Set(roots);
  for (const name of found) {
    for (const [, callee = ""] of (definitions[name] ?? "").matchAll(REFERENCE)) {
      if (accepts(definitions[callee] ?? "")) found.add(callee);
    }
  }
  return [...found];
}

/** Returns a binary search that assigns the function of slot `k` to `f`. */
function searchTree(functions: readonly string[], from: number, past: number): string {
  if (past - from === 1) return `\nf=${functions[from]}`;
  const middle = (from + past) >> 1;
  return `if k<=${middle} then ${searchTree(functions, from, middle)} else ${searchTree(functions, middle, past)} end`;
}
