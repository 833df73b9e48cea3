/** Pastes quoted names into real shells, as arguments of a program that prints what it receives. */

import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { shellWord } from "../../../src/protocol/printable.ts";
import { readText } from "../../project/tidy/repository.ts";
import { withReason } from "../../support/skip-reason.ts";
import { tempFolder } from "../../support/temp-folder.ts";
import { useWine, whyNoWine, winePrefix } from "../../support/wine.ts";
import { HOSTILE, ORDINARY, oddText } from "./shell-texts.ts";

const WINE = winePrefix("shells");

const ENVIRONMENT = {
  PATH: process.env["PATH"],
  LANG: "C.UTF-8",
  AMPERSAND: "&",
  POWERSHELL_TELEMETRY_OPTOUT: "1",
  POWERSHELL_UPDATECHECK: "Off",
  WINEPREFIX: WINE.path,
  WINEDEBUG: WINE.env.WINEDEBUG,
  WINEDLLOVERRIDES: WINE.env.WINEDLLOVERRIDES,
};

/** Prints each argument in hexadecimal, so that `RAN` in the output can only come from a command that ran. */
const SHOW = String.raw`printf 'args:'; for arg; do printf '%s' "$arg" | od -An -v -tx1 | tr -d ' \n'; printf ,; done; echo`;
const SHOW_IN_NODE = `console.log("args:" + process.argv.slice(2).map((arg) => Buffer.from(arg).toString("hex") + ",").join(""))`;

/** Node.js cannot write to a Linux pipe under Wine, so the output goes through a file. */
function run([program = "", ...args]: readonly string[], files: Record<string, string>, input = ""): string {
  const [folder, home] = [tempFolder(), tempFolder()];
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const output = openSync(join(home, "output"), "w");
  const env = { ...ENVIRONMENT, HOME: home };
  spawnSync(program, args, { cwd: folder, env, input, stdio: ["pipe", output, output], timeout: 200_000 });
  closeSync(output);
  expect(readdirSync(folder).sort(), "a name redirected the output").toEqual(Object.keys(files).sort());
  return readFileSync(join(home, "output"), "utf8");
}

function posix(...command: string[]) {
  return (lines: readonly string[]) =>
    run(command, { show: SHOW }, `PS1= PS2=\n${lines.map((line) => `sh show ${line}\n`).join("")}`);
}

// Only an interactive shell expands `!`.
const bash = posix("bash", "--norc", "--noediting", "-i");
const zsh = posix("zsh", "-f", "-i", "+o", "zle");
// dash would discard the remaining input after a syntax error.
const dash = posix("dash", "-c", 'while read -r line; do (eval "$line"); done');

/** `Legacy` passes arguments as the versions before 7.3 do. */
function powerShell(lines: readonly string[], passing: "Standard" | "Legacy" = "Standard"): string {
  const script = `$PSNativeCommandArgumentPassing = "${passing}"
    foreach ($line in Get-Content lines) { try { Invoke-Expression $line } catch { "rejected" } }`;
  const files = { show: SHOW, lines: lines.map((line) => `sh show ${line}\n`).join("") };
  return run(["pwsh", "-NoProfile", "-NonInteractive", "-Command", script], files);
}

/** Node.js starts cmd.exe for each line, because a batch file has other rules for `%`. */
function cmd(lines: readonly string[]): string {
  const main = `for (const line of require("./lines.json")) {
    child_process.spawnSync(process.execPath + " show.cjs " + line, { shell: true, stdio: ["ignore", 1, 2] });
  }`;
  const files = { "show.cjs": SHOW_IN_NODE, "lines.json": JSON.stringify(lines) };
  return run(["wine", WINE.node, "-e", main], files);
}

function missing(program: string): string | false {
  const isFound = process.env["PATH"]!.split(delimiter).some((folder) => existsSync(join(folder, program)));
  return !isFound && `needs ${program}`;
}

const noWine = whyNoWine() ?? false;
if (!noWine) useWine(WINE);

const SHELLS = [
  { name: "bash", reason: missing("bash"), paste: bash, isExact: true, count: 200 },
  { name: "zsh", reason: missing("zsh"), paste: zsh, isExact: true, count: 200 },
  { name: "dash", reason: missing("dash"), paste: dash, isExact: false, count: 200 },
  { name: "PowerShell", reason: missing("pwsh"), paste: powerShell, isExact: false, count: 200 },
  { name: "cmd.exe", reason: noWine, paste: cmd, isExact: false, count: 20 },
];

function argumentsIn(output: string): string[][] {
  return [...output.matchAll(/args:([\da-f,]*)/g)].map(([, list]) =>
    list!
      .split(",")
      .slice(0, -1)
      .map((hex) => Buffer.from(hex, "hex").toString()),
  );
}

/** A command can have several names, and a quote that one leaves open would expose the next. */
async function oddPairs(count: number): Promise<string[][]> {
  return [
    ...HOSTILE.map((text) => ['a"b', text]),
    ...(await fc.sample(fc.tuple(oddText, oddText), { numRuns: count })),
  ];
}

const lineOf = (texts: readonly string[]) => texts.map(shellWord).join(" ");

describe.for(SHELLS)("$name", { timeout: 240_000 }, ({ reason, paste, isExact, count }) => {
  it.skipIf(reason)(withReason("reads ordinary names and paths", reason), () => {
    expect(argumentsIn(paste([lineOf(ORDINARY)]))).toEqual([ORDINARY]);
  });

  it.skipIf(reason)(withReason(isExact ? "reads any name" : "runs no part of a name", reason), async () => {
    const commands = [...HOSTILE.map((text) => [text]), ...(await oddPairs(count))];
    const output = paste(commands.map(lineOf));
    expect(output).not.toMatch(/^RAN/m);
    const received = argumentsIn(output);
    expect(received).toHaveLength(commands.length);
    expect(received.flat().filter((arg) => /^--?\w/.test(arg))).toEqual([]);
    if (isExact) expect(received).toEqual(commands);
  });

  it.skipIf(reason)(withReason("runs no part of a name that is copied from a JSON log", reason), () => {
    const lines = HOSTILE.map((text) => JSON.stringify(shellWord(text)).slice(1, -1));
    // The last line shows that the shell still reads commands, and that none of them has been redefined.
    const output = paste([...lines, "end"]);
    expect(output).not.toMatch(/^RAN/m);
    expect(argumentsIn(output).at(-1)).toEqual(["end"]);
  });
});

describe.for([
  { row: "cmd.exe", reason: noWine, paste: cmd },
  { row: "PowerShell 7.3", reason: missing("pwsh"), paste: powerShell },
  { row: "Earlier PowerShell", reason: missing("pwsh"), paste: (lines: string[]) => powerShell(lines, "Legacy") },
])("the page on Windows", { timeout: 240_000 }, ({ row, reason, paste }) => {
  it.skipIf(reason)(withReason(`quotes JSON for ${row}`, reason), () => {
    const [, section = ""] = readText("docs/operate/compatibility.md").split("Quote JSON arguments");
    const [, argument = ""] = section.slice(section.indexOf(`- ${row}`)).split("`");
    expect(argumentsIn(paste([argument]))).toEqual([['{"seller":"globex"}']]);
  });
});
