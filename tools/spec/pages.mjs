/** Writes the reference pages from `spec/`. */

import { replyRows, valuesOf } from "./reply-names.mjs";

const NOTE =
  "<!-- Generated from spec/ by `npm run generate`. Do not edit: a test fails when this page is stale. -->\n";

/** A Markdown table. Bars inside a cell are escaped. */
function table(head, rows) {
  const line = (cells) => `| ${cells.map((cell) => String(cell).replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}

const code = (text) => `\`${text}\``;

/** `docs/protocol/command-reference.md` */
export function commandsPage(commands) {
  const planes = [...new Set(commands.map((command) => command.plane))];
  const sections = planes.map((plane) => {
    const own = commands.filter((command) => command.plane === plane);
    return `## ${plane[0].toUpperCase()}${plane.slice(1)} commands\n\n${own.map(commandSection).join("\n\n")}`;
  });
  return `${NOTE}
# Commands

The call form is \`EMQ.<COMMAND> <numkeys> <key>… <arg>…\`; on a plain server the same keys and arguments go to \`EVALSHA\`.
Keys are listed by their [type](key-reference.md), which follows the prefix \`emq:{q}:\`. \`base\` is that prefix alone.
See [the protocol](README.md) for the order of validation.

The names of reply items, codes and letters are not sent. Positions count from 0. \`jobs[].id\` is the item \`id\` of each
record in the list \`jobs\`, and a flat list holds its records one after another, without a list for each.

${sections.join("\n\n")}
`;
}

function commandSection(command) {
  const keys = command.keys.map((key) => code(key.type || "base")).concat(command.moreKeys ? ["…"] : []);
  const args = command.args
    .map((arg) => code(arg.name))
    .concat((command.optional ?? []).map((arg) => `[${code(arg.name)}]`));
  if (command.rest) args.push("…");
  const rows = [...command.args, ...(command.optional ?? [])].map((arg) => [code(arg.name), domain(arg), arg.doc]);
  if (command.rest) rows.push(["…", "repeated", command.rest.doc]);
  const parts = [
    `### ${command.verb}`,
    [command.summary, command.doc].filter(Boolean).join(" "),
    `${keys.join(", ")} · ${args.join(", ") || "no arguments"}`,
  ];
  if (rows.length > 0) parts.push(table(["Argument", "Values", "Meaning"], rows));
  if (command.letters) {
    const letters = Object.entries(command.letters).map(([letter, { name, doc }]) => [code(letter), code(name), doc]);
    parts.push(table(["Letter", "Name", "Meaning"], letters));
  }
  parts.push(...replyParts(command));
  if (command.refusals.length > 0) parts.push(`Errors, in order: ${command.refusals.map(code).join(", ")}.`);
  const facts = [
    command.access === "read" ? "reads" : "writes",
    command.grows ? "rejected at maxmemory" : "",
    command.wakes ? "may wake workers" : "",
    command.blocks ? "may [block](calls.md#claims-that-block) with the native module" : "",
    `cost ${command.cost}`,
    `since EchoMQ ${command.release}`,
  ];
  parts.push(`*${facts.filter(Boolean).join(" · ")}*`);
  return parts.join("\n\n");
}

function replyParts({ reply, outcomes = {} }) {
  const meanings = Object.entries(outcomes).map(([value, meaning]) => [code(value), meaning]);
  const items = replyRows(reply);
  return [
    `Reply: ${valuesOf(reply)}.`,
    ...(items.length > 0 ? [table(["Item", "Position", "Values", "Meaning"], items)] : []),
    ...(meanings.length > 0 ? [table(["Reply", "Meaning"], meanings)] : []),
  ];
}

function domain(arg) {
  if (arg.kind === "integer") return `${arg.min} … ${arg.max}${arg.empty ? " or empty" : ""}`;
  if (arg.kind === "word") return arg.words.map(code).join(", ");
  if (arg.kind === "name") return arg.empty ? "a name or empty" : "a name";
  return "bytes";
}

/** `docs/reference/errors.md` */
export function errorsPage(errors) {
  const codes = Object.entries(errors.codes).map(([name, { retryable, meaning, action }]) => [
    code(name),
    retryable ? "yes" : "no",
    meaning,
    action,
  ]);
  const wire = Object.entries(errors.wire).map(([word, entry]) => [code(word), code(entry.code), entry.meaning]);
  return `${NOTE}
# Errors

Every error that EchoMQ throws is an \`EchoMQError\` with one of these codes. Outcomes such as a duplicate are return values.
A message is for people and may change. Where one code has several causes, \`details.reason\` names the cause, such as
\`wrong_type\`, \`job_gone\` or \`disk_full\`.

${table(["Code", "Retryable", "Meaning", "What to do"], codes)}

## Protocol error prefixes

${table(["Prefix", "Code", "Meaning"], wire)}
`;
}

/** `docs/protocol/key-reference.md` */
export function keysPage(keys) {
  const rows = (list, prefix) =>
    list.map((key) => [code(prefix + key.type), key.valkey, key.origin === "own" ? "4.0.0" : "3.0.0", key.doc]);
  return `${NOTE}
# Keys

Every key of a queue is \`${keys.base}<type>\`; global keys are \`${keys.reserve}<suffix>\`. There are no others.
Keys introduced in \`echomq:3.0.0\` keep their name and type in
\`echomq:4.0.0\`, the version that this package uses.

${table(["Key", "Type", "Since", "Content"], [...rows(keys.types, keys.base), ...rows(keys.reserved, keys.reserve)])}
`;
}

/** `docs/protocol/field-reference.md` */
export function recordPage(record) {
  const when = { birth: "on creation, always", admission: "on creation, if set", life: "later" };
  return `${NOTE}
# The job hash

A job is one hash that starts with exactly \`state\`, \`attempts\` and \`payload\`. Other fields are present only when needed.

${table(
  ["Field", "Written", "Content"],
  record.fields.map((field) => [code(field.name), when[field.when], field.doc]),
)}

## States

${table(
  ["State", "Meaning"],
  [...record.states, ...record.answers].map((state) => [code(state.word), state.doc]),
)}
`;
}
