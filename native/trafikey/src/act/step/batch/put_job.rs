// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The `add` step of `PUT`: id, alias, name, payload, opts, priority, timestamp, delay, target.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, log_change, publish_by_ref, read_state, ref_of, resolve_ref};
use crate::act::step::batch::dependencies::{UNSEALED, adopt_child, report_and_resume, unlink_parent};
use crate::act::step::batch::edit_steps::{StepGroup};
use crate::act::step::batch::move_job::{file_finished};
use crate::act::step::batch::put_dedup::{DedupRule, apply_dedup};
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::claim::waiting::{FRONT, place_all, place_one, side_of};
use crate::act::step::claim::wake::{push_if_head};
use crate::act::step::deduplication::dedup::{PARKED_AT};

pub struct Putting<'a> {
    /// The last number that was used as an alias.
    pub serial: Cell<i64>,
    /// The positions of the current group's `dedup` and `parent` steps, or 0.
    pub dedup_at: Cell<i64>,
    pub parent_at: Cell<i64>,
    /// New jobs of the priority `level` that are appended to `pending` together.
    pub tail: Cell<List<'a, Text<'a>>>,
    pub level: Cell<Text<'a>>,
    pub here: Here<'a>,
}

pub fn flush_tail<'a>(s: &Server<'a>, base: Text<'a>, putting: &'a Putting<'a>) -> Act<()> {
    if putting.tail.get().len() == 0 {
        return Ok(());
    }
    place_all(s, base, putting.tail.get(), None, s.num(putting.level.get())?, side_of(text!(b"fifo"), true, false))?;
    putting.tail.set(s.list::<Text<'a>>(&[]));
    Ok(())
}

/// `at` is the `parent` step. The caller tells a parent in another queue with `expect`. @cold
pub fn attach_parent<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, ref_: Text<'a>, parent: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), id]);
    let policy: Text<'a> = if args.get(at + 3) == text!(b"fp") || args.get(at + 3) == text!(b"wt") { text!(b"fp") } else { text!(b"id") };
    unlink_parent(s, row)?;
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"parent")), Arg::Text(parent), Arg::Word(text!(b"parent_policy")), Arg::Text(policy), Arg::Word(text!(b"parent_info")), Arg::Text(args.get(at + 4))])?;
    if args.get(at + 2) == text!(b"") {
        adopt_child(s, batch, parent, id, text!(b""), args.get(at + 3), ref_)?;
    } else {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"parent_queue")), Arg::Text(args.get(at + 2))])?;
    }
    Ok(())
}

/// Gives an existing job a parent. Returns false if it has another one. @cold
pub fn reparent<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, ref_: Text<'a>, parent: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<bool> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[batch.base, text!(b"job:"), id])), Arg::Word(text!(b"parent")), Arg::Word(text!(b"state")), Arg::Word(text!(b"result"))])?;
    if id == parent || (fields.pick(0).is_some() && fields.pick(0) != Some(parent)) {
        batch.incomplete.set(s.concat(&[batch.base, text!(b"job:"), parent]), true);
        return Ok(false);
    }
    attach_parent(s, batch, id, ref_, parent, args, at)?;
    if fields.pick(1) == Some(text!(b"completed")) {
        report_and_resume(s, batch, id, text!(b"done"), if fields.pick(2).is_none() { text!(b"null") } else { fields.pick(2).unwrap() })?;
    }
    return Ok(true);
}

