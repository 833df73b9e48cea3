// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! State shared by a batch's steps: the caller's clock, job references and the change log.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::event::event::{emit_job_event, event_field, find_audience, publish_event};

pub const CHANGES_DEFAULT: i64 = 10000;

pub const CHANGES_MIN: i64 = 100;

/// A log entry has `event` and `from` with their values, then up to 100 references with theirs.
pub const ENTRY_PARTS_MAX: i64 = 204;

pub struct Batch<'a> {
    pub base: Text<'a>,
    /// The caller's clock. It decides due times and timestamps; leases follow the server's clock.
    pub now: i64,
    pub audience: i64,
    /// Whether published events are also stored in the event stream.
    pub mirrored: bool,
    /// Log entries, which are written last. Consecutive changes with the same event and previous state share one.
    pub entries: List<'a, List<'a, Text<'a>>>,
    /// The number of changes in them.
    pub logged: Cell<i64>,
    /// 1 once a signal was written to the outbox.
    pub signalled: Cell<i64>,
    /// Parents that could not adopt a child in this batch.
    pub incomplete: Dict<'a, bool>,
    pub here: Here<'a>,
}

pub fn start_batch<'a>(s: &Server<'a>, base: Text<'a>, now: Text<'a>) -> Act<&'a Batch<'a>> {
    let audience: i64 = find_audience(s, base)?;
    return Ok(s.make(Batch { base: base, now: s.num(now)?, audience: audience, mirrored: audience > 0 && s.hexists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"events_bytes"))])? == 1, entries: s.list::<List<'a, Text<'a>>>(&[]), logged: Cell::new(0), signalled: Cell::new(0), incomplete: s.dict(), here: Here::new() }));
}

pub fn or_empty<'a>(field: Option<Text<'a>>) -> Text<'a> {
    return if field.is_none() { text!(b"") } else { field.unwrap() };
}

pub fn whole_or<'a>(s: &Server<'a>, field: Option<Text<'a>>, fallback: i64) -> Act<i64> {
    return Ok(if field.is_some() && s.int(field.unwrap(), 0, NUMBER_MAX) { s.num(field.unwrap())? } else { fallback });
}

/// A reference is a job ID or an alias. Returns the ID, or an empty string.
pub fn resolve_ref<'a>(s: &Server<'a>, base: Text<'a>, ref_: Text<'a>) -> Act<Text<'a>> {
    if ref_.slice(0, 1) == text!(b"%") {
        return Ok(or_empty(s.get(&[Arg::Text(s.concat(&[base, text!(b"de:"), ref_]))])?));
    }
    return Ok(if ref_ != text!(b"") && s.branded(ref_) { ref_ } else { text!(b"") });
}

pub fn ref_of<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<Text<'a>> {
    let alias: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"alias"))])?;
    return Ok(if alias.is_none() { id } else { alias.unwrap() });
}

/// A write that changes nothing. After it, a server at `maxmemory` allows the call's other writes.
pub fn allow_writes<'a>(s: &Server<'a>, base: Text<'a>) -> Act<()> {
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"active")])), Arg::Word(text!(b""))])?;
    Ok(())
}

/// Type-checks the set of a state. Call before a job leaves its old state, so that an error cannot lose it.
pub fn read_state<'a>(s: &Server<'a>, base: Text<'a>, state: Text<'a>) -> Act<()> {
    s.zcard(&[Arg::Text(s.concat(&[base, if state == text!(b"scheduled") { text!(b"schedule") } else { if state == text!(b"awaiting_children") { text!(b"awaiting") } else { state } }]))])?;
    Ok(())
}

/// Appends to the change log. The call must finish with `endBatch`.
pub fn log_change<'a>(s: &Server<'a>, batch: &'a Batch<'a>, event: Text<'a>, ref_: Text<'a>, from: Text<'a>, value: Text<'a>) {
    let entries: List<'a, List<'a, Text<'a>>> = batch.entries;
    batch.logged.set(batch.logged.get() + 1);
    if entries.len() > 0 {
        let last: List<'a, Text<'a>> = entries.get(entries.len() - 1);
        let at: i64 = last.len();
        if last.get(1) == event && last.get(3) == from && at < ENTRY_PARTS_MAX {
            last.set(at, ref_);
            last.set(at + 1, value);
            return;
        }
    }
    let entry: List<'a, Text<'a>> = s.list(&[text!(b"event"), event, text!(b"from"), from, ref_, value]);
    entries.push(entry);
}

