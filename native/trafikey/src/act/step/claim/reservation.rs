// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Reservations: claims whose handlers may not have started (docs/protocol/prefetch.md).
//!
//! A claim is reserved while the job's `reserved` field equals its fencing token. A value left behind by a client that
//! does not know the field therefore means nothing after the next claim. The same holds for `drained`.

use crate::runtime::*;
use crate::act::step::remove::erase::{erase};
use crate::act::step::retry::requeue::{requeue_held};
use crate::act::step::row::{count_of, set_count};

/// The most active jobs that one drain checks for reservations.
pub const DRAIN_LOOKS_MAX: i64 = 1000;

/// Reserves the claims of jobs that have stalled at least `suspectAt` times.
#[cold]
pub fn reserve_suspects<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, suspect_at: i64) -> Act<()> {
    for id in ids.iter() {
        let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"stalled"))])?;
        let token: Option<Text<'a>> = fields.pick(0);
        if token.is_some() && count_of(s, fields.pick(1))? >= suspect_at {
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"reserved")), Arg::Text(token.unwrap())])?;
        }
    }
    Ok(())
}

/// Ends the reservations of `count` pairs of ID and token, so that a crash counts against these jobs from now on.
#[cold]
pub fn confirm_starts<'a>(s: &Server<'a>, base: Text<'a>, args: List<'a, Text<'a>>, from: i64, count: i64) -> Act<()> {
    let past: i64 = from + count * 2;
    {
        let mut at: i64 = from;
        while at < past {
            let row: Text<'a> = s.concat(&[base, text!(b"job:"), args.get(at)]);
            if s.hget(&[Arg::Text(row), Arg::Word(text!(b"reserved"))])? == Some(args.get(at + 1)) {
                s.hdel(&[Arg::Text(row), Arg::Word(text!(b"reserved")), Arg::Word(text!(b"drained"))])?;
            }
            at += 2;
        }
    }
    Ok(())
}

/// Undoes an accepted claim whose handler never started, and returns an error text or the empty string. A job that was
/// cancelled or drained meanwhile is deleted, as it would have been while waiting.
pub fn unclaim<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, worker: Text<'a>) -> Act<Text<'a>> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let token: Option<Text<'a>> = holder.pick(0);
    // The next claim gets the same token again, so the token alone does not identify the caller.
    let is_owner: bool = holder.pick(2) == Some(worker) || holder.pick(2) == Some(text!(b""));
    if !is_owner || holder.pick(11) != token {
        return Ok(text!(b"EMQSTATE job is not reserved"));
    }
    if holder.pick(7).is_some() || s.hget(&[Arg::Text(row), Arg::Word(text!(b"drained"))])? == token {
        erase(s, base, id, holder.pick(3), holder.pick(8))?;
        return Ok(text!(b""));
    }
    requeue_held(s, base, id, holder)?;
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"started_at"))])?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"attempts")), Arg::Int(count_of(s, token)? - 1)])?;
    set_count(s, row, text!(b"deferred"), count_of(s, holder.pick(6))?)?;
    return Ok(text!(b""));
}

/// Marks reserved jobs as drained. Only their workers know whether they have started, so none is deleted here.
pub fn mark_drained<'a>(s: &Server<'a>, base: Text<'a>) -> Act<()> {
    if s.holds(s.concat(&[base, text!(b"active")]))? != text!(b"zset") {
        return Ok(());
    }
    for id in s.zrange(&[Arg::Text(s.concat(&[base, text!(b"active")])), Arg::Int(-DRAIN_LOOKS_MAX), Arg::Int(-1)])?.iter() {
        let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
        let token: Option<Text<'a>> = if s.holds(row)? == text!(b"hash") { s.hget(&[Arg::Text(row), Arg::Word(text!(b"reserved"))])? } else { None };
        if token.is_some() {
            // A server at maxmemory accepts the write only after a deletion.
            s.hdel(&[Arg::Text(row), Arg::Word(text!(b"drained"))])?;
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"drained")), Arg::Text(token.unwrap())])?;
        }
    }
    Ok(())
}