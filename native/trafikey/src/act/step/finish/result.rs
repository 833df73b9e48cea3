// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Delivers results to waiting callers.
//!
//! A caller stores its deadline in the `wait` field. Finishing that job publishes on `results` and stores the outcome in
//! `job:<id>:result` until the deadline, so it outlives the job hash. Nothing happens unless a result was requested.
//! Publishing precedes the job's writes, so a missing channel permission loses nothing.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};

/// Maximum stored result size. Larger results are recorded only as too large.
pub const RESULT_BYTES_MAX: i64 = 1048576;

/// Returns when a stored outcome expires; 0 if not requested. A positive `resultMs` stores it even without a waiting
/// caller.
pub fn waited_until<'a>(s: &Server<'a>, wait: Option<Text<'a>>, result_ms: i64) -> Act<i64> {
    let now: i64 = s.now();
    let until: i64 = if result_ms > 0 { i64::min(now + result_ms, NUMBER_MAX) } else { 0 };
    if wait.is_none() || !s.int(wait.unwrap(), 0, NUMBER_MAX) {
        return Ok(until);
    }
    let marked: i64 = s.num(wait.unwrap())?;
    return Ok(if marked > now { i64::max(marked, until) } else { until });
}

/// Notifies waiting callers that a job finished.
pub fn notify_waiters<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<()> {
    s.publish(&[Arg::Text(s.concat(&[base, text!(b"results")])), Arg::Text(id)])?;
    Ok(())
}

/// The outcome of a completed job: `c` without a result, `r` and the result, `l` for a result that is too large.
pub fn done_outcome<'a>(s: &Server<'a>, result: Option<Text<'a>>) -> Text<'a> {
    if result.is_none() {
        return text!(b"c");
    }
    return if result.unwrap().len() > RESULT_BYTES_MAX { text!(b"l") } else { s.concat(&[text!(b"r"), result.unwrap()]) };
}

/// Stores a finished job's outcome.
pub fn leave_outcome<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, outcome: Text<'a>, until: i64) -> Act<()> {
    s.set(&[Arg::Text(s.concat(&[base, text!(b"job:"), id, text!(b":result")])), Arg::Text(outcome), Arg::Word(text!(b"PXAT")), Arg::Int(until)])?;
    Ok(())
}