/// Runs after every `changes_max` changes, and deletes those from before its previous run.
#[cold]
pub fn trim_changes<'a>(s: &Server<'a>, batch: &'a Batch<'a>) -> Act<()> {
    let key: Text<'a> = s.concat(&[batch.base, text!(b"stream:changes")]);
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[batch.base, text!(b"meta")])), Arg::Word(text!(b"changes_max")), Arg::Word(text!(b"changes_since"))])?;
    let most: i64 = i64::max(CHANGES_MIN, whole_or(s, settings.pick(0), CHANGES_DEFAULT)?);
    s.xtrim(&[Arg::Text(key), Arg::Word(text!(b"MINID")), Arg::Int(i64::min(whole_or(s, settings.pick(1), 0)?, s.now()))])?;
    // Bounds the log even if the clock stands still.
    s.xtrim(&[Arg::Text(key), Arg::Word(text!(b"MAXLEN")), Arg::Int(i64::max(most, batch.logged.get()))])?;
    s.hset(&[Arg::Text(s.concat(&[batch.base, text!(b"meta")])), Arg::Word(text!(b"changes_left")), Arg::Int(most), Arg::Word(text!(b"changes_since")), Arg::Int(s.now())])?;
    Ok(())
}

pub fn end_batch<'a>(s: &Server<'a>, batch: &'a Batch<'a>) -> Act<()> {
    for entry in batch.entries.iter() {
        s.xadd(s.spread(&[Arg::Text(s.concat(&[batch.base, text!(b"stream:changes")])), Arg::Word(text!(b"*"))], entry))?;
    }
    if batch.logged.get() > 0 && s.hincrby(&[Arg::Text(s.concat(&[batch.base, text!(b"meta")])), Arg::Word(text!(b"changes_left")), Arg::Int(-batch.logged.get())])? <= 0 {
        trim_changes(s, batch)?;
    }
    Ok(())
}

/// Publishes an ordinary event. `logged` lets a reader of the change log skip it. @cold
pub fn publish_change<'a>(s: &Server<'a>, batch: &'a Batch<'a>, event: Text<'a>, id: Text<'a>, more: List<'a, Text<'a>>) -> Act<()> {
    if batch.audience == 0 {
        return Ok(());
    }
    more.push(text!(b"logged"));
    more.push(text!(b"1"));
    emit_job_event(s, batch.base, event, id, Some(text!(b"")), more)?;
    Ok(())
}

/// Like `publishChange` without its reads, for the events of every job. `more` has two names with their values.
#[cold]
pub fn publish_by_ref<'a>(s: &Server<'a>, batch: &'a Batch<'a>, event: Text<'a>, id: Text<'a>, ref_: Text<'a>, more: List<'a, Text<'a>>) -> Act<()> {
    if batch.mirrored || ref_ == id {
        publish_change(s, batch, event, id, more)?;
    } else {
        let fields: Text<'a> = s.concat(&[event_field(s, more.get(0), more.get(1)), event_field(s, more.get(2), more.get(3)), text!(b",\"logged\":\"1\",\"alias\":"), s.json(ref_)]);
        publish_event(s, batch.base, event, id, fields)?;
    }
    Ok(())
}

/// Returns why `token` does not hold a job's lease, or an empty string. The token `0` holds every lease.
pub fn owner_fault<'a>(state: Option<Text<'a>>, owner: Option<Text<'a>>, token: Text<'a>) -> Text<'a> {
    if state != Some(text!(b"active")) {
        return if token == text!(b"0") { text!(b"state") } else { text!(b"unlocked") };
    }
    return if token == text!(b"0") || owner == Some(token) { text!(b"") } else { text!(b"stolen") };
}