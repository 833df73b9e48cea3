// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Moves a job from any state to any state but `active`.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, log_change, or_empty, publish_change, read_state, ref_of, whole_or};
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::claim::promote_due::{promote_job};
use crate::act::step::claim::waiting::{place_one, read_place, side_of, stop_waiting};
use crate::act::step::claim::wake::{push_if_head};
use crate::act::step::finish::settle::{end_lease, read_holder};
use crate::act::step::lane::lane::{release_lane};
use crate::act::step::row::{score_of};

pub const DUE_MAX: i64 = 1000;

pub fn leave_state<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let state: Option<Text<'a>> = holder.pick(1);
    let group: Option<Text<'a>> = holder.pick(3);
    if state == Some(text!(b"active")) {
        end_lease(s, base, id, holder)?;
    } else if state == Some(text!(b"pending")) {
        stop_waiting(s, base, id, group)?;
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"owner")), Arg::Word(text!(b"held"))])?;
    } else if state == Some(text!(b"completed")) || state == Some(text!(b"dead")) {
        s.zrem(&[Arg::Text(s.concat(&[base, text!(b"expiry")])), Arg::Text(id)])?;
        s.zrem(&[Arg::Text(s.concat(&[base, or_empty(Some(state.unwrap()))])), Arg::Text(id)])?;
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"finished_at")), Arg::Word(text!(b"cancel")), Arg::Word(text!(b"failed_child"))])?;
        s.del(&[Arg::Text(s.concat(&[row, text!(b":result")]))])?;
    } else {
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"awaiting")]))])?;
        s.zrem(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(id)])?;
        s.zrem(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(id)])?;
        if group.is_some() && s.hdel(&[Arg::Text(row), Arg::Word(text!(b"held"))])? == 1 {
            release_lane(s, base, group.unwrap())?;
        }
    }
    Ok(())
}

/// Stores a finished job with the finish time `at`.
pub fn file_finished<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, state: Text<'a>, at: i64) -> Act<()> {
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Text(state), Arg::Word(text!(b"finished_at")), Arg::Int(at)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, state])), Arg::Int(at), Arg::Text(id)])?;
    Ok(())
}

/// `target` is `back`, `front` or a state. `at` is the due time, or the time at which the job entered the state.
pub fn move_job<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, target: Text<'a>, at: i64) -> Act<()> {
    let base: Text<'a> = batch.base;
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, row)?;
    let state: Text<'a> = if target == text!(b"back") || target == text!(b"front") { text!(b"pending") } else { target };
    read_state(s, base, state)?;
    read_place(s, base, holder.pick(3))?;
    leave_state(s, base, id, holder)?;
    if state == text!(b"completed") || state == text!(b"dead") {
        file_finished(s, base, id, state, at)?;
        return Ok(());
    }
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Text(state)])?;
    log_change(s, batch, state, ref_of(s, base, id)?, or_empty(holder.pick(1)), s.text(at));
    if state == text!(b"pending") {
        place_one(s, base, id, holder.pick(3), score_of(s, holder.pick(4))?, side_of(text!(b"fifo"), true, target == text!(b"front")))?;
    } else if state == text!(b"scheduled") {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(at), Arg::Text(id)])?;
        publish_change(s, batch, text!(b"scheduled"), id, s.list(&[text!(b"dueAt"), s.text(at)]))?;
        push_if_head(s, base, id)?;
    } else {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Int(at), Arg::Text(id)])?;
    }
    Ok(())
}

/// Makes a job ready, or schedules it if it has a `delay`.
pub fn start_or_delay<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, side: Text<'a>) -> Act<()> {
    let delay: i64 = whole_or(s, s.hget(&[Arg::Text(s.concat(&[batch.base, text!(b"job:"), id])), Arg::Word(text!(b"delay"))])?, 0)?;
    move_job(s, batch, id, if delay > 0 { text!(b"scheduled") } else { side }, i64::min(batch.now + delay, NUMBER_MAX))?;
    Ok(())
}

/// Promotes jobs that are due on the caller's clock.
#[cold]
pub fn promote_by_caller<'a>(s: &Server<'a>, batch: &'a Batch<'a>) -> Act<()> {
    let base: Text<'a> = batch.base;
    let due: List<'a, Text<'a>> = s.zrangebyscore(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Word(text!(b"-inf")), Arg::Int(batch.now), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(DUE_MAX)])?;
    for id in due.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"owner"))])?;
        read_place(s, base, fields.pick(1))?;
        if fields.pick(0) == Some(text!(b"awaiting_children")) {
            s.zrem(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(id)])?;
        }
        s.zrem(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(id)])?;
        if fields.pick(0) == Some(text!(b"scheduled")) || fields.pick(0) == Some(text!(b"awaiting_children")) {
            promote_job(s, base, id, fields)?;
            s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"delay"))])?;
            log_change(s, batch, text!(b"pending"), ref_of(s, base, id)?, text!(b"scheduled"), text!(b""));
        }
    }
    Ok(())
}