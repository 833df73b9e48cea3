// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `CANCEL`: removes a waiting job, or marks an active one so that its holder stops.
//!
//! The worker is notified on `control`, or at its next lease renewal. Deletes before writing, so that it works at
//! `maxmemory`.

use crate::runtime::*;
use crate::act::check::job::cancel::{check_cancel};
use crate::act::step::claim::wake::{is_open, push_if_claimable};
use crate::act::step::event::control::{notify_workers};
use crate::act::step::event::event::{emit_job_event, find_audience};
use crate::act::step::remove::erase::{erase};

/// Keys: row, active, base. Arguments: id, reason. Returns 1 marked, 2 removed, -1 missing or finished.
pub fn cancel<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_cancel(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup"))])?;
    let state: Option<Text<'a>> = fields.pick(0);
    let waits: bool = state == Some(text!(b"pending")) || state == Some(text!(b"scheduled")) || state == Some(text!(b"awaiting_children"));
    if state != Some(text!(b"active")) && !waits {
        return Ok(Value::from(-1));
    }
    if find_audience(s, keys.get(2))? > 0 {
        emit_job_event(s, keys.get(2), text!(b"cancelled"), args.get(0), fields.pick(2), s.list(&[text!(b"state"), state.unwrap(), text!(b"reason"), args.get(1)]))?;
    }
    if state == Some(text!(b"active")) {
        notify_workers(s, keys.get(2), text!(b"c"), args.get(0))?;
        s.hdel(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"cancel"))])?;
        s.hset(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"cancel")), Arg::Text(args.get(1))])?;
        return Ok(Value::from(1));
    }
    let open: bool = is_open(s, keys.get(2))?;
    erase(s, keys.get(2), args.get(0), fields.pick(1), fields.pick(2))?;
    if fields.pick(1).is_some() {
        push_if_claimable(s, keys.get(2), open)?;
    }
    return Ok(Value::from(2));
}