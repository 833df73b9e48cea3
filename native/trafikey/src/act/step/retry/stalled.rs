// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Requeues jobs with expired leases, or fails them after too many stalls.
//!
//! An expired reservation is an interruption, because the job may never have started. A stalled job keeps an empty
//! `owner`, so its worker can still acknowledge it until the next claim. Cancelled jobs are not requeued. All hashes are
//! read first, so `WRONGTYPE` changes nothing.

use crate::runtime::*;
use crate::act::step::bulk::{remove_members};
use crate::act::step::claim::waiting::{place_at_lane_front, place_returned, restore_order};
use crate::act::step::deduplication::dedup::{Names, read_names, release_names};
use crate::act::step::event::event::{emit_job_event, find_audience};
use crate::act::step::finish::result::{notify_waiters, waited_until};
use crate::act::step::finish::retention::{Leavers, Terms, drop_oldest};
use crate::act::step::flow::notify_parents::{Notice, note_end, notify_dead};
use crate::act::step::flow::parent_links::{Notified, start_notified};
use crate::act::step::lane::lane::{is_ordered, read_lanes, release_lane};
use crate::act::step::retry::dead_letter::{bury, read_deaths};
use crate::act::step::retry::history::{record_attempt};
use crate::act::step::row::{count_of};

/// A sweep's results.
pub struct Lapsed<'a> {
    pub recovered: List<'a, Text<'a>>,
    pub dead: List<'a, Text<'a>>,
    /// The number of `active` members whose job is missing or not active.
    pub dropped: Cell<i64>,
    pub here: Here<'a>,
}

/// Fails a job that stalled too often. `until` is when its stored outcome expires.
pub fn kill_lapsed<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, stalled: i64, error: Text<'a>, terms: &'a Terms<'a>, until: i64) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    record_attempt(s, row, s.hget(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?, None)?;
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"owner")), Arg::Word(text!(b"held"))])?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"stalled")), Arg::Int(stalled)])?;
    bury(s, base, id, error, terms, until)?;
    Ok(())
}

/// Whether the expired claim was only reserved.
pub fn is_reserved<'a>(fields: List<'a, Option<Text<'a>>>) -> bool {
    return fields.pick(9).is_some() && fields.pick(9) == fields.pick(10);
}

/// Whether this stall fails the job, because it reached the limit or was cancelled.
pub fn is_doomed<'a>(s: &Server<'a>, fields: List<'a, Option<Text<'a>>>, max_stalled: i64) -> Act<bool> {
    if max_stalled < 0 || fields.pick(0) != Some(text!(b"active")) {
        return Ok(false);
    }
    return Ok((!is_reserved(fields) && count_of(s, fields.pick(3))? + 1 >= max_stalled) || fields.pick(4).is_some());
}

/// Counts the stalls that fail their jobs.
pub fn count_doomed<'a>(s: &Server<'a>, rows: List<'a, List<'a, Option<Text<'a>>>>, max_stalled: i64) -> Act<i64> {
    let mut doomed: i64 = 0;
    for fields in rows.iter() {
        if is_doomed(s, fields, max_stalled)? {
            doomed += 1;
        }
    }
    return Ok(doomed);
}

/// Requeues a stalled job, at the front in an ordered lane.
pub fn recover<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, fields: List<'a, Option<Text<'a>>>, stalled: i64) -> Act<()> {
    let group: Option<Text<'a>> = fields.pick(1);
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let token: Option<Text<'a>> = fields.pick(10);
    if token.is_some() && is_reserved(fields) {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"deferred")), Arg::Int(count_of(s, fields.pick(8))? + 1), Arg::Word(text!(b"owner")), Arg::Word(text!(b"")), Arg::Word(text!(b"reserved")), Arg::Text(s.concat(&[text!(b"-"), token.unwrap()]))])?;
    } else {
        record_attempt(s, row, s.hget(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?, None)?;
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending")), Arg::Word(text!(b"stalled")), Arg::Int(stalled), Arg::Word(text!(b"owner")), Arg::Word(text!(b""))])?;
    }
    if fields.pick(11).is_some() && group.is_some() {
        place_at_lane_front(s, base, id, group.unwrap())?;
    } else {
        place_returned(s, base, id, group, fields.pick(2))?;
    }
    Ok(())
}

