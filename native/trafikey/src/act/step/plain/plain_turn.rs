// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The fast path of `TURN`, for plain jobs on a queue without lanes, limits or settings.
//!
//! Most calls complete one job and claim one. In Lua, the general path spends more on its own bookkeeping than on such
//! a call's commands. This path reads everything first and gives up before its first write if anything is unusual, so
//! it never changes a result (test/unit/transition/fast-path.prop.test.ts).

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::claim::lease_encoding::{unpack_leases};
use crate::act::step::claim::prefetch::{PREFETCH_DENIED, PREFETCH_GRANTED};
use crate::act::step::claim::wake::{push};
use crate::act::step::event::event::{LIVE_ONLY, NO_AUDIENCE, read_audience};
use crate::act::step::plain::plain_claim::{lease_plain, read_plain};
use crate::act::step::plain::plain_complete::{complete_plain};

/// Maximum claims, and completions, that fit in one command.
pub const JOBS_MAX: i64 = 200;

/// From this many leases, claims in one of every `UNPACK_MS` milliseconds convert the set. Asking would cost more.
pub const UNPACK_MIN: i64 = 24;

pub const UNPACK_MS: i64 = 61;

/// Arguments of a `p` run.
pub const PREFETCH_WIDTH: i64 = 4;

/// Returns the position of the first completion, or -1 unless the runs are `[t] [c | r] p`, with `p` at `past`.
pub fn first_completion<'a>(s: &Server<'a>, args: List<'a, Text<'a>>, past: i64) -> Act<i64> {
    if past < 3 || args.get(past) != text!(b"p") {
        return Ok(-1);
    }
    let at: i64 = if args.get(3) == text!(b"t") && args.get(9) == text!(b"0") { 10 } else { 3 };
    if at == past {
        return Ok(past);
    }
    let op: Text<'a> = args.get(at);
    if op != text!(b"c") && op != text!(b"r") {
        return Ok(-1);
    }
    let count: i64 = s.num(args.get(at + 1))?;
    return Ok(if count <= JOBS_MAX && at + 2 + count * (if op == text!(b"r") { 3 } else { 2 }) == past { at + 2 } else { -1 });
}

/// Returns the ms until the first scheduled job is due, or 0 if one is due or none is scheduled.
#[cold]
pub fn until_due<'a>(s: &Server<'a>, schedule: Text<'a>) -> Act<i64> {
    let head: List<'a, Text<'a>> = s.zrange(&[Arg::Text(schedule), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])?;
    return Ok(if head.len() == 0 { 0 } else { i64::max(s.now(), i64::min(s.num(head.get(1))?, NUMBER_MAX)) - s.now() });
}

/// Runs a validated `TURN` and returns its reply, or `false` without any effect if it needs the general path.
pub fn plain_turn<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Option<List<'a, Value<'a>>>> {
    let past: i64 = args.len() - PREFETCH_WIDTH;
    let first: i64 = first_completion(s, args, past)?;
    if first < 0 {
        return Ok(None);
    }
    let base: Text<'a> = keys.get(4);
    let found: i64 = s.exists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(s.concat(&[base, text!(b"tokens")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(s.concat(&[base, text!(b"listeners")])), Arg::Text(keys.get(2))])?;
    let level: i64 = if found == 0 { NO_AUDIENCE } else { read_audience(s, base)? };
    let has_audience: bool = level != NO_AUDIENCE;
    let others: i64 = if has_audience { found - 1 } else { found };
    let due: i64 = if others == 1 { until_due(s, keys.get(2))? } else { -1 };
    let want: i64 = s.num(args.get(2))?;
    let room: i64 = if has_audience || args.get(past + 2) == text!(b"0") { want } else { want + s.num(args.get(past + 2))? };
    if others > 1 || due == 0 || room > JOBS_MAX {
        return Ok(None);
    }
    // One ID more than needed shows whether work remains.
    let waiting: List<'a, Text<'a>> = s.zrange(&[Arg::Text(keys.get(0)), Arg::Int(0), Arg::Int(room)])?;
    let jobs: Option<List<'a, Value<'a>>> = if waiting.len() == 0 || room == 0 { Some(s.list::<Value<'a>>(&[])) } else { read_plain(s, keys, waiting, want, room)? };
    if jobs.is_none() {
        return Ok(None);
    }
    let active: i64 = s.zcard(&[Arg::Text(keys.get(1))])?;
    if first < past && !(complete_plain(s, keys, args, first, past, if has_audience { level + LIVE_ONLY } else { NO_AUDIENCE })?) {
        return Ok(None);
    }
    let remains: bool = waiting.len() > room;
    if jobs.unwrap().len() > 0 {
        lease_plain(s, keys, args, jobs.unwrap(), want, has_audience, remains)?;
    }
    if jobs.unwrap().len() > 0 && active >= UNPACK_MIN && floor_div(s.now(), UNPACK_MS) * UNPACK_MS == s.now() {
        unpack_leases(s, keys.get(1))?;
    }
    if remains {
        push(s, keys.get(3))?;
    }
    return Ok(Some(s.list(&[Value::from(s.list::<Value<'a>>(&[])), Value::from(due), Value::from(0), Value::from(jobs.unwrap()), Value::from(-1), Value::from(if has_audience { PREFETCH_DENIED } else { PREFETCH_GRANTED })])));
}