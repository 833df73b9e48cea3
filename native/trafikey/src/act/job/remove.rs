// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `REMOVE`: removes a job in any state. A job locked by another implementation requires force.
//!
//! An active job's worker is notified on `control` to abort the handler, and its acknowledgement reports a missing job.

use crate::runtime::*;
use crate::act::check::job::remove::{check_remove};
use crate::act::step::claim::wake::{is_open, push_if_claimable};
use crate::act::step::event::control::{notify_workers};
use crate::act::step::event::event::{emit_job_event, find_audience};
use crate::act::step::rate_limit::limit::{has_ceiling};
use crate::act::step::remove::erase::{erase};
use crate::act::step::row::{held_dedup};

/// Keys: row, pending, active, schedule, dead, base. Arguments: id, dedup or empty, optionally force. Returns 1 or -1.
pub fn remove<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_remove(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let base: Text<'a> = keys.get(5);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"lock"))])?;
    if fields.pick(0).is_none() && s.exists(&[Arg::Text(keys.get(0))])? == 0 {
        return Ok(Value::from(-1));
    }
    let locked: bool = fields.pick(3).is_some() || s.exists(&[Arg::Text(s.concat(&[keys.get(0), text!(b":lock")]))])? == 1;
    if locked && args.len() < 3 {
        return Ok(Value::Error(text!(b"EMQLOCK job is locked")));
    }
    let open: bool = is_open(s, base)?;
    let frees: bool = fields.pick(1).is_some() || has_ceiling(s, base)?;
    let held: Text<'a> = held_dedup(s, base, Some(args.get(1)), args.get(0))?;
    if fields.pick(0) == Some(text!(b"active")) {
        notify_workers(s, base, text!(b"c"), args.get(0))?;
    }
    if find_audience(s, base)? > 0 {
        emit_job_event(s, base, text!(b"removed"), args.get(0), fields.pick(2), s.list(&[text!(b"state"), if fields.pick(0).is_none() { text!(b"") } else { fields.pick(0).unwrap() }]))?;
    }
    erase(s, base, args.get(0), fields.pick(1), fields.pick(2))?;
    if held != text!(b"") {
        s.del(&[Arg::Text(held)])?;
    }
    if frees {
        push_if_claimable(s, base, open)?;
    }
    return Ok(Value::from(1));
}