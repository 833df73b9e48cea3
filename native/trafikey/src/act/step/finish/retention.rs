// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Retention of completed and dead jobs.
//!
//! The worker passes the policy ("terms") with each call, so that the hot path parses no JSON options. Without one,
//! `meta` applies to completed jobs. By default, completed jobs are deleted and dead jobs kept.
//!
//! Count limits are enforced when a job finishes, and age limits through the `expiry` set. Invariant: `expiry` holds
//! only completed or dead jobs, so a job that leaves those states must leave `expiry` too.

use crate::runtime::*;
use crate::act::step::bulk::{delete_keys, remove_members};
use crate::act::step::deduplication::dedup::{aliases_of};
use crate::act::step::remove::tokens::{last_token, remember_tokens};
use crate::act::step::row::{delete_kept};

/// An unlimited count or time.
pub const ALL: i64 = 9007199254740991;

/// Maximum jobs that one acknowledgement evicts beyond those it adds.
pub const TRIM_MAX: i64 = 10;

/// Retention and notification settings for finishing jobs.
pub struct Terms<'a> {
    /// How many completed jobs to keep; 0 for none, -1 if unspecified.
    pub done_count: Cell<i64>,
    /// How long to keep a completed job, in ms; 0 for no limit.
    pub done_ms: Cell<i64>,
    /// How many dead jobs to keep; 0 for none.
    pub dead_count: Cell<i64>,
    /// How long to keep a dead job, in ms; 0 for no limit.
    pub dead_ms: Cell<i64>,
    /// How long to store outcomes, in ms; 0 stores them only for waiting callers.
    pub result_ms: Cell<i64>,
    /// The subscription level from `findAudience`; 0 until the caller sets it.
    pub audience: Cell<i64>,
    /// Whether releasing a parent wakes a worker. False in `TURN`, which sends its own signal.
    pub wakes: Cell<bool>,
    pub here: Here<'a>,
}

/// The default policy.
pub fn plain_terms<'a>(s: &Server<'a>) -> &'a Terms<'a> {
    return s.make(Terms { done_count: Cell::new(-1), done_ms: Cell::new(0), dead_count: Cell::new(ALL), dead_ms: Cell::new(0), result_ms: Cell::new(0), audience: Cell::new(0), wakes: Cell::new(true), here: Here::new() });
}

/// Parses a numeric argument. Returns `absent` if it is missing or empty.
pub fn given<'a>(s: &Server<'a>, args: List<'a, Text<'a>>, at: i64, absent: i64) -> Act<i64> {
    return Ok(if at < args.len() && args.get(at) != text!(b"") { s.num(args.get(at))? } else { absent });
}

/// Parses keep_n, keep_ms and result_ms for a completed job, starting at `at`.
pub fn done_terms<'a>(s: &Server<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<&'a Terms<'a>> {
    let terms: &'a Terms<'a> = plain_terms(s);
    terms.done_count.set(given(s, args, at, -1)?);
    terms.done_ms.set(given(s, args, at + 1, 0)?);
    terms.result_ms.set(given(s, args, at + 2, 0)?);
    return Ok(terms);
}

/// Parses keep_n, keep_ms and result_ms for dead jobs, starting at `at`.
pub fn dead_terms<'a>(s: &Server<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<&'a Terms<'a>> {
    let terms: &'a Terms<'a> = plain_terms(s);
    terms.dead_count.set(given(s, args, at, ALL)?);
    terms.dead_ms.set(given(s, args, at + 1, 0)?);
    terms.result_ms.set(given(s, args, at + 2, 0)?);
    return Ok(terms);
}

/// Fills unspecified retention of completed jobs from the queue's settings.
pub fn ask_queue<'a>(s: &Server<'a>, base: Text<'a>, terms: &'a Terms<'a>) -> Act<()> {
    if terms.done_count.get() >= 0 {
        return Ok(());
    }
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"keep_n")), Arg::Word(text!(b"keep_ms"))])?;
    let count: Option<Text<'a>> = settings.pick(0);
    let ms: Option<Text<'a>> = settings.pick(1);
    if ms.is_some() && s.int(ms.unwrap(), 0, ALL) {
        terms.done_ms.set(s.num(ms.unwrap())?);
        if terms.done_ms.get() > 0 {
            terms.done_count.set(ALL);
        }
    }
    if count.is_some() && s.int(count.unwrap(), 0, ALL) {
        terms.done_count.set(s.num(count.unwrap())?);
    }
    Ok(())
}

/// Adds a finished job to its set by finish time, and to `expiry` if it has an age limit.
pub fn keep<'a>(s: &Server<'a>, base: Text<'a>, set: Text<'a>, id: Text<'a>, ms: i64) -> Act<()> {
    let now: i64 = s.now();
    s.zadd(&[Arg::Text(s.concat(&[base, set])), Arg::Int(now), Arg::Text(id)])?;
    if ms > 0 {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"expiry")])), Arg::Int(i64::min(now + ms, ALL)), Arg::Text(id)])?;
    }
    Ok(())
}

/// Retained jobs to evict, with their aliases.
pub struct Leavers<'a> {
    pub ids: List<'a, Text<'a>>,
    pub aliases: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

