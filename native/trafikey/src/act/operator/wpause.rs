// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `WPAUSE`: pauses or resumes one worker of the queue.
//!
//! The flag is stored in its `workers` entry. Deletes before writing, so that it works at `maxmemory`.

use crate::runtime::*;
use crate::act::check::operator::wpause::{check_wpause};
use crate::act::step::claim::presence::{is_paused_entry, paused_entry};
use crate::act::step::event::control::{notify_workers};

/// Keys: workers, base. Arguments: worker, on or off. Returns 1, 0 if unchanged, or -1 for an unknown worker.
pub fn wpause<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_wpause(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let worker: Text<'a> = args.get(0);
    let entry: Option<Text<'a>> = s.hget(&[Arg::Text(keys.get(0)), Arg::Text(worker)])?;
    if entry.is_none() || entry.unwrap().slice(0, 1) != text!(b"{") {
        return Ok(Value::from(-1));
    }
    let is_paused: bool = args.get(1) == text!(b"on");
    if is_paused_entry(Some(entry.unwrap())) == is_paused {
        return Ok(Value::from(0));
    }
    notify_workers(s, keys.get(1), text!(b"w"), worker)?;
    s.hdel(&[Arg::Text(keys.get(0)), Arg::Text(worker)])?;
    s.hset(&[Arg::Text(keys.get(0)), Arg::Text(worker), Arg::Text(paused_entry(s, entry.unwrap(), is_paused))])?;
    return Ok(Value::from(1));
}