/// Places a job anywhere but at the back of the queue.
pub fn place_elsewhere<'a>(s: &Server<'a>, batch: &'a Batch<'a>, putting: &'a Putting<'a>, ref_: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    let base: Text<'a> = batch.base;
    let id: Text<'a> = args.get(at + 1);
    let state: Text<'a> = if args.get(at + 9) == text!(b"front") { text!(b"pending") } else { args.get(at + 9) };
    if state == text!(b"completed") || state == text!(b"dead") {
        file_finished(s, base, id, state, s.num(args.get(at + 7))?)?;
        return Ok(());
    }
    log_change(s, batch, text!(b"added"), ref_, text!(b""), args.get(at + 3));
    if batch.audience > 0 {
        publish_by_ref(s, batch, text!(b"added"), id, ref_, s.list(&[text!(b"state"), state, text!(b"name"), args.get(at + 3)]))?;
    }
    let mut due: Text<'a> = text!(b"");
    if state == text!(b"pending") {
        flush_tail(s, base, putting)?;
        place_one(s, base, id, None, s.num(args.get(at + 6))?, FRONT)?;
    } else if state == text!(b"scheduled") {
        due = s.text(i64::min(s.num(args.get(at + 7))? + s.num(args.get(at + 8))?, NUMBER_MAX - 1));
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Text(due), Arg::Text(id)])?;
        push_if_head(s, base, id)?;
    } else {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(args.get(at + 7)), Arg::Text(id)])?;
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id, text!(b":children")])), Arg::Text(UNSEALED), Arg::Word(text!(b"wt\x00"))])?;
        s.set(&[Arg::Text(s.concat(&[base, text!(b"job:"), id, text!(b":dependencies")])), Arg::Int(1)])?;
    }
    log_change(s, batch, state, ref_, text!(b""), due);
    Ok(())
}

pub fn place_new<'a>(s: &Server<'a>, batch: &'a Batch<'a>, putting: &'a Putting<'a>, ref_: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    if args.get(at + 9) != text!(b"back") {
        place_elsewhere(s, batch, putting, ref_, args, at)?;
        return Ok(());
    }
    log_change(s, batch, text!(b"enqueued"), ref_, text!(b""), args.get(at + 3));
    if batch.audience > 0 {
        publish_by_ref(s, batch, text!(b"added"), args.get(at + 1), ref_, s.list(&[text!(b"state"), text!(b"pending"), text!(b"name"), args.get(at + 3)]))?;
    }
    if args.get(at + 6) != putting.level.get() {
        flush_tail(s, batch.base, putting)?;
    }
    putting.level.set(args.get(at + 6));
    putting.tail.get().push(args.get(at + 1));
    Ok(())
}

pub fn store_new<'a>(s: &Server<'a>, row: Text<'a>, alias_key: Text<'a>, ref_: Text<'a>, dedup: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    let state: Text<'a> = if args.get(at + 9) == text!(b"back") || args.get(at + 9) == text!(b"front") { text!(b"pending") } else { args.get(at + 9) };
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Text(state), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"0")), Arg::Word(text!(b"payload")), Arg::Text(args.get(at + 4)), Arg::Word(text!(b"name")), Arg::Text(args.get(at + 3)), Arg::Word(text!(b"opts")), Arg::Text(args.get(at + 5)), Arg::Word(text!(b"alias")), Arg::Text(ref_), Arg::Word(text!(b"dedup")), Arg::Text(dedup)])?;
    s.set(&[Arg::Text(alias_key), Arg::Text(args.get(at + 1))])?;
    if args.get(at + 6) != text!(b"0") {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"priority")), Arg::Text(args.get(at + 6))])?;
    }
    if args.get(at + 8) != text!(b"0") {
        s.hset(&[Arg::Text(row), Arg::Word(text!(b"delay")), Arg::Text(args.get(at + 8))])?;
    }
    Ok(())
}

/// Every add uses up a number. A job without an alias gets the next free one.
pub fn next_alias<'a>(s: &Server<'a>, base: Text<'a>, putting: &'a Putting<'a>, given: Text<'a>) -> Act<Text<'a>> {
    putting.serial.set(putting.serial.get() + 1);
    if given != text!(b"") {
        return Ok(given);
    }
    let mut alias: Text<'a> = s.concat(&[text!(b"%id:"), s.text(putting.serial.get())]);
    while s.exists(&[Arg::Text(s.concat(&[base, text!(b"de:"), alias]))])? == 1 {
        putting.serial.set(putting.serial.get() + 1);
        alias = s.concat(&[text!(b"%id:"), s.text(putting.serial.get())]);
    }
    return Ok(alias);
}

pub fn reply_with_job<'a>(group: &'a StepGroup<'a>, id: Text<'a>, ref_: Text<'a>) {
    group.id.set(id);
    group.reply.push(ref_);
    group.reply.push(id);
}

