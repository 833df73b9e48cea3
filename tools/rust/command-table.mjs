/** Generates the table of commands that the module registers. */

import { functionName } from "../spec/tables.mjs";
import { snake } from "./names.mjs";

/** The kind of work that each blocking command waits for. */
const BLOCKS = { flat: "Flat", whole: "Whole" };

export function commandTable(specs, revision) {
  const rows = specs.map((spec, at) => {
    const name = snake(spec.verb.toLowerCase());
    const keys = spec.keys.length;
    return [
      "    CommandSpec {",
      `        name: c"emq.${spec.verb.toLowerCase()}",`,
      `        label: "${spec.verb}",`,
      `        summary: c${JSON.stringify(spec.summary)},`,
      `        reads: ${spec.access === "read"},`,
      `        grows: ${spec.grows === true},`,
      `        keys: ${keys},`,
      `        args: ${spec.args.length},`,
      `        has_more: ${spec.rest !== undefined || spec.optional !== undefined},`,
      `        blocks: ${spec.blocks ? `Some(Kind::${BLOCKS[spec.blocks]})` : "None"},`,
      `        transition: crate::generated::${snake(spec.plane)}::${name}::${snake(functionName(spec))},`,
      `        handler: crate::dispatch::handle::<${at}>,`,
      "    },",
    ].join("\n");
  });
  return `// Generated from \`spec/\` by \`npm run build:native\`. Do not edit.

//! Every protocol command, with its transition.

use crate::block::Kind;
use crate::dispatch::CommandSpec;

/// A digest of all transitions. Clients with another revision use Lua.
pub const REVISION: &[u8] = b"${revision}";

pub static COMMANDS: [CommandSpec; ${specs.length}] = [
${rows.join("\n")}
];
`;
}
