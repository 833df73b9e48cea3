// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Claims jobs beyond a worker's free slots, but only where an early claim changes nothing except speed.
//!
//! Limits, lanes, expiry, events and arrival order all act at claim time, so a queue that uses one is never prefetched.
//! The server decides this inside the claim, because a client's view of the queue's settings is always out of date.

use crate::runtime::*;
use crate::act::step::claim::claim::{Claim, claim_from};

/// The queue must not be prefetched, and the worker requeues what it has prefetched.
pub const PREFETCH_DENIED: i64 = 0;

/// The worker got what it asked for, or all there is.
pub const PREFETCH_GRANTED: i64 = 1;

/// The next job can only be claimed for a free slot.
pub const PREFETCH_BLOCKED: i64 = 2;

/// Whether the queue uses no feature that takes effect at claim time.
pub fn is_plain_queue<'a>(s: &Server<'a>, base: Text<'a>) -> Act<bool> {
    if s.exists(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(s.concat(&[base, text!(b"rate")]))])? > 0 {
        return Ok(false);
    }
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"paused")), Arg::Word(text!(b"concurrency")), Arg::Word(text!(b"max")), Arg::Word(text!(b"order"))])?;
    return Ok(settings.pick(0).is_none() && settings.pick(1).is_none() && settings.pick(2).is_none() && settings.pick(3).is_none());
}

/// Prefetches up to `ahead` jobs (-1 if the caller did not ask) after `want` jobs were claimed for free slots. Returns
/// one of the states above.
pub fn prefetch<'a>(s: &Server<'a>, claim: &'a Claim<'a>, want: i64, ahead: i64) -> Act<i64> {
    if ahead < 0 || claim.audience.get() > 0 {
        return Ok(PREFETCH_DENIED);
    }
    // A lane job that was just claimed is counted in `gactive`, which rules out prefetch without a read.
    if claim.taken.get() > 0 && claim.jobs.get(5) != Value::from(text!(b"")) {
        return Ok(PREFETCH_DENIED);
    }
    // The claim may just have removed the last entry of `ttl`.
    if claim.timed.get() > 0 || !(is_plain_queue(s, claim.base)?) {
        return Ok(PREFETCH_DENIED);
    }
    if ahead == 0 || claim.taken.get() < want {
        return Ok(PREFETCH_GRANTED);
    }
    claim.prefetches.set(true);
    claim_from(s, claim, s.concat(&[claim.base, text!(b"pending")]), text!(b""), ahead)?;
    return Ok(if claim.short.get() { PREFETCH_BLOCKED } else { PREFETCH_GRANTED });
}