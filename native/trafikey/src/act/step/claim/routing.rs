// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Routes jobs between workers that handle different job names (docs/protocol/order.md).
//!
//! A job that its claimer cannot handle, but another listed worker can, waits in a lane and not in the schedule. Workers
//! skip a lane while such a job is at its head, so the job stays ready however slow or busy the right worker is.

use crate::runtime::*;
use crate::act::step::claim::presence::{is_paused_entry, is_silent};
use crate::act::step::claim::waiting::{move_to_lanes, read_place, stop_waiting};
use crate::act::step::event::control::{notify_workers};
use crate::act::step::lane::lane::{lane_key};
use crate::act::step::retry::requeue::{requeue_held};
use crate::act::step::row::{score_of};

/// One operation's cache of the worker registry.
pub struct Routing<'a> {
    pub base: Text<'a>,
    /// The calling worker's entry; empty if it handles every name or is not listed.
    pub own: Text<'a>,
    /// The entry of each live worker in the same form, read when first needed.
    pub listed: List<'a, Text<'a>>,
    /// Whether a live worker handles a name, by its quoted form.
    pub handled: Dict<'a, bool>,
    pub here: Here<'a>,
}

/// Returns a registry entry that lists names, or the empty string if its worker handles all names.
pub fn names_in<'a>(entry: Text<'a>) -> Text<'a> {
    return if entry.index_of(text!(b"\"names\":[")) < 0 { text!(b"") } else { entry };
}

/// Whether a JSON string is an element of the list of names in an entry.
pub fn lists_name<'a>(s: &Server<'a>, entry: Text<'a>, quoted: Text<'a>) -> bool {
    if entry.index_of(s.concat(&[text!(b"["), quoted, text!(b",")])) >= 0 || entry.index_of(s.concat(&[text!(b"["), quoted, text!(b"]")])) >= 0 {
        return true;
    }
    return entry.index_of(s.concat(&[text!(b","), quoted, text!(b",")])) >= 0 || entry.index_of(s.concat(&[text!(b","), quoted, text!(b"]")])) >= 0;
}

/// Reads which names a worker handles. Never raises, so it may follow a write.
pub fn start_routing<'a>(s: &Server<'a>, base: Text<'a>, worker: Text<'a>) -> Act<&'a Routing<'a>> {
    let entry: Option<Text<'a>> = if s.holds(s.concat(&[base, text!(b"workers")]))? == text!(b"hash") { s.hget(&[Arg::Text(s.concat(&[base, text!(b"workers")])), Arg::Text(worker)])? } else { None };
    return Ok(s.make(Routing { base: base, own: if entry.is_none() { text!(b"") } else { names_in(entry.unwrap()) }, listed: s.list::<Text<'a>>(&[]), handled: s.dict(), here: Here::new() }));
}

/// Whether the calling worker has no handler for a name and another live, unpaused worker has one.
pub fn is_for_others<'a>(s: &Server<'a>, routing: &'a Routing<'a>, name: Text<'a>) -> Act<bool> {
    let quoted: Text<'a> = s.json(name);
    if lists_name(s, routing.own, quoted) {
        return Ok(false);
    }
    let known: Option<bool> = routing.handled.get(quoted);
    if known.is_some() {
        return Ok(known.unwrap());
    }
    let listed: List<'a, Text<'a>> = routing.listed;
    if listed.len() == 0 {
        listed.set(0, routing.own);
        let entries: List<'a, Text<'a>> = s.hgetall(&[Arg::Text(s.concat(&[routing.base, text!(b"workers")]))])?;
        let stop: i64 = entries.len();
        {
            let mut i: i64 = 1;
            while i < stop {
                if !is_paused_entry(Some(entries.get(i))) && !(is_silent(s, entries.get(i), s.now())?) {
                    listed.push(names_in(entries.get(i)));
                }
                i += 2;
            }
        }
    }
    let mut is_handled: bool = false;
    for names in listed.iter() {
        if !is_handled && (names == text!(b"") || lists_name(s, names, quoted)) {
            is_handled = true;
        }
    }
    routing.handled.set(quoted, is_handled);
    // No wake-up signal can be addressed to the right worker, so idle workers must poll.
    if is_handled {
        notify_workers(s, routing.base, text!(b"n"), text!(b""))?;
    }
    return Ok(is_handled);
}

pub fn read_job_name<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<Text<'a>> {
    let name: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"name"))])?;
    return Ok(if name.is_none() { text!(b"default") } else { name.unwrap() });
}

/// Whether the next job of a lane is for other workers.
#[cold]
pub fn is_lane_for_others<'a>(s: &Server<'a>, routing: &'a Routing<'a>, group: Text<'a>) -> Act<bool> {
    let head: List<'a, Text<'a>> = s.zrange(&[Arg::Text(lane_key(s, routing.base, group)), Arg::Int(0), Arg::Int(0)])?;
    return Ok(head.len() > 0 && is_for_others(s, routing, read_job_name(s, routing.base, head.get(0))?)?);
}

/// Requeues an accepted job that is for other workers in its lane, or in the lane of its name. Returns whether it did.
#[cold]
pub fn hand_over<'a>(s: &Server<'a>, routing: &'a Routing<'a>, id: Text<'a>, holder: List<'a, Option<Text<'a>>>) -> Act<bool> {
    let base: Text<'a> = routing.base;
    let name: Text<'a> = read_job_name(s, base, id)?;
    let lane: Text<'a> = s.concat(&[text!(b"@"), name]);
    let needs_lane: bool = holder.pick(3).is_none();
    if !(is_for_others(s, routing, name)?) || (needs_lane && !s.name(lane)) {
        return Ok(false);
    }
    if needs_lane {
        read_place(s, base, Some(lane))?;
    }
    requeue_held(s, base, id, holder)?;
    if needs_lane {
        stop_waiting(s, base, id, None)?;
        move_to_lanes(s, base, s.list(&[id]), s.list(&[lane]), s.list(&[score_of(s, holder.pick(4))?]))?;
    }
    return Ok(true);
}