pub fn put_unless_held<'a>(s: &Server<'a>, batch: &'a Batch<'a>, putting: &'a Putting<'a>, group: &'a StepGroup<'a>, ref_: Text<'a>, parent: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let base: Text<'a> = batch.base;
    let id: Text<'a> = args.get(at + 1);
    let link: i64 = putting.parent_at.get();
    let mut held: Text<'a> = text!(b"");
    let mut dedup: Text<'a> = text!(b"");
    let mut leader: Text<'a> = text!(b"");
    let from: i64 = putting.dedup_at.get();
    if from > 0 && args.get(from + 1) != text!(b"") {
        let rule: &'a DedupRule<'a> = s.make(DedupRule { name: args.get(from + 1), flags: args.get(from + 2), ttl: s.num(args.get(from + 3))?, leader: Cell::new(text!(b"")), here: Here::new() });
        held = apply_dedup(s, batch, rule, ref_, args, at)?;
        if held != text!(b"") && rule.leader.get() == text!(b"") {
            reply_with_job(group, text!(b""), held);
            return Ok(text!(b"held"));
        }
        if rule.ttl == 0 {
            dedup = rule.name;
        }
        leader = rule.leader.get();
    }
    if args.get(at + 9) != text!(b"back") && args.get(at + 9) != text!(b"front") {
        read_state(s, base, args.get(at + 9))?;
    }
    store_new(s, s.concat(&[base, text!(b"job:"), id]), s.concat(&[base, text!(b"de:"), ref_]), ref_, dedup, args, at)?;
    if leader == text!(b"") {
        place_new(s, batch, putting, ref_, args, at)?;
    } else {
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"scheduled")), Arg::Word(text!(b"follows")), Arg::Text(leader)])?;
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"schedule")])), Arg::Int(PARKED_AT), Arg::Text(id)])?;
    }
    if link > 0 {
        attach_parent(s, batch, id, ref_, parent, args, link)?;
    }
    reply_with_job(group, id, if held == text!(b"") { ref_ } else { held });
    return Ok(if held == text!(b"") { text!(b"") } else { text!(b"held") });
}

/// Adds a job and selects it. Returns why it was not added, or an empty string.
pub fn put_job<'a>(s: &Server<'a>, batch: &'a Batch<'a>, putting: &'a Putting<'a>, group: &'a StepGroup<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let base: Text<'a> = batch.base;
    let id: Text<'a> = args.get(at + 1);
    let link: i64 = putting.parent_at.get();
    if s.exists(&[Arg::Text(s.concat(&[base, text!(b"job:"), id]))])? == 1 {
        let stored: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"payload")), Arg::Word(text!(b"opts"))])?;
        reply_with_job(group, id, ref_of(s, base, id)?);
        return Ok(if stored.pick(0) == Some(args.get(at + 4)) && stored.pick(1) == Some(args.get(at + 5)) { text!(b"duplicate") } else { text!(b"collision") });
    }
    let mut parent: Text<'a> = text!(b"");
    if link > 0 {
        let is_local: bool = args.get(link + 2) == text!(b"");
        parent = resolve_ref(s, base, args.get(link + 1))?;
        if parent == text!(b"") || (is_local && s.exists(&[Arg::Text(s.concat(&[base, text!(b"job:"), parent]))])? == 0) {
            return Ok(text!(b"no_parent"));
        }
    }
    let ref_: Text<'a> = next_alias(s, base, putting, args.get(at + 2))?;
    let twin: Text<'a> = if args.get(at + 2) == text!(b"") { text!(b"") } else { resolve_ref(s, base, ref_)? };
    if twin != text!(b"") && s.exists(&[Arg::Text(s.concat(&[base, text!(b"job:"), twin]))])? == 1 {
        reply_with_job(group, twin, ref_);
        if link > 0 && !(reparent(s, batch, twin, ref_, parent, args, link)?) {
            return Ok(text!(b"other_parent"));
        }
        log_change(s, batch, text!(b"duplicated"), ref_, text!(b""), text!(b""));
        return Ok(text!(b"duplicate"));
    }
    return Ok(put_unless_held(s, batch, putting, group, ref_, parent, args, at)?);
}