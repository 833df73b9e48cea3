// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The `done`, `fail` and `keep` steps of `CYCLE`.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, allow_writes, log_change, or_empty, owner_fault, publish_by_ref, publish_change, ref_of, resolve_ref, whole_or};
use crate::act::step::batch::dependencies::{report_and_resume};
use crate::act::step::batch::move_job::{file_finished, start_or_delay};
use crate::act::step::batch::step_syntax::{cycle_width};
use crate::act::step::bulk::{add_at_score, remove_members};
use crate::act::step::deduplication::dedup::{aliases_of};
use crate::act::step::event::event::{EVENT_RESULT_BYTES_MAX};
use crate::act::step::finish::complete_run::{complete_one};
use crate::act::step::finish::counters::{tally};
use crate::act::step::finish::retention::{ALL, Leavers, Terms, drop_oldest, plain_terms};
use crate::act::step::finish::settle::{read_holder};
use crate::act::step::retry::requeue::{kill};
use crate::act::step::row::{count_of, is_job_id};

pub const EVICT_MAX: i64 = 1000;

/// Consecutive jobs that end under one `keep` step. Their set updates and counters are written together.
pub struct Finishing<'a> {
    /// The retention count, the finish time cutoff for deletion, and the maximum number of deletions.
    pub count: i64,
    pub cutoff: i64,
    pub limit: i64,
    pub time: Text<'a>,
    pub plain: Cell<List<'a, Text<'a>>>,
    pub completed: Cell<i64>,
    pub failed: Cell<i64>,
    pub here: Here<'a>,
}

pub fn start_finishing<'a>(s: &Server<'a>, time: Text<'a>, count: i64, cutoff: i64, limit: i64) -> &'a Finishing<'a> {
    return s.make(Finishing { count: count, cutoff: cutoff, limit: limit, time: time, plain: Cell::new(s.list::<Text<'a>>(&[])), completed: Cell::new(0), failed: Cell::new(0), here: Here::new() });
}

pub fn file_plain<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>) -> Act<()> {
    if run.plain.get().len() == 0 {
        return Ok(());
    }
    if run.count > 0 {
        add_at_score(s, s.concat(&[batch.base, text!(b"completed")]), batch.now, run.plain.get())?;
    }
    remove_members(s, s.concat(&[batch.base, text!(b"active")]), run.plain.get())?;
    tally(s, batch.base, text!(b"completed"), run.plain.get().len())?;
    run.plain.set(s.list::<Text<'a>>(&[]));
    Ok(())
}

/// Finishes a job that failed, or has a lane, a deduplication ID, relatives or a waiting caller.
pub fn finish_linked<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, id: Text<'a>, is_done: bool, value: Text<'a>) -> Act<()> {
    let base: Text<'a> = batch.base;
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, row)?;
    let next: Option<Text<'a>> = s.hget(&[Arg::Text(row), Arg::Word(text!(b"next"))])?;
    let terms: &'a Terms<'a> = plain_terms(s);
    terms.done_count.set(if run.count == 0 { 0 } else { ALL });
    terms.dead_count.set(terms.done_count.get());
    report_and_resume(s, batch, id, if is_done { text!(b"done") } else { text!(b"failed") }, value)?;
    if !is_done && run.count == 0 {
        report_and_resume(s, batch, id, text!(b"removed"), text!(b""))?;
    }
    // History records the worker instead of the token. The parents were already notified.
    holder.set(2, Some(or_empty(s.hget(&[Arg::Text(row), Arg::Word(text!(b"worker"))])?)));
    holder.set(10, None);
    if is_done {
        complete_one(s, base, id, or_empty(holder.pick(0)), holder, Some(value), terms)?;
    } else {
        kill(s, base, id, holder, value, terms)?;
    }
    if run.count > 0 {
        file_finished(s, base, id, if is_done { text!(b"completed") } else { text!(b"dead") }, batch.now)?;
    }
    if next.is_some() && s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), next.unwrap()])), Arg::Word(text!(b"state"))])? == Some(text!(b"scheduled")) {
        log_change(s, batch, text!(b"added"), ref_of(s, base, next.unwrap())?, text!(b""), or_empty(s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), next.unwrap()])), Arg::Word(text!(b"name"))])?));
        // The successor counts as added now: it uses up a number and has no previous state.
        s.hincrby(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"serial")), Arg::Int(1)])?;
        s.hdel(&[Arg::Text(s.concat(&[base, text!(b"job:"), next.unwrap()])), Arg::Word(text!(b"state"))])?;
        start_or_delay(s, batch, next.unwrap(), text!(b"back"))?;
    }
    Ok(())
}

#[cold]
pub fn publish_completed<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, ref_: Text<'a>, result: Text<'a>) -> Act<()> {
    let attempts: Text<'a> = or_empty(s.hget(&[Arg::Text(s.concat(&[batch.base, text!(b"job:"), id])), Arg::Word(text!(b"attempts"))])?);
    let is_large: bool = result.len() > EVENT_RESULT_BYTES_MAX;
    let shown: Text<'a> = if is_large { s.text(result.len()) } else { result };
    publish_by_ref(s, batch, text!(b"completed"), id, ref_, s.list(&[text!(b"attempts"), attempts, if is_large { text!(b"resultBytes") } else { text!(b"result") }, if batch.audience > 1 { shown } else { text!(b"") }]))?;
    Ok(())
}

