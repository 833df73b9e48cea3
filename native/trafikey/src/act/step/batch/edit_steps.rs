// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The steps that `EDIT` and `PUT` share. A group of steps ends at its first failed condition.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, allow_writes, log_change, or_empty, owner_fault, publish_change, ref_of, resolve_ref, whole_or};
use crate::act::step::batch::dependencies::{adopt_child, discard_job, is_open_child, record_child, report_to_parents, resume_if_unblocked, seal_parent, unlink_parent};
use crate::act::step::batch::move_job::{move_job, promote_by_caller};
use crate::act::step::bound::{NUMBER_MAX, due_in};
use crate::act::step::claim::presence::{note_presence};
use crate::act::step::claim::ttl::{doom_job};
use crate::act::step::claim::waiting::{place_one, side_of};
use crate::act::step::retry::history::{record_attempt};
use crate::act::step::row::{count_of, held_dedup, set_count};

pub struct StepGroup<'a> {
    /// The selected job, or an empty string.
    pub id: Cell<Text<'a>>,
    /// `ok` or the failed condition, then the values that steps returned.
    pub reply: List<'a, Text<'a>>,
    pub here: Here<'a>,
}

pub fn start_group<'a>(s: &Server<'a>, base: Text<'a>, ref_: Text<'a>) -> Act<&'a StepGroup<'a>> {
    let id: Text<'a> = resolve_ref(s, base, ref_)?;
    let is_found: bool = ref_ == text!(b"") || (id != text!(b"") && s.hexists(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state"))])? == 1);
    return Ok(s.make(StepGroup { id: Cell::new(id), reply: s.list(&[if is_found { text!(b"ok") } else { text!(b"gone") }]), here: Here::new() }));
}

pub fn wait_fault<'a>(s: &Server<'a>, row: Text<'a>, child: Text<'a>) -> Act<Text<'a>> {
    if s.hlen(&[Arg::Text(s.concat(&[row, text!(b":failed")]))])? > 0 {
        return Ok(text!(b"failed_child"));
    }
    let waits: bool = if child == text!(b"") { whole_or(s, s.get(&[Arg::Text(s.concat(&[row, text!(b":dependencies")]))])?, 0)? > 0 } else { is_open_child(s, row, child)? };
    return Ok(if waits { text!(b"") } else { text!(b"no_children") });
}

/// Compares and sets a series record. An empty record is an absent one.
pub fn swap_series<'a>(s: &Server<'a>, base: Text<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let name: Text<'a> = args.get(at + 1);
    if or_empty(s.hget(&[Arg::Text(s.concat(&[base, text!(b"series:records")])), Arg::Text(name)])?) != args.get(at + 2) {
        return Ok(text!(b"changed"));
    }
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"series")])), Arg::Text(name)])?;
    if args.get(at + 3) == text!(b"") {
        s.hdel(&[Arg::Text(s.concat(&[base, text!(b"series:records")])), Arg::Text(name)])?;
    } else {
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"series:records")])), Arg::Text(name), Arg::Text(args.get(at + 3))])?;
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"series")])), Arg::Text(args.get(at + 4)), Arg::Text(name)])?;
    }
    return Ok(text!(b""));
}

pub fn emit_change<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, event: Text<'a>, value: Text<'a>) -> Act<()> {
    allow_writes(s, batch.base)?;
    log_change(s, batch, event, if id == text!(b"") { text!(b"") } else { ref_of(s, batch.base, id)? }, text!(b""), value);
    if id != text!(b"") && event == text!(b"stalled") {
        record_attempt(s, s.concat(&[batch.base, text!(b"job:"), id]), Some(text!(b"")), None)?;
    }
    if id != text!(b"") && (event == text!(b"progress") || event == text!(b"stalled")) {
        publish_change(s, batch, event, id, s.list(&[event, value]))?;
    }
    Ok(())
}

pub fn note_failure<'a>(s: &Server<'a>, batch: &'a Batch<'a>, id: Text<'a>, error: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[batch.base, text!(b"job:"), id]);
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"last_error")), Arg::Text(error)])?;
    record_attempt(s, row, Some(text!(b"")), Some(error))?;
    publish_change(s, batch, text!(b"failed"), id, s.list(&[text!(b"attempts"), or_empty(s.hget(&[Arg::Text(row), Arg::Word(text!(b"attempts"))])?), text!(b"error"), error]))?;
    Ok(())
}

