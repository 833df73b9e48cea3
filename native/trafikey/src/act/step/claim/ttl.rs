// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Expires jobs that do not start within their TTL.
//!
//! The deadline is stored in the `expires` field and indexed in `ttl`, so idle queues find it too. The field is
//! authoritative: a stale index entry is dropped when due. The first claim deletes both, so a started job never expires.
//! Queues without TTLs pay one read per call. A parent's TTL runs while it waits for children.
//!
//! An expired job is dead with the error `expired`. Claims do not know the retention policy, so they leave the `ttl`
//! entry for the next sweep to apply it. Parents failed by a child are handled the same way.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX, due_in};
use crate::act::step::bulk::{remove_members};
use crate::act::step::claim::waiting::{stop_waiting};
use crate::act::step::deduplication::dedup::{Names, aliases_of, read_names, release_names};
use crate::act::step::event::event::{emit_job_event, find_audience};
use crate::act::step::finish::counters::{read_tally};
use crate::act::step::finish::result::{notify_waiters, waited_until};
use crate::act::step::finish::retention::{Leavers, Terms, drop_oldest, plain_terms};
use crate::act::step::flow::notify_parents::{Notice, note_end, notify_dead};
use crate::act::step::flow::parent_links::{Notified, start_notified};
use crate::act::step::lane::lane::{read_lanes};
use crate::act::step::remove::tokens::{last_token, remember_tokens};
use crate::act::step::retry::dead_letter::{bury, read_deaths};
use crate::act::step::row::{delete_kept};

/// The error for a job whose TTL expired.
pub const EXPIRED_ERROR: Text<'static> = text!(b"expired");

/// The error for a doomed parent.
pub const CHILD_ERROR: Text<'static> = text!(b"a child job failed");

/// Sets a TTL of `ms` from the job's due time (-1 for now).
pub fn limit_time<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, due: i64, ms: Text<'a>) -> Act<()> {
    let until: i64 = i64::min(i64::max(due, s.now()) + s.num(ms)?, NUMBER_MAX);
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"expires")), Arg::Int(until)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Int(until), Arg::Text(id)])?;
    Ok(())
}

/// Marks a job to fail without running. `CYCLE` leaves that to its caller. Other claims do not read `doomed`, so the job
/// also gets a TTL that has expired.
#[cold]
pub fn doom_job<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, reason: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let state: Option<Text<'a>> = s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"doomed")), Arg::Text(reason)])?;
    if state == Some(text!(b"pending")) || state == Some(text!(b"scheduled")) {
        limit_time(s, base, id, -1, text!(b"0"))?;
    }
    Ok(())
}

/// Removes a job's TTL.
pub fn unlimit_time<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<()> {
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"expires"))])?;
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(id)])?;
    Ok(())
}

/// Shifts the TTL deadline with the due time. A non-numeric value is left unchanged.
#[cold]
pub fn move_time<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, expires: Text<'a>, by_ms: i64) -> Act<()> {
    if !s.int(expires, 0, NUMBER_MAX) {
        return Ok(());
    }
    let until: i64 = i64::max(0, i64::min(s.num(expires)? + by_ms, NUMBER_MAX));
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(id)])?;
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"expires")), Arg::Int(until)])?;
    s.zadd(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Int(until), Arg::Text(id)])?;
    Ok(())
}

/// Whether `expires` has passed.
pub fn is_over<'a>(s: &Server<'a>, expires: Option<Text<'a>>) -> Act<bool> {
    return Ok(expires.is_some() && s.int(expires.unwrap(), 0, NUMBER_MAX) && s.num(expires.unwrap())? <= s.now());
}

/// An expired job and the data needed to fail it.
pub struct Overdue<'a> {
    pub id: Text<'a>,
    /// Its location according to the job hash.
    pub state: Option<Text<'a>>,
    pub group: Option<Text<'a>>,
    pub dedup: Option<Text<'a>>,
    pub names: Option<&'a Names<'a>>,
    /// Its pending parent notification.
    pub notice: Option<&'a Notice<'a>>,
    pub notified: &'a Notified<'a>,
    /// When its stored outcome expires; 0 if not requested.
    pub until: i64,
    pub error: Text<'a>,
    pub here: Here<'a>,
}

/// A `doomed` value with a NUL is the entry of a failed child.
pub fn error_of<'a>(doomed: Option<Text<'a>>) -> Text<'a> {
    if doomed.is_none() {
        return EXPIRED_ERROR;
    }
    return if doomed.unwrap().index_of(text!(b"\x00")) >= 0 { CHILD_ERROR } else { doomed.unwrap() };
}