/// Reads stalled jobs and type-checks the keys needed to recover them.
pub fn read_lapsed<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>) -> Act<List<'a, List<'a, Option<Text<'a>>>>> {
    let rows: List<'a, List<'a, Option<Text<'a>>>> = s.list::<List<'a, Option<Text<'a>>>>(&[]);
    let groups: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for id in ids.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"stalled")), Arg::Word(text!(b"cancel")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"deferred")), Arg::Word(text!(b"reserved")), Arg::Word(text!(b"attempts"))])?;
        let group: Option<Text<'a>> = fields.pick(1);
        if group.is_some() {
            groups.push(group.unwrap());
        }
        fields.set(11, if is_ordered(s, base, group)? { Some(text!(b"1")) } else { None });
        rows.push(fields);
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"pending")]))])?;
    read_lanes(s, base, groups, 1)?;
    return Ok(rows);
}

/// Reads the names of each failing job; `false` if it is requeued or has none.
pub fn read_names_of_dead<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, rows: List<'a, List<'a, Option<Text<'a>>>>, max_stalled: i64, terms: &'a Terms<'a>) -> Act<List<'a, Option<&'a Names<'a>>>> {
    let names: List<'a, Option<&'a Names<'a>>> = s.list::<Option<&'a Names<'a>>>(&[]);
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let fields: List<'a, Option<Text<'a>>> = rows.get(i);
            let dedup: Option<Text<'a>> = if is_doomed(s, fields, max_stalled)? { fields.pick(5) } else { None };
            names.set(i, read_names(s, base, ids.get(i), dedup, terms.dead_count.get() == 0)?);
            i += 1;
        }
    }
    return Ok(names);
}

/// Returns each outcome's expiry (0 if requeued or not awaited) and notifies waiting callers.
pub fn notify_of_deaths<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, rows: List<'a, List<'a, Option<Text<'a>>>>, max_stalled: i64, terms: &'a Terms<'a>) -> Act<List<'a, i64>> {
    let untils: List<'a, i64> = s.list::<i64>(&[]);
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let fields: List<'a, Option<Text<'a>>> = rows.get(i);
            let until: i64 = if is_doomed(s, fields, max_stalled)? { waited_until(s, fields.pick(6), terms.result_ms.get())? } else { 0 };
            if until > 0 {
                notify_waiters(s, base, ids.get(i))?;
            }
            untils.set(i, until);
            i += 1;
        }
    }
    return Ok(untils);
}

/// The error for a job failed by a stall.
pub fn last_error<'a>(fields: List<'a, Option<Text<'a>>>) -> Text<'a> {
    return if fields.pick(4).is_none() { text!(b"stalled") } else { fields.pick(4).unwrap() };
}

/// Prepares parent notifications for failing jobs; `false` for the others.
pub fn note_deaths<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, rows: List<'a, List<'a, Option<Text<'a>>>>, max_stalled: i64) -> Act<List<'a, Option<&'a Notice<'a>>>> {
    let notices: List<'a, Option<&'a Notice<'a>>> = s.list::<Option<&'a Notice<'a>>>(&[]);
    let notified: &'a Notified<'a> = start_notified(s);
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let fields: List<'a, Option<Text<'a>>> = rows.get(i);
            let parent: Option<Text<'a>> = if is_doomed(s, fields, max_stalled)? { fields.pick(7) } else { None };
            notices.set(i, note_end(s, base, ids.get(i), parent, text!(b"failed"), last_error(fields), true, Some(notified))?);
            i += 1;
        }
    }
    return Ok(notices);
}

/// Emits stall events before the first write. A `maxStalled` of -1 fails no job.
#[cold]
pub fn emit_stalled<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, rows: List<'a, List<'a, Option<Text<'a>>>>, max_stalled: i64) -> Act<()> {
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let fields: List<'a, Option<Text<'a>>> = rows.get(i);
            if fields.pick(0) == Some(text!(b"active")) {
                let stalled: i64 = count_of(s, fields.pick(3))? + (if is_reserved(fields) { 0 } else { 1 });
                emit_job_event(s, base, text!(b"stalled"), ids.get(i), fields.pick(5), s.list(&[text!(b"stalled"), s.text(stalled)]))?;
                if is_doomed(s, fields, max_stalled)? {
                    emit_job_event(s, base, text!(b"dead"), ids.get(i), fields.pick(5), s.list(&[text!(b"error"), last_error(fields)]))?;
                }
            }
            i += 1;
        }
    }
    Ok(())
}

