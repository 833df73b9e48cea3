// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `FDELIVER`: delivers the completion of a child to its parent. Idempotent.

use crate::runtime::*;
use crate::act::check::flow::fdeliver::{check_fdeliver};
use crate::act::step::claim::wake::{is_open};
use crate::act::step::flow::parent::{child_done, read_parent};
use crate::act::step::flow::parent_links::{start_notified};

/// Keys: dependencies, processed, row, base. Arguments: child_id, result, parent_id. Returns 1, or 0 for a no-op.
pub fn fdeliver<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_fdeliver(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let base: Text<'a> = keys.get(3);
    let open: bool = is_open(s, base)?;
    read_parent(s, base, args.get(2), args.get(0), text!(b"done"), text!(b"fp"), text!(b""), start_notified(s))?;
    return Ok(Value::from(child_done(s, base, args.get(2), args.get(0), args.get(1), open)?));
}