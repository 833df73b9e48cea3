// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Delays, requeues, retries or fails an active job.
//!
//! Each step reads its destination, then releases the lease. That write is allowed at `maxmemory`, and deletes `owner`
//! so that a token cannot be used twice.

use crate::runtime::*;
use crate::act::step::bound::{due_in};
use crate::act::step::claim::waiting::{place_at_lane_front, place_returned, read_place};
use crate::act::step::deduplication::dedup::{Names, read_names, release_names};
use crate::act::step::event::event::{emit_job_event};
use crate::act::step::finish::result::{notify_waiters, waited_until};
use crate::act::step::finish::retention::{Leavers, Terms, drop_oldest};
use crate::act::step::finish::settle::{end_lease, keep_lane};
use crate::act::step::flow::notify_parents::{Notice, note_end, notify_dead};
use crate::act::step::lane::lane::{is_ordered, read_lanes};
use crate::act::step::retry::dead_letter::{bury, read_deaths};
use crate::act::step::retry::history::{record_attempt};
use crate::act::step::row::{count_of};

/// Releases the lease of a job about to be scheduled, which keeps blocking an ordered lane. Type-checks all keys that
/// scheduling uses before the first write.
pub fn leave_for_schedule<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>) -> Act<()> {
    let group: Option<Text<'a>> = holder.pick(3);
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"schedule")]))])?;
    if group.is_some() {
        read_lanes(s, base, s.list(&[group.unwrap()]), 1)?;
    }
    if group.is_some() && is_ordered(s, base, Some(group.unwrap()))? {
        keep_lane(s, base, id, holder, group.unwrap())?;
    } else {
        end_lease(s, base, id, holder)?;
    }
    Ok(())
}

/// Returns a field's value, or an empty string.
pub fn text_or_empty<'a>(field: Option<Text<'a>>) -> Text<'a> {
    return if field.is_none() { text!(b"") } else { field.unwrap() };
}

/// Emits the event for a job scheduled until `due`.
pub fn emit_scheduled<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, due: i64) -> Act<()> {
    emit_job_event(s, base, text!(b"scheduled"), id, holder.pick(8), s.list(&[text!(b"dueAt"), s.text(due)]))?;
    Ok(())
}

/// Reports that an attempt failed.
pub fn emit_failed<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, error: Text<'a>) -> Act<()> {
    emit_job_event(s, base, text!(b"failed"), id, holder.pick(8), s.list(&[text!(b"attempts"), text_or_empty(holder.pick(0)), text!(b"error"), error]))?;
    Ok(())
}

/// Schedules an acknowledged job and counts the interruption. `audience` comes from `findAudience`.
pub fn defer<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, due: i64, audience: i64) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    if audience > 0 {
        emit_scheduled(s, base, id, holder, due)?;
    }
    leave_for_schedule(s, base, id, holder)?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled")), Arg::Word(text!(b"deferred")), Arg::Int(count_of(s, holder.pick(6))? + 1)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(due), Arg::Text(id)])?;
    Ok(())
}

/// Requeues an acknowledged job at its position and counts the interruption.
pub fn requeue_held<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let group: Option<Text<'a>> = holder.pick(3);
    read_place(s, base, group)?;
    let ordered: bool = is_ordered(s, base, group)?;
    end_lease(s, base, id, holder)?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"deferred")), Arg::Int(count_of(s, holder.pick(6))? + 1)])?;
    if ordered && group.is_some() {
        place_at_lane_front(s, base, id, group.unwrap())?;
    } else {
        place_returned(s, base, id, group, holder.pick(4))?;
    }
    Ok(())
}

/// Marks an acknowledged job dead.
pub fn kill<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, error: Text<'a>, terms: &'a Terms<'a>) -> Act<()> {
    let oldest: &'a Leavers<'a> = read_deaths(s, base, terms, 1)?;
    if holder.pick(3).is_some() {
        read_lanes(s, base, s.list(&[holder.pick(3).unwrap()]), 1)?;
    }
    let names: Option<&'a Names<'a>> = read_names(s, base, id, holder.pick(8), terms.dead_count.get() == 0)?;
    let until: i64 = waited_until(s, holder.pick(9), terms.result_ms.get())?;
    let notice: Option<&'a Notice<'a>> = note_end(s, base, id, holder.pick(10), text!(b"failed"), error, terms.wakes.get(), None)?;
    if until > 0 {
        notify_waiters(s, base, id)?;
    }
    if terms.audience.get() > 0 {
        emit_failed(s, base, id, holder, error)?;
        emit_job_event(s, base, text!(b"dead"), id, holder.pick(8), s.list(&[text!(b"error"), error]))?;
    }
    end_lease(s, base, id, holder)?;
    if terms.dead_count.get() != 0 {
        record_attempt(s, s.concat(&[base, text!(b"job:"), id]), holder.pick(2), Some(error))?;
    }
    bury(s, base, id, error, terms, until)?;
    notify_dead(s, base, notice, error)?;
    drop_oldest(s, base, text!(b"dead"), oldest)?;
    release_names(s, base, names)?;
    Ok(())
}

/// Which failure the current attempt would be, counted from 1.
pub fn failure_number<'a>(s: &Server<'a>, holder: List<'a, Option<Text<'a>>>) -> Act<i64> {
    let lapsed: i64 = if holder.pick(1) == Some(text!(b"active")) { 0 } else { 1 };
    let crashes: i64 = i64::max(0, count_of(s, holder.pick(5))? - lapsed);
    return Ok(count_of(s, holder.pick(0))? - crashes - count_of(s, holder.pick(6))?);
}

/// Fails an acknowledged attempt. The job is dead if it was cancelled or its failures (attempts minus crashes and
/// interruptions) reach `max`. Otherwise it is retried after `delay`. Returns `dead` or `scheduled`.
pub fn fail<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>, delay: i64, max: i64, error: Text<'a>, terms: &'a Terms<'a>) -> Act<Text<'a>> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    if failure_number(s, holder)? >= max || holder.pick(7).is_some() {
        kill(s, base, id, holder, error, terms)?;
        return Ok(text!(b"dead"));
    }
    let due: i64 = due_in(s, delay);
    if terms.audience.get() > 0 {
        emit_failed(s, base, id, holder, error)?;
        emit_scheduled(s, base, id, holder, due)?;
    }
    leave_for_schedule(s, base, id, holder)?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled")), Arg::Word(text!(b"last_error")), Arg::Text(error)])?;
    record_attempt(s, row, holder.pick(2), Some(error))?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(due), Arg::Text(id)])?;
    return Ok(text!(b"scheduled"));
}