/// Recovers up to `limit` expired leases. A job fails at `maxStalled` stalls, or never for -1. Stale members of `active`
/// are dropped. Waiting callers are notified before the first write.
pub fn take_back<'a>(s: &Server<'a>, active: Text<'a>, base: Text<'a>, max_stalled: i64, limit: i64, terms: &'a Terms<'a>) -> Act<&'a Lapsed<'a>> {
    let lapsed: &'a Lapsed<'a> = s.make(Lapsed { recovered: s.list::<Text<'a>>(&[]), dead: s.list::<Text<'a>>(&[]), dropped: Cell::new(0), here: Here::new() });
    if limit == 0 {
        return Ok(lapsed);
    }
    let ids: List<'a, Text<'a>> = s.zrangebyscore(&[Arg::Text(active), Arg::Word(text!(b"-inf")), Arg::Int(s.now()), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(limit)])?;
    let stop: i64 = ids.len();
    if stop == 0 {
        return Ok(lapsed);
    }
    let rows: List<'a, List<'a, Option<Text<'a>>>> = read_lapsed(s, base, ids)?;
    let names: List<'a, Option<&'a Names<'a>>> = read_names_of_dead(s, base, ids, rows, max_stalled, terms)?;
    let untils: List<'a, i64> = notify_of_deaths(s, base, ids, rows, max_stalled, terms)?;
    let notices: List<'a, Option<&'a Notice<'a>>> = note_deaths(s, base, ids, rows, max_stalled)?;
    let audience: i64 = find_audience(s, base)?;
    let oldest: Option<&'a Leavers<'a>> = if max_stalled >= 0 { Some(read_deaths(s, base, terms, count_doomed(s, rows, max_stalled)?)?) } else { None };
    if audience > 0 {
        emit_stalled(s, base, ids, rows, max_stalled)?;
    }
    remove_members(s, active, ids)?;
    {
        let mut i: i64 = 0;
        while i < stop {
            let id: Text<'a> = ids.get(i);
            let fields: List<'a, Option<Text<'a>>> = rows.get(i);
            if fields.pick(0) == Some(text!(b"active")) {
                let group: Option<Text<'a>> = fields.pick(1);
                let stalled: i64 = count_of(s, fields.pick(3))? + 1;
                if group.is_some() {
                    release_lane(s, base, group.unwrap())?;
                }
                if is_doomed(s, fields, max_stalled)? {
                    kill_lapsed(s, base, id, stalled, last_error(fields), terms, untils.get(i))?;
                    notify_dead(s, base, notices.pick(i), last_error(fields))?;
                    release_names(s, base, names.pick(i))?;
                    lapsed.dead.push(id);
                } else {
                    recover(s, base, id, fields, stalled)?;
                    lapsed.recovered.push(id);
                }
            } else {
                lapsed.dropped.set(lapsed.dropped.get() + 1);
            }
            i += 1;
        }
    }
    restore_order(s, base, lapsed.recovered)?;
    if oldest.is_some() {
        drop_oldest(s, base, text!(b"dead"), oldest.unwrap())?;
    }
    return Ok(lapsed);
}

/// Maximum expired leases examined when recovering one lane.
pub const LANE_LOOKS_MAX: i64 = 1000;

/// Recovers up to `limit` of a lane's leases among the oldest expired ones. Returns the count.
pub fn take_back_lane<'a>(s: &Server<'a>, active: Text<'a>, base: Text<'a>, lane: Text<'a>, limit: i64) -> Act<i64> {
    if limit == 0 {
        return Ok(0);
    }
    let lapsed: List<'a, Text<'a>> = s.zrangebyscore(&[Arg::Text(active), Arg::Word(text!(b"-inf")), Arg::Int(s.now()), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(LANE_LOOKS_MAX)])?;
    let ids: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for id in lapsed.iter() {
        if ids.len() < limit && s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"group"))])? == Some(lane) {
            ids.push(id);
        }
    }
    if ids.len() == 0 {
        return Ok(0);
    }
    let rows: List<'a, List<'a, Option<Text<'a>>>> = read_lapsed(s, base, ids)?;
    if find_audience(s, base)? > 0 {
        emit_stalled(s, base, ids, rows, -1)?;
    }
    remove_members(s, active, ids)?;
    let stop: i64 = ids.len();
    let taken: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    {
        let mut i: i64 = 0;
        while i < stop {
            if rows.get(i).pick(0) == Some(text!(b"active")) {
                release_lane(s, base, lane)?;
                recover(s, base, ids.get(i), rows.get(i), count_of(s, rows.get(i).pick(3))? + 1)?;
                taken.push(ids.get(i));
            }
            i += 1;
        }
    }
    restore_order(s, base, taken)?;
    return Ok(taken.len());
}