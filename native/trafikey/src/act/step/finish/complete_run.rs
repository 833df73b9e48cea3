// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Completes jobs: a run of them together where possible, and otherwise one by one.

use crate::runtime::*;
use crate::act::step::bulk::{remove_members};
use crate::act::step::claim::waiting::{read_place};
use crate::act::step::deduplication::dedup::{Names, read_names, release_names};
use crate::act::step::event::event::{emit_completed};
use crate::act::step::finish::counters::{read_tally, tally};
use crate::act::step::finish::keep_completed::{evict_completed, list_completed, mark_completed};
use crate::act::step::finish::result::{done_outcome, leave_outcome, notify_waiters, waited_until};
use crate::act::step::finish::retention::{Terms, keep};
use crate::act::step::finish::settle::{end_lease, judge, leave_place, read_holder};
use crate::act::step::finish::settled::{Settled, default_terms, except};
use crate::act::step::flow::notify_parents::{Completions, Notice, no_completions, note_end, note_run, notify_completed, notify_run_completed};
use crate::act::step::flow::parent_links::{ParentLinks};
use crate::act::step::lane::lane_release::{plan_releases, release_lanes};
use crate::act::step::row::{delete_row, delete_rows};

/// Completes one job and applies retention. `holder` comes from `readHolder`. Returns the verdict, or an empty string on
/// success.
#[cold]
pub fn complete_one<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, token: Text<'a>, holder: List<'a, Option<Text<'a>>>, result: Option<Text<'a>>, terms: &'a Terms<'a>) -> Act<Text<'a>> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let verdict: Text<'a> = judge(holder, token, text!(b"0"), text!(b"EMQSTALE complete token mismatch"));
    if verdict != text!(b"") {
        return Ok(verdict);
    }
    let is_kept: bool = terms.done_count.get() > 0;
    let names: Option<&'a Names<'a>> = read_names(s, base, id, holder.pick(8), !is_kept)?;
    read_place(s, base, holder.pick(3))?;
    read_tally(s, base, text!(b"completed"))?;
    if is_kept {
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"completed")]))])?;
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"expiry")]))])?;
    }
    let until: i64 = waited_until(s, holder.pick(9), terms.result_ms.get())?;
    if until > 0 {
        notify_waiters(s, base, id)?;
    }
    let notice: Option<&'a Notice<'a>> = note_end(s, base, id, holder.pick(10), text!(b"done"), text!(b""), terms.wakes.get(), None)?;
    if terms.audience.get() > 0 {
        emit_completed(s, base, terms.audience.get(), id, token, holder.pick(8), result)?;
    }
    if is_kept {
        end_lease(s, base, id, holder)?;
        let owner: Option<Text<'a>> = holder.pick(2);
        if owner.is_none() || owner == Some(text!(b"")) || holder.pick(12).is_none() {
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"completed")), Arg::Word(text!(b"finished_at")), Arg::Int(s.now())])?;
        } else {
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"completed")), Arg::Word(text!(b"finished_at")), Arg::Int(s.now()), Arg::Word(text!(b"worker")), Arg::Text(owner.unwrap())])?;
        }
        if result.is_some() {
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"result")), Arg::Text(result.unwrap())])?;
        }
        keep(s, base, text!(b"completed"), id, terms.done_ms.get())?;
    } else {
        leave_place(s, base, id, holder)?;
        delete_row(s, row)?;
    }
    tally(s, base, text!(b"completed"), 1)?;
    notify_completed(s, base, notice, result)?;
    release_names(s, base, names)?;
    if until > 0 {
        leave_outcome(s, base, id, done_outcome(s, result), until)?;
    }
    return Ok(text!(b""));
}

/// Slow path for completing a job that is stalled, named, awaited or missing. Returns
/// the verdict, and adds it to the exceptions unless empty.
#[cold]
pub fn complete_other<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>, args: List<'a, Text<'a>>, at: i64, width: i64, position: i64) -> Act<Text<'a>> {
    let terms: &'a Terms<'a> = if settled.terms.get().is_none() { default_terms(s, settled) } else { settled.terms.get().unwrap() };
    let result: Option<Text<'a>> = if width > 2 { Some(args.get(at + 2)) } else { None };
    let holder: List<'a, Option<Text<'a>>> = read_holder(s, s.concat(&[base, text!(b"job:"), args.get(at)]))?;
    let verdict: Text<'a> = complete_one(s, base, args.get(at), args.get(at + 1), holder, result, terms)?;
    if verdict != text!(b"") {
        except(settled, position, verdict);
    }
    return Ok(verdict);
}

/// An active job that is about to be completed.
pub struct Kept<'a> {
    pub id: Text<'a>,
    pub token: Text<'a>,
    pub row: Text<'a>,
    /// The worker to record; empty for a job without history.
    pub worker: Text<'a>,
    pub result: Option<Text<'a>>,
    pub here: Here<'a>,
}

