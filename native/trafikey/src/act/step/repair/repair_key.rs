// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Repairs the wake list, round-robin cursor, counters, rate window, settings and orphaned deduplication keys.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::rate_limit::limit::{is_limited};
use crate::act::step::remove::tokens::{bound_tokens};
use crate::act::step::repair::repair_job::{LEFT, MENDED, RIGHT};

/// The maximum wake list length, which other implementations may reach.
pub const WAKE_TOKENS_MAX: i64 = 64;

/// Maximum fields in `workers`: 1000 workers plus the pruning timestamp.
pub const WORKERS_MAX: i64 = 1001;

/// Enforces the size limit and expiry of saved fencing tokens.
pub fn repair_tokens<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    return Ok(if bound_tokens(s, base)? { MENDED } else { RIGHT });
}

/// Clears an oversized registry. Live workers register again at their next heartbeat.
pub fn repair_workers<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    if s.hlen(&[Arg::Text(s.concat(&[base, text!(b"workers")]))])? <= WORKERS_MAX {
        return Ok(RIGHT);
    }
    s.del(&[Arg::Text(s.concat(&[base, text!(b"workers")]))])?;
    return Ok(MENDED);
}

/// Clears an oversized or malformed wake list. The caller then signals any waiting work, even if the list was already
/// empty. `open` means the queue is not paused.
pub fn repair_wake<'a>(s: &Server<'a>, base: Text<'a>, open: bool) -> Act<i64> {
    let wake: Text<'a> = s.concat(&[base, text!(b"wake")]);
    if s.llen(&[Arg::Text(wake)])? == 0 {
        return Ok(if open && s.exists(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Text(s.concat(&[base, text!(b"ring")]))])? > 0 && !(is_limited(s, base)?) { MENDED } else { RIGHT });
    }
    let mut is_wrong: bool = s.llen(&[Arg::Text(wake)])? > WAKE_TOKENS_MAX;
    for token in s.lrange(&[Arg::Text(wake), Arg::Int(0), Arg::Int(WAKE_TOKENS_MAX)])?.iter() {
        if token != text!(b"1") {
            is_wrong = true;
        }
    }
    if !is_wrong {
        return Ok(RIGHT);
    }
    s.del(&[Arg::Text(wake)])?;
    return Ok(MENDED);
}

/// Deletes a deduplication key that has no expiry and points to a missing job.
pub fn repair_dedup<'a>(s: &Server<'a>, base: Text<'a>, dedup: Text<'a>) -> Act<i64> {
    if !s.name(dedup) {
        return Ok(RIGHT);
    }
    let key: Text<'a> = s.concat(&[base, text!(b"de:"), dedup]);
    let holder: Option<Text<'a>> = s.get(&[Arg::Text(key)])?;
    if holder.is_none() || s.pttl(&[Arg::Text(key)])? != -1 {
        return Ok(RIGHT);
    }
    if s.branded(holder.unwrap()) && s.exists(&[Arg::Text(s.concat(&[base, text!(b"job:"), holder.unwrap()]))])? == 1 {
        return Ok(RIGHT);
    }
    s.del(&[Arg::Text(key)])?;
    return Ok(MENDED);
}

/// Whether a field is absent or a non-negative integer.
pub fn is_count<'a>(s: &Server<'a>, text: Option<Text<'a>>) -> bool {
    return text.is_none() || s.int(text.unwrap(), 0, NUMBER_MAX);
}

/// Whether a field is absent or an integer.
pub fn is_signed<'a>(s: &Server<'a>, text: Option<Text<'a>>) -> bool {
    if text.is_none() {
        return true;
    }
    return s.int(if s.char(text.unwrap(), 0) == text!(b"-") { text.unwrap().from(1) } else { text.unwrap() }, 0, NUMBER_MAX);
}

/// Resets a malformed round-robin cursor.
pub fn repair_cursor<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"cursor")])), Arg::Word(text!(b"passed")), Arg::Word(text!(b"credit")), Arg::Word(text!(b"share"))])?;
    if is_count(s, fields.pick(0)) && is_signed(s, fields.pick(1)) && is_count(s, fields.pick(2)) {
        return Ok(RIGHT);
    }
    s.del(&[Arg::Text(s.concat(&[base, text!(b"cursor")]))])?;
    return Ok(MENDED);
}

/// Resets a counter that cannot be incremented.
pub fn repair_counter<'a>(s: &Server<'a>, base: Text<'a>, which: Text<'a>, may_destroy: bool) -> Act<i64> {
    if which != text!(b"completed") && which != text!(b"failed") {
        return Ok(RIGHT);
    }
    let key: Text<'a> = s.concat(&[base, text!(b"metrics:"), which]);
    let count: Option<Text<'a>> = s.hget(&[Arg::Text(key), Arg::Word(text!(b"count"))])?;
    if count.is_none() || s.int(count.unwrap(), 0, NUMBER_MAX) {
        return Ok(RIGHT);
    }
    if !may_destroy {
        return Ok(LEFT);
    }
    s.hdel(&[Arg::Text(key), Arg::Word(text!(b"count"))])?;
    return Ok(MENDED);
}

/// Deletes a rate limit counter that is non-numeric or has no expiry.
pub fn repair_limiter<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    let limiter: Text<'a> = s.concat(&[base, text!(b"limiter")]);
    let count: Option<Text<'a>> = s.get(&[Arg::Text(limiter)])?;
    if count.is_none() || (s.int(count.unwrap(), 0, NUMBER_MAX) && s.pttl(&[Arg::Text(limiter)])? != -1) {
        return Ok(RIGHT);
    }
    s.del(&[Arg::Text(limiter)])?;
    return Ok(MENDED);
}

/// Deletes a malformed queue setting.
pub fn repair_setting<'a>(s: &Server<'a>, base: Text<'a>, field: Text<'a>, may_destroy: bool) -> Act<i64> {
    let is_one: bool = field == text!(b"concurrency") || field == text!(b"max") || field == text!(b"duration") || field == text!(b"burst");
    if !is_one && field != text!(b"keep_n") && field != text!(b"keep_ms") {
        return Ok(RIGHT);
    }
    let text: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(field)])?;
    if text.is_none() || s.int(text.unwrap(), 0, NUMBER_MAX) {
        return Ok(RIGHT);
    }
    if !may_destroy {
        return Ok(LEFT);
    }
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(field)])?;
    return Ok(MENDED);
}

/// Marks a scheduler without a next occurrence for recomputation, or removes one without a record.
pub fn repair_repeat<'a>(s: &Server<'a>, base: Text<'a>, set: Text<'a>, name: Text<'a>) -> Act<i64> {
    if set != text!(b"repeat") && set != text!(b"cron") {
        return Ok(RIGHT);
    }
    let key: Text<'a> = s.concat(&[base, set]);
    let record: Text<'a> = s.concat(&[key, text!(b":"), name]);
    let score: Option<Text<'a>> = s.zscore(&[Arg::Text(key), Arg::Text(name)])?;
    if s.name(name) && s.hexists(&[Arg::Text(record), Arg::Word(text!(b"template"))])? == 1 {
        if score.is_some() && s.int(score.unwrap(), 0, NUMBER_MAX) {
            return Ok(RIGHT);
        }
        s.zadd(&[Arg::Text(key), Arg::Int(0), Arg::Text(name)])?;
        return Ok(MENDED);
    }
    let mut gone: i64 = s.zrem(&[Arg::Text(key), Arg::Text(name)])?;
    if s.name(name) {
        gone += s.del(&[Arg::Text(record)])?;
    }
    return Ok(if gone > 0 { MENDED } else { RIGHT });
}