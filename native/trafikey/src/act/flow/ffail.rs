// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `FFAIL`: delivers the failure of a child to its parent. Idempotent.
//!
//! If the parent fails, it signals its own parents atomically, so no outcome is lost or duplicated.

use crate::runtime::*;
use crate::act::check::flow::ffail::{check_ffail};
use crate::act::step::claim::wake::{is_open};
use crate::act::step::flow::parent::{REMOVED_ERROR, child_failed, read_parent};
use crate::act::step::flow::parent_links::{IGNORE, start_notified};

/// Keys: dependencies, failed, unsuccessful, row, base. Arguments: child_id, error, policy, parent_id. Returns 1, 2 if
/// it also wrote to this queue's outbox, or 0 for a no-op.
pub fn ffail<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_ffail(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let base: Text<'a> = keys.get(4);
    let error: Text<'a> = args.get(1);
    let policy: Text<'a> = args.get(2);
    let parent: Text<'a> = args.get(3);
    let open: bool = is_open(s, base)?;
    let is_removed: bool = policy == IGNORE && error == REMOVED_ERROR;
    read_parent(s, base, parent, args.get(0), if is_removed { text!(b"removed") } else { text!(b"failed") }, policy, error, start_notified(s))?;
    return Ok(Value::from(child_failed(s, base, parent, args.get(0), error, policy, is_removed, open)?));
}