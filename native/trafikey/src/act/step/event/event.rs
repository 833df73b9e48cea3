// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Publishes events on the `events` channel.
//!
//! Each operation checks for subscribers once, combined with another read where possible. An event precedes its job's
//! writes, so a missing channel permission loses no job. It is a JSON object of strings, starting with `event` and
//! `job`.
//!
//! An operation emits at most three events per job plus one. Strings are truncated at `EVENT_TEXT_BYTES_MAX`. For
//! a result over `EVENT_RESULT_BYTES_MAX`, only the size is sent.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::event::event_stream::{mirror};

/// No subscribers.
pub const NO_AUDIENCE: i64 = 0;

/// Subscribers also want job results.
pub const WITH_RESULTS: i64 = 2;

/// Added to a level when the queue is known to have no event stream, which saves a read per event.
pub const LIVE_ONLY: i64 = 2;

/// Strings in an event are truncated to this many bytes.
pub const EVENT_TEXT_BYTES_MAX: i64 = 1024;

/// Larger results are reported only by size.
pub const EVENT_RESULT_BYTES_MAX: i64 = 16384;

/// The level of subscribers: 0 for none, 1 for events, 2 with results. `listeners` holds the server time until which
/// results are wanted.
pub fn read_audience<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    let until: Option<Text<'a>> = s.get(&[Arg::Text(s.concat(&[base, text!(b"listeners")]))])?;
    if until.is_none() {
        return Ok(NO_AUDIENCE);
    }
    return Ok(if s.int(until.unwrap(), 1, NUMBER_MAX) && s.num(until.unwrap())? > s.now() { WITH_RESULTS } else { 1 });
}

/// Like `readAudience`, but needs no `GET` permission without subscribers. Call before the first write.
pub fn find_audience<'a>(s: &Server<'a>, base: Text<'a>) -> Act<i64> {
    return Ok(if s.exists(&[Arg::Text(s.concat(&[base, text!(b"listeners")]))])? == 0 { NO_AUDIENCE } else { read_audience(s, base)? });
}

/// Formats one member of an event, with its leading comma. An empty value is omitted.
pub fn event_field<'a>(s: &Server<'a>, name: Text<'a>, value: Text<'a>) -> Text<'a> {
    if value == text!(b"") {
        return text!(b"");
    }
    let is_long: bool = value.len() > EVENT_TEXT_BYTES_MAX && name != text!(b"result");
    return s.concat(&[text!(b",\""), name, text!(b"\":"), s.json(if is_long { value.slice(0, 1024) } else { value })]);
}

/// Emits an event of a queue without an event stream. `fields` come from `eventField`.
pub fn publish_event<'a>(s: &Server<'a>, base: Text<'a>, event: Text<'a>, id: Text<'a>, fields: Text<'a>) -> Act<()> {
    s.publish(&[Arg::Text(s.concat(&[base, text!(b"events")])), Arg::Text(s.concat(&[text!(b"{\"event\":\""), event, text!(b"\",\"job\":"), s.json(id), fields, text!(b"}")]))])?;
    Ok(())
}

/// Emits a job event. `more` alternates names and values; empty values are omitted.
#[cold]
pub fn emit_event<'a>(s: &Server<'a>, base: Text<'a>, event: Text<'a>, id: Text<'a>, more: List<'a, Text<'a>>) -> Act<()> {
    let mut text: Text<'a> = s.concat(&[text!(b"{\"event\":\""), event, text!(b"\",\"job\":"), s.json(id)]);
    let stop: i64 = more.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            text = s.concat(&[text, event_field(s, more.get(i), more.get(i + 1))]);
            i += 2;
        }
    }
    // Store first, so that an add rejected at `maxmemory` publishes nothing.
    mirror(s, base, event, id, more, text.len())?;
    s.publish(&[Arg::Text(s.concat(&[base, text!(b"events")])), Arg::Text(s.concat(&[text, text!(b"}")]))])?;
    Ok(())
}

/// Returns a job's alias, or an empty string. A job without the `dedup` field has none.
pub fn alias_of_row<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, dedup: Option<Text<'a>>) -> Act<Text<'a>> {
    if dedup.is_none() {
        return Ok(text!(b""));
    }
    let alias: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"alias"))])?;
    return Ok(if alias.is_none() { text!(b"") } else { alias.unwrap() });
}

/// Emits an event for an existing job, including its alias.
#[cold]
pub fn emit_job_event<'a>(s: &Server<'a>, base: Text<'a>, event: Text<'a>, id: Text<'a>, dedup: Option<Text<'a>>, more: List<'a, Text<'a>>) -> Act<()> {
    more.push(text!(b"alias"));
    more.push(alias_of_row(s, base, id, dedup)?);
    emit_event(s, base, event, id, more)?;
    Ok(())
}

/// Reports that a job is completed.
pub fn emit_completed<'a>(s: &Server<'a>, base: Text<'a>, audience: i64, id: Text<'a>, token: Text<'a>, dedup: Option<Text<'a>>, result: Option<Text<'a>>) -> Act<()> {
    let wanted: Text<'a> = if result.is_some() && (audience == WITH_RESULTS || audience == WITH_RESULTS + LIVE_ONLY) { result.unwrap() } else { text!(b"") };
    let is_large: bool = wanted.len() > EVENT_RESULT_BYTES_MAX;
    let name: Text<'a> = if is_large { text!(b"resultBytes") } else { text!(b"result") };
    let value: Text<'a> = if is_large { s.text(wanted.len()) } else { wanted };
    if audience > LIVE_ONLY && dedup.is_none() {
        publish_event(s, base, text!(b"completed"), id, s.concat(&[text!(b",\"attempts\":\""), token, text!(b"\""), event_field(s, name, value)]))?;
    } else {
        emit_job_event(s, base, text!(b"completed"), id, dedup, s.list(&[text!(b"attempts"), token, name, value]))?;
    }
    Ok(())
}

/// Notifies subscribers if this call, which claimed `taken` jobs, took the last claimable one.
#[cold]
pub fn emit_if_drained<'a>(s: &Server<'a>, base: Text<'a>, taken: i64) -> Act<()> {
    if taken == 0 {
        return Ok(());
    }
    if s.exists(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Text(s.concat(&[base, text!(b"ring")]))])? == 0 {
        emit_event(s, base, text!(b"drained"), text!(b""), s.list::<Text<'a>>(&[]))?;
    }
    Ok(())
}