// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Parents and children in batches. The keys are those of `step/flow/`, but a failed child marks its parent as `doomed`
//! for a worker to fail, a removed child leaves no trace, and a rerun child is waited for again.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, log_change, or_empty, publish_change, ref_of, whole_or};
use crate::act::step::batch::move_job::{move_job, start_or_delay};
use crate::act::step::claim::ttl::{doom_job};
use crate::act::step::flow::parent::{is_forgotten};
use crate::act::step::flow::parent_links::{ParentLinks, queue_of, read_parent_links, signal_done, signal_failed};
use crate::act::step::remove::erase::{erase};

/// A placeholder child. It keeps a new parent waiting until `seal` says that all its children were added.
pub const UNSEALED: Text<'static> = text!(b"JOB00000000000");

pub fn add_open<'a>(s: &Server<'a>, row: Text<'a>, change: i64) -> Act<()> {
    s.set(&[Arg::Text(s.concat(&[row, text!(b":dependencies")])), Arg::Int(i64::max(0, whole_or(s, s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?, 0)? + change))])?;
    Ok(())
}

pub fn is_open_child<'a>(s: &Server<'a>, row: Text<'a>, child: Text<'a>) -> Act<bool> {
    let entry: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child)])?;
    if entry.is_none() || is_forgotten(s, Some(entry.unwrap())) {
        return Ok(false);
    }
    for side in s.list(&[text!(b"processed"), text!(b"unsuccessful"), text!(b"failed")]).iter() {
        if s.hexists(&[Arg::Text(s.concat(&[row, text!(b":"), side])), Arg::Text(child)])? == 1 {
            return Ok(false);
        }
    }
    return Ok(true);
}

pub fn is_unblocked<'a>(s: &Server<'a>, row: Text<'a>) -> Act<bool> {
    return Ok(s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])? == Some(text!(b"0")) && s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])? == Some(text!(b"awaiting_children")));
}

pub fn resume_parent<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>) -> Act<()> {
    start_or_delay(s, batch, parent, if s.hexists(&[Arg::Text(s.concat(&[batch.base, text!(b"job:"), parent])), Arg::Word(text!(b"priority"))])? == 1 { text!(b"back") } else { text!(b"front") })?;
    Ok(())
}

pub fn resume_if_unblocked<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>) -> Act<()> {
    if is_unblocked(s, s.concat(&[batch.base, text!(b"job:"), parent]))? {
        resume_parent(s, batch, parent)?;
    }
    Ok(())
}

pub fn apply_policy<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>, child: Text<'a>, entry: Text<'a>, error: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), parent]);
    let policy: Text<'a> = entry.slice(0, 2);
    let state: Option<Text<'a>> = s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])?;
    if policy == text!(b"wt") {
        return Ok(());
    }
    if policy == text!(b"fp") {
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child), Arg::Text(error)])?;
        if state == Some(text!(b"scheduled")) {
            s.hdel(&[Arg::Text(row), Arg::Word(text!(b"delay"))])?;
        }
        if state == Some(text!(b"scheduled")) || state == Some(text!(b"awaiting_children")) {
            resume_parent(s, batch, parent)?;
        }
        if state != Some(text!(b"dead")) {
            doom_job(s, batch.base, parent, entry)?;
        }
        return Ok(());
    }
    if policy == text!(b"rm") {
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child), Arg::Text(s.concat(&[text!(b"-"), entry.from(2)]))])?;
    } else {
        s.hset(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child), Arg::Text(error)])?;
    }
    add_open(s, row, -1)?;
    if policy == text!(b"co") && state == Some(text!(b"awaiting_children")) {
        resume_parent(s, batch, parent)?;
    }
    Ok(())
}

/// Records that a child is `done`, `failed`, `removed` or `reopened`. Returns whether the parent was waiting for it.
pub fn record_child<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>, child: Text<'a>, how: Text<'a>, value: Text<'a>) -> Act<bool> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), parent]);
    if s.exists(&[Arg::Text(row)])? == 0 {
        return Ok(false);
    }
    let entry: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child)])?;
    if entry.is_none() {
        // A child in another queue can end before `expect` arrives, which then picks this up.
        add_open(s, row, 0)?;
        if how == text!(b"removed") {
            s.hset(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child), Arg::Word(text!(b"-\x00"))])?;
        } else if how != text!(b"reopened") {
            s.hset(&[Arg::Text(if how == text!(b"done") { s.concat(&[row, text!(b":processed")]) } else { s.concat(&[row, text!(b":unsuccessful")]) }), Arg::Text(child), Arg::Text(value)])?;
        }
        return Ok(false);
    }
    if how == text!(b"reopened") {
        s.hdel(&[Arg::Text(s.concat(&[row, text!(b":failed")])), Arg::Text(child)])?;
        add_open(s, row, s.hdel(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child)])? + s.hdel(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child)])?)?;
        return Ok(false);
    }
    if !(is_open_child(s, row, child)?) {
        return Ok(false);
    }
    if how == text!(b"failed") {
        apply_policy(s, batch, parent, child, entry.unwrap(), value)?;
    } else {
        if how == text!(b"done") {
            s.hset(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child), Arg::Text(value)])?;
        } else {
            s.hset(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child), Arg::Text(s.concat(&[text!(b"-"), entry.unwrap().from(2)]))])?;
        }
        add_open(s, row, -1)?;
    }
    return Ok(true);
}