/// Whether every `done` step names its job by ID and none has children. That saves two reads per job.
pub fn are_childless<'a>(s: &Server<'a>, base: Text<'a>, args: List<'a, Text<'a>>, from: i64) -> Act<bool> {
    let keys: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut at: i64 = from;
    while at < args.len() {
        if args.get(at) == text!(b"done") {
            if args.get(at + 1).len() != 14 || !(is_job_id(args.get(at + 1))) {
                return Ok(false);
            }
            keys.push(s.concat(&[base, text!(b"job:"), args.get(at + 1), text!(b":dependencies")]));
        }
        at += cycle_width(args.get(at));
    }
    return Ok(keys.len() > 0 && s.exists(s.spread(&[], keys))? == 0);
}

/// Completes a job that `finishDone` cannot.
#[cold]
pub fn finish_any_done<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    file_plain(s, batch, run)?;
    let id: Text<'a> = resolve_ref(s, batch.base, args.get(at + 1))?;
    if id == text!(b"") {
        return Ok(text!(b"gone"));
    }
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), id]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"alias"))])?;
    if fields.pick(0).is_none() {
        return Ok(text!(b"gone"));
    }
    let open: Option<Text<'a>> = s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?;
    if open.is_some() && open != Some(text!(b"0")) {
        return Ok(if whole_or(s, Some(open.unwrap()), 0)? > s.hlen(&[Arg::Text(s.concat(&[row, text!(b":failed")]))])? { text!(b"children") } else { text!(b"failed_child") });
    }
    let fault: Text<'a> = owner_fault(Some(fields.pick(0).unwrap()), fields.pick(1), args.get(at + 2));
    if fault != text!(b"") {
        return Ok(fault);
    }
    let ref_: Text<'a> = if fields.pick(2).is_none() { id } else { fields.pick(2).unwrap() };
    allow_writes(s, batch.base)?;
    log_change(s, batch, text!(b"completed"), ref_, text!(b"active"), args.get(at + 3));
    if batch.audience > 0 {
        publish_completed(s, batch, id, ref_, args.get(at + 3))?;
    }
    run.completed.set(run.completed.get() + 1);
    finish_linked(s, batch, run, id, true, args.get(at + 3))?;
    return Ok(text!(b"ok"));
}

/// `done`: reference, token, result. Returns `ok` or the failed condition.
pub fn finish_done<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, args: List<'a, Text<'a>>, at: i64, childless: bool) -> Act<Text<'a>> {
    if !childless {
        return Ok(finish_any_done(s, batch, run, args, at)?);
    }
    let base: Text<'a> = batch.base;
    let id: Text<'a> = args.get(at + 1);
    let result: Text<'a> = args.get(at + 3);
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"alias"))])?;
    let ref_: Option<Text<'a>> = fields.pick(6);
    let is_plain: bool = fields.pick(2).is_none() && fields.pick(3) == Some(text!(b"")) && fields.pick(4).is_none() && fields.pick(5).is_none();
    if ref_.is_none() || !is_plain || fields.pick(0) != Some(text!(b"active")) || fields.pick(1) != Some(args.get(at + 2)) {
        return Ok(finish_any_done(s, batch, run, args, at)?);
    }
    log_change(s, batch, text!(b"completed"), ref_.unwrap(), text!(b"active"), result);
    if batch.audience > 0 {
        publish_completed(s, batch, id, ref_.unwrap(), result)?;
    }
    run.completed.set(run.completed.get() + 1);
    run.plain.get().push(id);
    if run.count == 0 {
        s.del(&[Arg::Text(row), Arg::Text(s.concat(&[row, text!(b":logs")])), Arg::Text(s.concat(&[base, text!(b"de:"), ref_.unwrap()]))])?;
    } else {
        if run.plain.get().len() == 1 {
            s.zcard(&[Arg::Text(s.concat(&[base, text!(b"completed")]))])?;
        }
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?;
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"completed")), Arg::Word(text!(b"finished_at")), Arg::Text(run.time), Arg::Word(text!(b"result")), Arg::Text(result)])?;
    }
    return Ok(text!(b"ok"));
}