pub fn reset_counter<'a>(s: &Server<'a>, row: Text<'a>, counter: Text<'a>) -> Act<()> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"stalled"))])?;
    if counter == text!(b"starts") {
        set_count(s, row, text!(b"starts_from"), count_of(s, fields.pick(0))?)?;
    } else {
        set_count(s, row, text!(b"deferred"), count_of(s, fields.pick(0))? - count_of(s, fields.pick(1))?)?;
    }
    Ok(())
}

pub fn reprioritize<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, level: i64, side: Text<'a>) -> Act<()> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"held"))])?;
    set_count(s, s.concat(&[base, text!(b"job:"), id]), text!(b"priority"), level)?;
    if fields.pick(0) == Some(text!(b"pending")) && fields.pick(2).is_none() {
        place_one(s, base, id, fields.pick(1), level, side_of(text!(b"fifo"), true, side == text!(b"front")))?;
    }
    Ok(())
}

pub fn append_log<'a>(s: &Server<'a>, row: Text<'a>, line: Text<'a>, most: i64) -> Act<i64> {
    let lines: i64 = s.rpush(&[Arg::Text(s.concat(&[row, text!(b":logs")])), Arg::Text(line)])?;
    if most == 0 || lines <= most {
        return Ok(lines);
    }
    s.ltrim(&[Arg::Text(s.concat(&[row, text!(b":logs")])), Arg::Int(-most), Arg::Int(-1)])?;
    return Ok(most);
}

pub fn read_job<'a>(s: &Server<'a>, row: Text<'a>, group: &'a StepGroup<'a>, is_whole: bool) -> Act<()> {
    let reply: List<'a, Text<'a>> = group.reply;
    let names: List<'a, Text<'a>> = s.list(&[text!(b"state"), text!(b"alias"), text!(b"priority"), text!(b"opts"), text!(b"started_at"), text!(b"finished_at"), text!(b"stalled"), text!(b"parent"), text!(b"parent_queue"), text!(b"parent_as"), text!(b"follows")]);
    if is_whole {
        for name in s.list(&[text!(b"payload"), text!(b"name"), text!(b"attempts"), text!(b"deferred"), text!(b"starts_from"), text!(b"delay"), text!(b"progress"), text!(b"result"), text!(b"last_error"), text!(b"stacktrace"), text!(b"doomed"), text!(b"worker"), text!(b"parent_info")]).iter() {
            names.push(name);
        }
    }
    let values: List<'a, Option<Text<'a>>> = s.hmget(s.spread(&[Arg::Text(row)], names))?;
    let stop: i64 = names.len();
    reply.push(group.id.get());
    {
        let mut i: i64 = 0;
        while i < stop {
            let value: Option<Text<'a>> = values.pick(i);
            if value.is_some() {
                reply.push(names.get(i));
                reply.push(value.unwrap());
            }
            i += 1;
        }
    }
    Ok(())
}

pub fn set_field<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, field: Text<'a>, value: Text<'a>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    s.hdel(&[Arg::Text(row), Arg::Text(field)])?;
    if value != text!(b"") && field == text!(b"doomed") {
        doom_job(s, base, id, value)?;
    } else if value != text!(b"") || field == text!(b"payload") {
        s.hset(&[Arg::Text(row), Arg::Text(field), Arg::Text(value)])?;
    }
    Ok(())
}