/// Makes a parent wait for a child. The child's key is its queue and its reference.
pub fn adopt_child<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>, child: Text<'a>, queue: Text<'a>, policy: Text<'a>, ref_: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), parent]);
    let known: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child)])?;
    if known.is_some() && (known == Some(text!(b"-\x00")) || !is_forgotten(s, Some(known.unwrap()))) {
        return Ok(());
    }
    let home: Text<'a> = if queue == text!(b"") { queue_of(batch.base) } else { queue };
    s.hset(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(child), Arg::Text(s.concat(&[policy, text!(b"\x00"), queue, text!(b"\x00\x00"), home, text!(b":"), ref_]))])?;
    if s.hexists(&[Arg::Text(s.concat(&[row, text!(b":processed")])), Arg::Text(child)])? == 1 {
        return Ok(());
    }
    add_open(s, row, 1)?;
    let error: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child)])?;
    if error.is_none() {
        return Ok(());
    }
    s.hdel(&[Arg::Text(s.concat(&[row, text!(b":unsuccessful")])), Arg::Text(child)])?;
    record_child(s, batch, parent, child, text!(b"failed"), error.unwrap())?;
    Ok(())
}

pub fn seal_parent<'a>(s: &Server<'a>, batch: &'a Batch<'a>, parent: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), parent]);
    if batch.incomplete.get(row) == Some(true) {
        return Ok(());
    }
    if s.hdel(&[Arg::Text(s.concat(&[row, text!(b":children")])), Arg::Text(UNSEALED)])? == 1 {
        add_open(s, row, -1)?;
    }
    resume_if_unblocked(s, batch, parent)?;
    Ok(())
}

/// Reports a job's outcome to its parents. Returns the parent in this queue if it was waiting for the job.
pub fn report_to_parents<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, how: Text<'a>, value: Text<'a>) -> Act<Text<'a>> {
    let base: Text<'a> = batch.base;
    let parent: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"parent"))])?;
    if parent.is_none() {
        return Ok(text!(b""));
    }
    let links: &'a ParentLinks<'a> = read_parent_links(s, base, id, parent.unwrap(), true)?;
    if links.far.len() > 0 && how != text!(b"reopened") {
        if how == text!(b"done") {
            signal_done(s, base, links, Some(value))?;
        } else {
            signal_failed(s, base, links, if how == text!(b"removed") { text!(b"removed") } else { value }, how == text!(b"removed"))?;
        }
        batch.signalled.set(1);
    }
    return Ok(if links.parent != text!(b"") && record_child(s, batch, links.parent, links.child, how, value)? { links.parent } else { text!(b"") });
}

pub fn report_and_resume<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, how: Text<'a>, value: Text<'a>) -> Act<()> {
    let parent: Text<'a> = report_to_parents(s, batch, id, how, value)?;
    if parent != text!(b"") {
        resume_if_unblocked(s, batch, parent)?;
    }
    Ok(())
}

pub fn unlink_parent<'a>(s: &Server<'a>, row: Text<'a>) -> Act<()> {
    s.hdel(&[Arg::Text(row), Arg::Word(text!(b"parent")), Arg::Word(text!(b"parent_queue")), Arg::Word(text!(b"parent_policy")), Arg::Word(text!(b"parent_as")), Arg::Word(text!(b"parent_info"))])?;
    Ok(())
}

/// Removes a job. `logged` writes a change; `cascade` also removes ancestors in this queue that waited only for it.
pub fn discard_job<'a>(s: &Server<'a>, batch: &'a Batch<'a>, first: Text<'a>, mode: Text<'a>) -> Act<()> {
    let base: Text<'a> = batch.base;
    let mut id: Text<'a> = first;
    while id != text!(b"") {
        let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"dedup")), Arg::Word(text!(b"priority"))])?;
        if mode == text!(b"logged") {
            log_change(s, batch, text!(b"removed"), ref_of(s, base, id)?, or_empty(fields.pick(0)), or_empty(fields.pick(3)));
        }
        publish_change(s, batch, text!(b"removed"), id, s.list(&[text!(b"state"), or_empty(fields.pick(0))]))?;
        let parent: Text<'a> = report_to_parents(s, batch, id, text!(b"removed"), text!(b""))?;
        unlink_parent(s, row)?;
        erase(s, base, id, fields.pick(1), fields.pick(2))?;
        id = text!(b"");
        if parent != text!(b"") && is_unblocked(s, s.concat(&[base, text!(b"job:"), parent]))? {
            if mode == text!(b"cascade") {
                id = parent;
            } else {
                move_job(s, batch, parent, text!(b"front"), 0)?;
            }
        }
    }
    Ok(())
}