/// Stores jobs that have left `active` as completed. Returns how many are new in `completed`.
pub fn keep_all<'a>(s: &Server<'a>, base: Text<'a>, jobs: List<'a, &'a Kept<'a>>, keep_ms: i64) -> Act<i64> {
    let ids: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for job in jobs.iter() {
        mark_completed(s, job.row, job.worker, job.result)?;
        ids.push(job.id);
    }
    return Ok(list_completed(s, base, ids, keep_ms)?);
}

/// A run's completions, collected before any is written.
pub struct Ending<'a> {
    /// Ids that leave `active`.
    pub members: List<'a, Text<'a>>,
    /// The hash keys of the completed jobs.
    pub rows: List<'a, Text<'a>>,
    pub groups: List<'a, Text<'a>>,
    /// The jobs' details, gathered only if they are retained or have subscribers.
    pub jobs: List<'a, &'a Kept<'a>>,
    /// Jobs with parents; a shared empty list until needed.
    pub children: Cell<Option<&'a Completions<'a>>>,
    pub here: Here<'a>,
}

/// Collects the lane and parent updates of one completion.
pub fn gather_links<'a>(s: &Server<'a>, ending: &'a Ending<'a>, holder: List<'a, Option<Text<'a>>>, args: List<'a, Text<'a>>, at: i64, width: i64) {
    let group: Option<Text<'a>> = holder.pick(2);
    let parent: Option<Text<'a>> = holder.pick(5);
    if group.is_some() {
        ending.groups.push(group.unwrap());
    }
    if parent.is_none() {
        return;
    }
    let kids: &'a Completions<'a> = if ending.children.get().is_none() { no_completions(s) } else { ending.children.get().unwrap() };
    let next: i64 = kids.ids.len();
    kids.ids.set(next, args.get(at));
    kids.parents.set(next, parent.unwrap());
    kids.results.set(next, if width > 2 { Some(args.get(at + 2)) } else { None });
    ending.children.set(Some(kids));
}

/// Deletes these jobs' parent links.
#[cold]
pub fn delete_parents<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>) -> Act<()> {
    for id in ids.iter() {
        s.del(&[Arg::Text(s.concat(&[base, text!(b"job:"), id, text!(b":parents")]))])?;
    }
    Ok(())
}

/// Completes the gathered jobs of a run of `count` acknowledgements: leases, hashes, counters, then eviction.
/// `retention` is `false` if completed jobs are deleted.
pub fn end_run<'a>(s: &Server<'a>, base: Text<'a>, audience: i64, ending: &'a Ending<'a>, retention: Option<&'a Terms<'a>>, count: i64) -> Act<()> {
    let completed: i64 = ending.rows.len();
    let releases: Option<List<'a, i64>> = if ending.groups.len() > 0 { Some(plan_releases(s, base, ending.groups)?) } else { None };
    if completed > 0 {
        read_tally(s, base, text!(b"completed"))?;
    }
    let mut size: i64 = if retention.is_none() { 0 } else { s.zcard(&[Arg::Text(s.concat(&[base, text!(b"completed")]))])? };
    let has_expiry: bool = retention.is_some() && s.zcard(&[Arg::Text(s.concat(&[base, text!(b"expiry")]))])? + retention.unwrap().done_ms.get() > 0;
    let children: Option<&'a Completions<'a>> = ending.children.get();
    let all_links: List<'a, &'a ParentLinks<'a>> = if children.is_none() { s.list::<&'a ParentLinks<'a>>(&[]) } else { note_run(s, base, children.unwrap())? };
    if audience > 0 {
        for job in ending.jobs.iter() {
            emit_completed(s, base, audience, job.id, job.token, None, job.result)?;
        }
    }
    remove_members(s, s.concat(&[base, text!(b"active")]), ending.members)?;
    if completed > 0 {
        if retention.is_none() {
            delete_rows(s, ending.rows, true)?;
        } else {
            size += keep_all(s, base, ending.jobs, retention.unwrap().done_ms.get())?;
        }
        if children.is_some() {
            delete_parents(s, base, children.unwrap().ids)?;
        }
        if releases.is_some() {
            release_lanes(s, base, ending.groups, releases.unwrap())?;
        }
        tally(s, base, text!(b"completed"), completed)?;
        if children.is_some() {
            notify_run_completed(s, base, all_links, children.unwrap().results)?;
        }
    }
    if retention.is_some() {
        evict_completed(s, base, size - retention.unwrap().done_count.get(), count, has_expiry)?;
    }
    Ok(())
}

/// Builds the ID lookup table once IDs stop ascending.
#[cold]
pub fn tabulate_rows<'a>(seen: Dict<'a, bool>, rows: List<'a, Text<'a>>) {
    for row in rows.iter() {
        seen.set(row, true);
    }
}