pub fn change_job<'a>(s: &Server<'a>, batch: &'a Batch<'a>, group: &'a StepGroup<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<()> {
    let op: Text<'a> = args.get(at);
    let base: Text<'a> = batch.base;
    let id: Text<'a> = group.id.get();
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    if op == text!(b"set") {
        set_field(s, base, id, args.get(at + 1), args.get(at + 2))?;
    } else if op == text!(b"count") {
        let count: i64 = i64::min(count_of(s, s.hget(&[Arg::Text(row), Arg::Text(args.get(at + 1))])?)? + s.num(args.get(at + 2))?, NUMBER_MAX);
        if count > 0 {
            s.hset(&[Arg::Text(row), Arg::Text(args.get(at + 1)), Arg::Int(count)])?;
        }
    } else if op == text!(b"move") {
        let state: Option<Text<'a>> = s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])?;
        move_job(s, batch, id, args.get(at + 1), s.num(args.get(at + 2))?)?;
        if state == Some(text!(b"completed")) || state == Some(text!(b"dead")) {
            report_to_parents(s, batch, id, text!(b"reopened"), text!(b""))?;
        }
    } else if op == text!(b"remove") {
        allow_writes(s, base)?;
        discard_job(s, batch, id, args.get(at + 1))?;
        group.id.set(text!(b""));
    } else if op == text!(b"extend") {
        if s.zrem(&[Arg::Text(s.concat(&[base, text!(b"active")])), Arg::Text(id)])? == 1 {
            s.zadd(&[Arg::Text(s.concat(&[base, text!(b"active")])), Arg::Int(due_in(s, s.num(args.get(at + 1))?)), Arg::Text(id)])?;
        }
    } else if op == text!(b"log") {
        group.reply.push(s.text(append_log(s, row, args.get(at + 1), s.num(args.get(at + 2))?)?));
    } else if op == text!(b"reset") {
        reset_counter(s, row, args.get(at + 1))?;
    } else if op == text!(b"priority") {
        reprioritize(s, base, id, s.num(args.get(at + 1))?, args.get(at + 2))?;
    } else if op == text!(b"expect") {
        adopt_child(s, batch, id, args.get(at + 1), args.get(at + 2), args.get(at + 3), args.get(at + 4))?;
    } else if op == text!(b"promote") {
        promote_by_caller(s, batch)?;
    } else if op == text!(b"failure") {
        note_failure(s, batch, id, args.get(at + 1))?;
    } else if op == text!(b"seal") {
        seal_parent(s, batch, id)?;
    } else if op == text!(b"detach") {
        unlink_parent(s, row)?;
    } else {
        read_job(s, row, group, op == text!(b"read"))?;
    }
    Ok(())
}

pub fn run_job_step<'a>(s: &Server<'a>, batch: &'a Batch<'a>, group: &'a StepGroup<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let op: Text<'a> = args.get(at);
    let base: Text<'a> = batch.base;
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), group.id.get()]);
    if op == text!(b"state") {
        return Ok(if s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])? == Some(args.get(at + 1)) { text!(b"") } else { text!(b"state") });
    }
    if op == text!(b"equal") {
        return Ok(if or_empty(s.hget(&[Arg::Text(row), Arg::Text(args.get(at + 1))])?) == args.get(at + 2) { text!(b"") } else { text!(b"changed") });
    }
    if op == text!(b"owner") {
        return Ok(owner_fault(s.hget(&[Arg::Text(row), Arg::Word(text!(b"state"))])?, s.hget(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?, args.get(at + 1)));
    }
    if op == text!(b"waits") {
        return Ok(wait_fault(s, row, args.get(at + 1))?);
    }
    if op == text!(b"idle") {
        return Ok(if count_of(s, s.zscore(&[Arg::Text(s.concat(&[base, text!(b"active")])), Arg::Text(group.id.get())])?)? > s.now() { text!(b"locked") } else { text!(b"") });
    }
    if op == text!(b"signal") {
        if !(record_child(s, batch, group.id.get(), args.get(at + 1), args.get(at + 2), args.get(at + 3))?) {
            return Ok(text!(b"no_children"));
        }
        resume_if_unblocked(s, batch, group.id.get())?;
    } else if op == text!(b"undedup") {
        let key: Text<'a> = held_dedup(s, base, Some(args.get(at + 1)), group.id.get())?;
        if key != text!(b"") {
            s.del(&[Arg::Text(key), Arg::Text(s.concat(&[base, text!(b"de:%of:"), args.get(at + 1)]))])?;
        }
        group.reply.push(if key == text!(b"") { text!(b"0") } else { text!(b"1") });
    } else {
        change_job(s, batch, group, args, at)?;
    }
    return Ok(text!(b""));
}

/// Runs the step at `at`. Returns the failed condition, or an empty string.
pub fn run_step<'a>(s: &Server<'a>, batch: &'a Batch<'a>, group: &'a StepGroup<'a>, args: List<'a, Text<'a>>, at: i64) -> Act<Text<'a>> {
    let op: Text<'a> = args.get(at);
    if op == text!(b"series") {
        return Ok(swap_series(s, batch.base, args, at)?);
    }
    if op == text!(b"absent") {
        return Ok(if start_group(s, batch.base, args.get(at + 1))?.reply.get(0) == text!(b"ok") { text!(b"exists") } else { text!(b"") });
    }
    if op == text!(b"worker") {
        return Ok(if note_presence(s, batch.base, args.get(at + 1), args, at + 1)? == 1 { text!(b"paused") } else { text!(b"") });
    }
    if op != text!(b"emit") {
        return Ok(if group.id.get() == text!(b"") { text!(b"gone") } else { run_job_step(s, batch, group, args, at)? });
    }
    emit_change(s, batch, group.id.get(), args.get(at + 1), args.get(at + 2))?;
    return Ok(text!(b""));
}