/// Reads an expired job and notifies waiting callers. `parent` is the sixth field.
pub fn read_overdue<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, fields: List<'a, Option<Text<'a>>>, terms: &'a Terms<'a>, notified: &'a Notified<'a>) -> Act<&'a Overdue<'a>> {
    let names: Option<&'a Names<'a>> = read_names(s, base, id, fields.pick(2), terms.dead_count.get() == 0)?;
    let until: i64 = waited_until(s, fields.pick(3), terms.result_ms.get())?;
    let error: Text<'a> = error_of(s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"doomed"))])?);
    let notice: Option<&'a Notice<'a>> = note_end(s, base, id, fields.pick(5), text!(b"failed"), error, true, Some(notified))?;
    if until > 0 {
        notify_waiters(s, base, id)?;
    }
    if find_audience(s, base)? > 0 {
        if error == EXPIRED_ERROR {
            emit_job_event(s, base, text!(b"expired"), id, fields.pick(2), s.list::<Text<'a>>(&[]))?;
        }
        emit_job_event(s, base, text!(b"dead"), id, fields.pick(2), s.list(&[text!(b"error"), error]))?;
    }
    return Ok(s.make(Overdue { id: id, state: fields.pick(0), group: fields.pick(1), dedup: fields.pick(2), names: names, notice: notice, notified: notified, until: until, error: error, here: Here::new() }));
}

/// Fails an expired job that has left its set, and releases its names.
pub fn end_overdue<'a>(s: &Server<'a>, base: Text<'a>, job: &'a Overdue<'a>, names: Option<&'a Names<'a>>, terms: &'a Terms<'a>) -> Act<()> {
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), job.id])), Arg::Word(text!(b"expires")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"doomed"))])?;
    if job.state == Some(text!(b"awaiting_children")) || job.error == CHILD_ERROR {
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), job.id])), Arg::Word(text!(b"failed_child")), Arg::Word(text!(b""))])?;
    }
    bury(s, base, job.id, job.error, terms, job.until)?;
    notify_dead(s, base, job.notice, job.error)?;
    release_names(s, base, names)?;
    Ok(())
}

/// The jobs with a TTL that a claim encountered.
pub struct Timed<'a> {
    /// Jobs that start before their deadline.
    pub begun: Cell<List<'a, Text<'a>>>,
    pub overdue: Cell<List<'a, &'a Overdue<'a>>>,
    pub here: Here<'a>,
}

/// Returns whether a job's TTL expired, and records it after type-checking the affected keys. With `begins`, an
/// unexpired job is recorded as starting. With `takesDoomed`, a doomed job counts as unexpired.
#[cold]
pub fn note_timed<'a>(s: &Server<'a>, base: Text<'a>, timed: &'a Timed<'a>, id: Text<'a>, begins: bool, takes_doomed: bool) -> Act<bool> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"expires")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"doomed"))])?;
    if fields.pick(4).is_none() {
        return Ok(false);
    }
    if !(is_over(s, Some(fields.pick(4).unwrap()))?) || (takes_doomed && fields.pick(6).is_some()) {
        if !begins {
            return Ok(false);
        }
        if timed.begun.get().len() == 0 {
            timed.begun.set(s.list::<Text<'a>>(&[]));
        }
        timed.begun.get().push(id);
        return Ok(false);
    }
    if timed.overdue.get().len() == 0 {
        read_tally(s, base, text!(b"failed"))?;
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"dead")]))])?;
        timed.overdue.set(s.list::<&'a Overdue<'a>>(&[]));
    }
    let notified: &'a Notified<'a> = if timed.overdue.get().len() > 0 { timed.overdue.get().get(0).notified } else { start_notified(s) };
    timed.overdue.get().push(read_overdue(s, base, id, fields, plain_terms(s), notified)?);
    return Ok(true);
}

/// Applies a claim's TTL changes, after the expired jobs have left their waiting sets.
#[cold]
pub fn end_timed<'a>(s: &Server<'a>, base: Text<'a>, timed: &'a Timed<'a>) -> Act<()> {
    for id in timed.begun.get().iter() {
        s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"expires"))])?;
    }
    remove_members(s, s.concat(&[base, text!(b"ttl")]), timed.begun.get())?;
    let terms: &'a Terms<'a> = plain_terms(s);
    for job in timed.overdue.get().iter() {
        end_overdue(s, base, job, job.names, terms)?;
    }
    Ok(())
}

/// The due `ttl` entries that a sweep found.
pub struct Untimely<'a> {
    /// All due IDs, in order.
    pub ids: List<'a, Text<'a>>,
    pub overdue: List<'a, &'a Overdue<'a>>,
    /// Jobs that a claim expired and that still need retention applied, with their aliases.
    pub ended: List<'a, Text<'a>>,
    pub aliases: List<'a, Text<'a>>,
    /// IDs whose hash has a later deadline, with that deadline.
    pub later: List<'a, Text<'a>>,
    pub untils: List<'a, Text<'a>>,
    /// Dead jobs to evict.
    pub oldest: &'a Leavers<'a>,
    pub here: Here<'a>,
}

