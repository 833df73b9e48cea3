/** Generates the table of commands that the module registers. */

import { functionName } from "../spec/tables.mjs";
import { snake } from "./names.mjs";

/** The kind of work that each blocking command waits for. */
const BLOCKS = { flat: "Flat", whole: "Whole" };

export function verbTable(verbs, revision) {
  const rows = verbs.map((verb, at) => {
    const name = snake(verb.verb.toLowerCase());
    const keys = verb.keys.length;
    return [
      "    Verb {",
      `        name: c"emq.${verb.verb.toLowerCase()}",`,
      `        verb: "${verb.verb}",`,
      `        summary: c${JSON.stringify(verb.summary)},`,
      `        reads: ${verb.access === "read"},`,
      `        grows: ${verb.grows === true},`,
      `        keys: ${keys},`,
      `        args: ${verb.args.length},`,
      `        has_more: ${verb.rest !== undefined || verb.optional !== undefined},`,
      `        blocks: ${verb.blocks ? `Some(Kind::${BLOCKS[verb.blocks]})` : "None"},`,
      `        act: crate::generated::${snake(verb.plane)}::${name}::${snake(functionName(verb))},`,
      `        handler: crate::verb::handle::<${at}>,`,
      "    },",
    ].join("\n");
  });
  return `// Generated from \`spec/\` by \`npm run generate:native\`. Do not edit: a test fails when this file is stale.

//! Every protocol command, with its transition.

use crate::block::Kind;
use crate::verb::Verb;

/// A digest of all transitions. Clients with another revision use Lua.
pub const REVISION: &[u8] = b"${revision}";

pub static VERBS: [Verb; ${verbs.length}] = [
${rows.join("\n")}
];
`;
}