/// Reads the fields needed to complete a job. A retained job also needs its owner and start time.
pub fn read_completing<'a>(s: &Server<'a>, row: Text<'a>, keeps: bool) -> Act<List<'a, Option<Text<'a>>>> {
    if keeps {
        return Ok(s.hmget(&[Arg::Text(row), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent")), Arg::Word(text!(b"owner")), Arg::Word(text!(b"started_at"))])?);
    }
    return Ok(s.hmget(&[Arg::Text(row), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"wait")), Arg::Word(text!(b"parent"))])?);
}

/// Whether a job can be completed together with others: it is active under this token, unnamed and not awaited.
pub fn is_ordinary<'a>(holder: List<'a, Option<Text<'a>>>, token: Text<'a>, terms: Option<&'a Terms<'a>>) -> bool {
    if holder.pick(0) != Some(token) || token == text!(b"0") || holder.pick(1) != Some(text!(b"active")) {
        return false;
    }
    if holder.pick(3).is_some() || holder.pick(4).is_some() {
        return false;
    }
    return terms.is_none() || (terms.unwrap().result_ms.get() == 0 && (terms.unwrap().done_count.get() <= 0 || holder.pick(5).is_none()));
}

/// Describes the completion at `at`. `holder` has the owner and start time only if the job is retained.
pub fn details_of<'a>(s: &Server<'a>, row: Text<'a>, holder: List<'a, Option<Text<'a>>>, args: List<'a, Text<'a>>, at: i64, width: i64) -> &'a Kept<'a> {
    let owner: Option<Text<'a>> = if holder.len() > 6 && holder.pick(7).is_some() { holder.pick(6) } else { None };
    return s.make(Kept { id: args.get(at), token: args.get(at + 1), row: row, worker: if owner.is_none() { text!(b"") } else { owner.unwrap() }, result: if width > 2 { Some(args.get(at + 2)) } else { None }, here: Here::new() });
}

/// The verdict on a job that this run has already completed.
#[cold]
pub fn repeat_verdict<'a>(attempts: Option<Text<'a>>, token: Text<'a>, keeps: bool) -> Text<'a> {
    if !keeps {
        return text!(b"0");
    }
    return if attempts == Some(token) { text!(b"EMQSTATE job is not active") } else { text!(b"EMQSTALE complete token mismatch") };
}

/// Completes a run of jobs. A repeated ID is reported as missing or finished. Ascending IDs are unique, so a lookup
/// table is built only when the order breaks.
pub fn complete_run<'a>(s: &Server<'a>, base: Text<'a>, settled: &'a Settled<'a>, args: List<'a, Text<'a>>, from: i64, width: i64, position: i64) -> Act<()> {
    let past: i64 = from + s.num(args.get(from - 1))? * width;
    let prefix: Text<'a> = s.concat(&[base, text!(b"job:")]);
    let members: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let rows: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let ending: &'a Ending<'a> = s.make(Ending { members: members, rows: rows, groups: s.list::<Text<'a>>(&[]), jobs: s.list::<&'a Kept<'a>>(&[]), children: Cell::new(None), here: Here::new() });
    let seen: Dict<'a, bool> = s.dict();
    let mut ascends: bool = true;
    let mut last: Text<'a> = text!(b"");
    let terms: Option<&'a Terms<'a>> = settled.terms.get();
    let keeps: bool = terms.is_some() && terms.unwrap().done_count.get() > 0;
    let audience: i64 = settled.audience;
    let mut place: i64 = position;
    let mut leaving: i64 = 0;
    let mut completed: i64 = 0;
    {
        let mut at: i64 = from;
        while at < past {
            let id: Text<'a> = args.get(at);
            let row: Text<'a> = s.concat(&[prefix, id]);
            let token: Text<'a> = args.get(at + 1);
            let holder: List<'a, Option<Text<'a>>> = read_completing(s, row, keeps)?;
            if ascends && id <= last {
                tabulate_rows(seen, rows);
                ascends = false;
            }
            if !ascends && seen.get(row) == Some(true) {
                except(settled, place, repeat_verdict(holder.pick(0), token, keeps));
            } else if is_ordinary(holder, token, terms) {
                if !ascends {
                    seen.set(row, true);
                }
                last = id;
                members.set(leaving, id);
                rows.set(completed, row);
                leaving += 1;
                completed += 1;
                if keeps || audience > 0 {
                    ending.jobs.set(completed - 1, details_of(s, row, holder, args, at, width));
                }
                gather_links(s, ending, holder, args, at, width);
            } else if complete_other(s, base, settled, args, at, width, place)? == text!(b"0") {
                // A missing job may have left a member in `active`, so remove that too.
                members.set(leaving, id);
                leaving += 1;
            }
            place += 1;
            at += width;
        }
    }
    end_run(s, base, audience, ending, if keeps { Some(terms.unwrap()) } else { None }, place - position)?;
    Ok(())
}