/// `fail`: reference, token, error, stack traces, allowed attempts. Returns `ok` or the failed condition. @cold
pub fn finish_failed<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let error: Text<'a> = args.get(at + 3);
    file_plain(s, batch, run)?;
    let id: Text<'a> = resolve_ref(s, batch.base, args.get(at + 1))?;
    if id == text!(b"") {
        return Ok(text!(b"gone"));
    }
    let ref_: Text<'a> = ref_of(s, batch.base, id)?;
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), id]);
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"stalled")), Arg::Word(text!(b"deferred"))])?;
    let fault: Text<'a> = if fields.pick(0).is_none() { text!(b"gone") } else { owner_fault(Some(fields.pick(0).unwrap()), fields.pick(1), args.get(at + 2)) };
    if fault != text!(b"") {
        return Ok(fault);
    }
    let failures: i64 = count_of(s, fields.pick(2))? - count_of(s, fields.pick(3))? - count_of(s, fields.pick(4))?;
    allow_writes(s, batch.base)?;
    log_change(s, batch, text!(b"dead"), ref_, text!(b"active"), error);
    if failures >= s.num(args.get(at + 5))? {
        log_change(s, batch, text!(b"exhausted"), ref_, text!(b""), s.text(failures));
    }
    publish_change(s, batch, text!(b"failed"), id, s.list(&[text!(b"attempts"), or_empty(fields.pick(2)), text!(b"error"), error]))?;
    publish_change(s, batch, text!(b"dead"), id, s.list(&[text!(b"error"), error]))?;
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"doomed"))])?;
    if args.get(at + 4) != text!(b"") {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"stacktrace")), Arg::Text(args.get(at + 4))])?;
    }
    finish_linked(s, batch, run, id, false, error)?;
    run.failed.set(run.failed.get() + 1);
    return Ok(text!(b"ok"));
}

#[cold]
pub fn evict_finished<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, state: Text<'a>, added: i64) -> Act<()> {
    let base: Text<'a> = batch.base;
    let key: Text<'a> = s.concat(&[base, state]);
    let size: i64 = s.zcard(&[Arg::Text(key)])?;
    let most: i64 = i64::min(size, i64::min(EVICT_MAX, i64::min(run.limit, EVICT_MAX) * added));
    let mut count: i64 = i64::max(0, i64::min(size - run.count, EVICT_MAX));
    while run.cutoff > 0 && count < most {
        let oldest: List<'a, Text<'a>> = s.zrange(&[Arg::Text(key), Arg::Int(count), Arg::Int(count)])?;
        if whole_or(s, s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), oldest.get(0)])), Arg::Word(text!(b"finished_at"))])?, 0)? > run.cutoff {
            break;
        }
        count += 1;
    }
    if count == 0 {
        return Ok(());
    }
    let ids: List<'a, Text<'a>> = s.zrange(&[Arg::Text(key), Arg::Int(0), Arg::Int(count - 1)])?;
    if state == text!(b"dead") {
        for id in ids.iter() {
            report_and_resume(s, batch, id, text!(b"removed"), text!(b""))?;
        }
    }
    let leavers: &'a Leavers<'a> = s.make(Leavers { ids: ids, aliases: aliases_of(s, base, ids)?, here: Here::new() });
    drop_oldest(s, base, state, leavers)?;
    Ok(())
}

/// Counts jobs, and closes one data point for each minute that has passed. @cold
pub fn sample_minutes<'a>(s: &Server<'a>, batch: &'a Batch<'a>, which: Text<'a>, added: i64, points: i64) -> Act<()> {
    let key: Text<'a> = s.concat(&[batch.base, text!(b"metrics:"), which]);
    let before: i64 = s.hincrby(&[Arg::Text(key), Arg::Word(text!(b"sampled")), Arg::Int(added)])? - added;
    let last: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(key), Arg::Word(text!(b"sampled_at")), Arg::Word(text!(b"sampled_before"))])?;
    let minutes: i64 = i64::min(points, floor_div(batch.now, 60000) - floor_div(whole_or(s, last.pick(0), batch.now)?, 60000));
    if last.pick(0).is_some() && minutes <= 0 {
        return Ok(());
    }
    {
        let mut i: i64 = 0;
        while i < minutes {
            s.lpush(&[Arg::Text(s.concat(&[key, text!(b":points")])), Arg::Int(if i == 0 { before - whole_or(s, last.pick(1), 0)? } else { 0 })])?;
            i += 1;
        }
    }
    s.ltrim(&[Arg::Text(s.concat(&[key, text!(b":points")])), Arg::Int(0), Arg::Int(points - 1)])?;
    s.hset(&[Arg::Text(key), Arg::Word(text!(b"sampled_at")), Arg::Int(batch.now), Arg::Word(text!(b"sampled_before")), Arg::Int(before)])?;
    Ok(())
}

/// Returns how many jobs the run finished.
pub fn end_finishing<'a>(s: &Server<'a>, batch: &'a Batch<'a>, run: &'a Finishing<'a>, points: i64) -> Act<i64> {
    file_plain(s, batch, run)?;
    let evicts: bool = run.count > 0 && (run.count < ALL || run.cutoff > 0);
    if evicts && run.completed.get() > 0 {
        evict_finished(s, batch, run, text!(b"completed"), run.completed.get())?;
    }
    if evicts && run.failed.get() > 0 {
        evict_finished(s, batch, run, text!(b"dead"), run.failed.get())?;
    }
    if points > 0 && run.completed.get() > 0 {
        sample_minutes(s, batch, text!(b"completed"), run.completed.get(), points)?;
    }
    if points > 0 && run.failed.get() > 0 {
        sample_minutes(s, batch, text!(b"failed"), run.failed.get(), points)?;
    }
    return Ok(run.completed.get() + run.failed.get());
}