/// Finds the oldest members that exceed `count` after `adding` more are added. Returns only existing members, at most
/// nine more than `added`. It reads their hashes, so call it before the first write.
pub fn find_oldest<'a>(s: &Server<'a>, base: Text<'a>, set: Text<'a>, count: i64, adding: i64, added: i64) -> Act<&'a Leavers<'a>> {
    let key: Text<'a> = s.concat(&[base, set]);
    let size: i64 = s.zcard(&[Arg::Text(key)])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"expiry")]))])?;
    let excess: i64 = if count >= ALL { 0 } else { i64::min(i64::min(size + adding - count, adding + added + TRIM_MAX - 1), size) };
    if excess <= 0 {
        return Ok(s.make(Leavers { ids: s.list::<Text<'a>>(&[]), aliases: s.list::<Text<'a>>(&[]), here: Here::new() }));
    }
    let ids: List<'a, Text<'a>> = s.zrange(&[Arg::Text(key), Arg::Int(0), Arg::Int(excess - 1)])?;
    return Ok(s.make(Leavers { ids: ids, aliases: aliases_of(s, base, ids)?, here: Here::new() }));
}

/// Evicts the jobs that `findOldest` returned.
pub fn drop_oldest<'a>(s: &Server<'a>, base: Text<'a>, set: Text<'a>, leavers: &'a Leavers<'a>) -> Act<()> {
    if leavers.ids.len() == 0 {
        return Ok(());
    }
    remove_members(s, s.concat(&[base, set]), leavers.ids)?;
    remove_members(s, s.concat(&[base, text!(b"expiry")]), leavers.ids)?;
    let tokens: List<'a, i64> = s.list::<i64>(&[]);
    for id in leavers.ids.iter() {
        let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
        tokens.push(if set == text!(b"dead") { last_token(s, base, s.hget(&[Arg::Text(row), Arg::Word(text!(b"attempts"))])?)? } else { 0 });
        delete_kept(s, row)?;
    }
    remember_tokens(s, base, leavers.ids, tokens)?;
    delete_keys(s, text!(b"DEL"), leavers.aliases)?;
    Ok(())
}

/// Due `expiry` entries in order, and which belong to finished jobs.
pub struct Expired<'a> {
    pub ids: List<'a, Text<'a>>,
    /// By `over:<id>`: whether the job has finished.
    pub over: Dict<'a, bool>,
    /// By `over:<id>`: the last token to save; 0 for none.
    pub tokens: Dict<'a, i64>,
    /// By `over:<id>`: the alias to delete, if any.
    pub aliases: Dict<'a, List<'a, Text<'a>>>,
    pub here: Here<'a>,
}

/// Finds at most `limit` entries that are due, before the first write.
pub fn find_expired<'a>(s: &Server<'a>, base: Text<'a>, limit: i64) -> Act<&'a Expired<'a>> {
    let over: Dict<'a, bool> = s.dict();
    let tokens: Dict<'a, i64> = s.dict();
    let aliases: Dict<'a, List<'a, Text<'a>>> = s.dict();
    if limit <= 0 {
        return Ok(s.make(Expired { ids: s.list::<Text<'a>>(&[]), over: over, tokens: tokens, aliases: aliases, here: Here::new() }));
    }
    let ids: List<'a, Text<'a>> = s.zrangebyscore(&[Arg::Text(s.concat(&[base, text!(b"expiry")])), Arg::Word(text!(b"-inf")), Arg::Int(s.now()), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(limit)])?;
    if ids.len() > 0 {
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"completed")]))])?;
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"dead")]))])?;
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"tokens")]))])?;
    }
    for id in ids.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"attempts"))])?;
        over.set(s.concat(&[text!(b"over:"), id]), fields.pick(0) == Some(text!(b"completed")) || fields.pick(0) == Some(text!(b"dead")));
        tokens.set(s.concat(&[text!(b"over:"), id]), if fields.pick(0) == Some(text!(b"dead")) { last_token(s, base, fields.pick(1))? } else { 0 });
        aliases.set(s.concat(&[text!(b"over:"), id]), aliases_of(s, base, s.list(&[id]))?);
    }
    return Ok(s.make(Expired { ids: ids, over: over, tokens: tokens, aliases: aliases, here: Here::new() }));
}

/// Deletes up to `limit` findings of `findExpired` and returns the count. For an unfinished or missing job, only
/// the entry is dropped.
pub fn drop_expired<'a>(s: &Server<'a>, base: Text<'a>, expired: &'a Expired<'a>, limit: i64) -> Act<i64> {
    let ids: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let over: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let tokens: List<'a, i64> = s.list::<i64>(&[]);
    let aliases: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for id in expired.ids.iter() {
        if ids.len() < limit {
            ids.push(id);
            if expired.over.get(s.concat(&[text!(b"over:"), id])) == Some(true) {
                over.push(id);
                tokens.push(expired.tokens.get(s.concat(&[text!(b"over:"), id])).unwrap());
                for alias in expired.aliases.get(s.concat(&[text!(b"over:"), id])).unwrap().iter() {
                    aliases.push(alias);
                }
            }
        }
    }
    remove_members(s, s.concat(&[base, text!(b"expiry")]), ids)?;
    remove_members(s, s.concat(&[base, text!(b"completed")]), over)?;
    remove_members(s, s.concat(&[base, text!(b"dead")]), over)?;
    for id in over.iter() {
        delete_kept(s, s.concat(&[base, text!(b"job:"), id]))?;
    }
    remember_tokens(s, base, over, tokens)?;
    delete_keys(s, text!(b"DEL"), aliases)?;
    return Ok(ids.len());
}