/// Finds up to `limit` due entries and notifies callers waiting for the expired jobs.
pub fn find_untimely<'a>(s: &Server<'a>, base: Text<'a>, limit: i64, terms: &'a Terms<'a>) -> Act<&'a Untimely<'a>> {
    let key: Text<'a> = s.concat(&[base, text!(b"ttl")]);
    let none: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let ids: List<'a, Text<'a>> = if limit > 0 { s.zrangebyscore(&[Arg::Text(key), Arg::Word(text!(b"-inf")), Arg::Int(s.now()), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(limit)])? } else { none };
    let overdue: List<'a, &'a Overdue<'a>> = s.list::<&'a Overdue<'a>>(&[]);
    let ended: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let later: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let untils: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let waiting: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let rows: List<'a, List<'a, Option<Text<'a>>>> = s.list::<List<'a, Option<Text<'a>>>>(&[]);
    for id in ids.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"expires")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"last_error")), Arg::Word(text!(b"failed_child"))])?;
        let state: Option<Text<'a>> = fields.pick(0);
        if state == Some(text!(b"pending")) || state == Some(text!(b"scheduled")) || state == Some(text!(b"awaiting_children")) {
            if is_over(s, fields.pick(4))? {
                waiting.push(id);
                rows.push(fields);
                if fields.pick(1).is_some() {
                    read_lanes(s, base, s.list(&[fields.pick(1).unwrap()]), 1)?;
                }
            } else if fields.pick(4).is_some() && s.int(fields.pick(4).unwrap(), 0, NUMBER_MAX) {
                later.push(id);
                untils.push(fields.pick(4).unwrap());
            }
        } else if state == Some(text!(b"dead")) && (fields.pick(6) == Some(EXPIRED_ERROR) || fields.pick(7).is_some()) {
            ended.push(id);
        }
    }
    if waiting.len() + ended.len() == 0 {
        return Ok(s.make(Untimely { ids: ids, overdue: overdue, ended: ended, aliases: s.list::<Text<'a>>(&[]), later: later, untils: untils, oldest: s.make(Leavers { ids: s.list::<Text<'a>>(&[]), aliases: s.list::<Text<'a>>(&[]), here: Here::new() }), here: Here::new() }));
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"pending")]))])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"schedule")]))])?;
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"awaiting")]))])?;
    let notified: &'a Notified<'a> = start_notified(s);
    let oldest: &'a Leavers<'a> = read_deaths(s, base, terms, waiting.len())?;
    let aliases: List<'a, Text<'a>> = if terms.dead_count.get() == 0 { aliases_of(s, base, ended)? } else { s.list::<Text<'a>>(&[]) };
    let stop: i64 = waiting.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            overdue.set(i, read_overdue(s, base, waiting.get(i), rows.get(i), terms, notified)?);
            i += 1;
        }
    }
    return Ok(s.make(Untimely { ids: ids, overdue: overdue, ended: ended, aliases: aliases, later: later, untils: untils, oldest: oldest, here: Here::new() }));
}

/// Applies retention to a job that a claim expired.
pub fn settle_ended<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, terms: &'a Terms<'a>) -> Act<()> {
    if terms.dead_count.get() == 0 {
        let token: i64 = last_token(s, base, s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"attempts"))])?)?;
        s.zrem(&[Arg::Text(s.concat(&[base, text!(b"dead")])), Arg::Text(id)])?;
        delete_kept(s, s.concat(&[base, text!(b"job:"), id]))?;
        remember_tokens(s, base, s.list(&[id]), s.list(&[token]))?;
    } else if terms.dead_ms.get() > 0 && s.zscore(&[Arg::Text(s.concat(&[base, text!(b"dead")])), Arg::Text(id)])?.is_some() {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"expiry")])), Arg::Int(due_in(s, terms.dead_ms.get())), Arg::Text(id)])?;
    }
    Ok(())
}

/// Applies the findings of `findUntimely` and returns the IDs of the newly dead jobs.
pub fn end_untimely<'a>(s: &Server<'a>, base: Text<'a>, found: &'a Untimely<'a>, terms: &'a Terms<'a>) -> Act<List<'a, Text<'a>>> {
    let dead: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    remove_members(s, s.concat(&[base, text!(b"ttl")]), found.ids)?;
    let stop: i64 = found.later.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            s.zadd(&[Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(found.untils.get(i)), Arg::Text(found.later.get(i))])?;
            i += 1;
        }
    }
    for job in found.overdue.iter() {
        if job.state == Some(text!(b"awaiting_children")) {
            s.zrem(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(job.id)])?;
        }
        if job.state == Some(text!(b"scheduled")) || job.state == Some(text!(b"awaiting_children")) {
            s.zrem(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(job.id)])?;
        } else {
            stop_waiting(s, base, job.id, job.group)?;
        }
        // Read again: its predecessor may have finished and passed it a name.
        let names: Option<&'a Names<'a>> = read_names(s, base, job.id, job.dedup, terms.dead_count.get() == 0)?;
        end_overdue(s, base, job, names, terms)?;
        dead.push(job.id);
    }
    for id in found.ended.iter() {
        settle_ended(s, base, id, terms)?;
    }
    if found.aliases.len() > 0 {
        s.del(s.spread(&[], found.aliases))?;
    }
    drop_oldest(s, base, text!(b"dead"), found.oldest)?;
    return Ok(dead);
}