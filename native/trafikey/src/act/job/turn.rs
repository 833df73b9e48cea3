// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `TURN`: atomically acknowledges, promotes and claims jobs. This is the worker's hot path.
//!
//! Acknowledgements come first, so the capacity they free can be claimed. A registering worker learns whether it is
//! paused, and if so claims nothing. Another worker is woken if claimable jobs may remain.

use crate::runtime::*;
use crate::act::check::job::turn::{check_turn};
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::claim::claim::{Claim, start_claim};
use crate::act::step::claim::prefetch::{prefetch};
use crate::act::step::claim::presence::{PRESENCE_WIDTH, note_presence};
use crate::act::step::claim::promote_due::{Promoted, promote_due};
use crate::act::step::claim::reservation::{reserve_suspects};
use crate::act::step::claim::wake::{is_open, push, push_if_claimable};
use crate::act::step::event::event::{LIVE_ONLY, NO_AUDIENCE, emit_if_drained, read_audience};
use crate::act::step::finish::settled::{Settled};
use crate::act::step::finish::settlements::{settle_all};
use crate::act::step::lane::round_robin::{claim_round};
use crate::act::step::plain::plain_turn::{plain_turn};
use crate::act::step::rate_limit::lane_cooldown::{end_rests, rest_after};
use crate::act::step::rate_limit::limit::{Gate, open_gate, read_gate, spend};

/// Maximum due jobs promoted per call.
pub const PROMOTE_MAX: i64 = 100;

/// The combined limit on acknowledgements, members examined and claims per call.
pub const UNITS_MAX: i64 = 1000;

pub fn is_among<'a>(ids: List<'a, Text<'a>>, id: Text<'a>) -> bool {
    for one in ids.iter() {
        if one == id {
            return true;
        }
    }
    return false;
}

/// Returns the ms until the first scheduled job is due, or -1. Wakes a worker if this call scheduled that job.
pub fn due_after<'a>(s: &Server<'a>, head: List<'a, Text<'a>>, wake: Text<'a>, scheduled: List<'a, Text<'a>>, late: List<'a, Text<'a>>) -> Act<i64> {
    if head.len() == 0 {
        return Ok(-1);
    }
    if is_among(scheduled, head.get(0)) || is_among(late, head.get(0)) {
        push(s, wake)?;
    }
    return Ok(i64::max(0, i64::min(s.num(head.get(1))?, NUMBER_MAX) - s.now()));
}

/// Milliseconds until a scheduled job is due or a cooldown ends; -1 for neither.
#[cold]
pub fn end_limited<'a>(s: &Server<'a>, taken: &'a Claim<'a>, due: i64) -> Act<i64> {
    let gate: &'a Gate<'a> = taken.gate.get();
    let rests: i64 = rest_after(s, taken.base, gate.rested)?;
    if rests < 0 {
        return Ok(due);
    }
    return Ok(if due < 0 { rests } else { i64::min(due, rests) });
}

/// Reserves the claims of crash suspects and builds the reply. Only a caller that sent `p` gets the prefetch state.
pub fn reply_of<'a>(s: &Server<'a>, settled: &'a Settled<'a>, taken: &'a Claim<'a>, due: i64, moved: i64, granted: i64) -> Act<List<'a, Value<'a>>> {
    if settled.ahead.get() < 0 {
        return Ok(s.list(&[Value::from(settled.exceptions), Value::from(due), Value::from(moved), Value::from(taken.jobs)]));
    }
    if settled.suspect_at.get() > 0 && taken.stalled.len() > 0 {
        reserve_suspects(s, taken.base, taken.stalled, settled.suspect_at.get())?;
    }
    return Ok(s.list(&[Value::from(settled.exceptions), Value::from(due), Value::from(moved), Value::from(taken.jobs), Value::from(-1), Value::from(granted)]));
}

/// Promotes due jobs, claims round-robin and computes the next poll time.
pub fn go_round<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, settled: &'a Settled<'a>, taken: &'a Claim<'a>, want: i64, open: bool, was_set: bool) -> Act<List<'a, Value<'a>>> {
    let base: Text<'a> = keys.get(4);
    let is_set: bool = was_set || settled.rested.get();
    let before: List<'a, Text<'a>> = s.zrange(&[Arg::Text(keys.get(2)), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])?;
    let is_early: bool = before.len() == 0 || s.num(before.get(1))? > s.now();
    let promoted: &'a Promoted<'a> = promote_due(s, keys.get(2), base, if is_early { 0 } else { PROMOTE_MAX }, UNITS_MAX - settled.count.get())?;
    let back: i64 = if is_set { end_rests(s, base)? } else { 0 };
    taken.looks.set(taken.looks.get() + promoted.looks.get() + back);
    let gate: &'a Gate<'a> = if is_set { read_gate(s, base, want)? } else { open_gate(s, want) };
    taken.gate.set(gate);
    if gate.room.get() > 0 {
        claim_round(s, taken, gate.room.get())?;
    }
    let granted: i64 = prefetch(s, taken, want, settled.ahead.get())?;
    if gate.rate.get().is_some() && gate.rate.get().unwrap().spent.get() + gate.rate.get().unwrap().lacks.get() > 0 {
        spend(s, base, gate, gate.rate.get().unwrap())?;
    }
    if settled.rested.get() {
        gate.rested.push(text!(b""));
    }
    let is_unchanged: bool = is_early && taken.late.len() + taken.overdue.get() == 0;
    let head: List<'a, Text<'a>> = if is_unchanged { before } else { s.zrange(&[Arg::Text(keys.get(2)), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])? };
    let due: i64 = due_after(s, head, keys.get(3), settled.scheduled, taken.late)?;
    push_if_claimable(s, base, open && (taken.full.get() || taken.sorted.get() > 0 || taken.taken.get() >= gate.room.get()))?;
    let next: i64 = if gate.limited.get() { end_limited(s, taken, due)? } else { due };
    return Ok(reply_of(s, settled, taken, next, promoted.moved.get() + back, granted)?);
}

/// Type-checks the keys of the features in use. Returns whether the queue may have settings or limits.
pub fn read_features<'a>(s: &Server<'a>, base: Text<'a>, taken: &'a Claim<'a>) -> Act<bool> {
    taken.tokens.set(s.zcard(&[Arg::Text(s.concat(&[base, text!(b"tokens")]))])?);
    taken.timed.set(s.zcard(&[Arg::Text(s.concat(&[base, text!(b"ttl")]))])?);
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"schedule")]))])?;
    if s.exists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(s.concat(&[base, text!(b"rate")]))])? == 0 {
        return Ok(false);
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"rest")]))])?;
    s.hlen(&[Arg::Text(s.concat(&[base, text!(b"rate")]))])?;
    return Ok(true);
}

/// Runs any validated `TURN`.
pub fn general_turn<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<List<'a, Value<'a>>> {
    let base: Text<'a> = keys.get(4);
    let mut want: i64 = s.num(args.get(2))?;
    let taken: &'a Claim<'a> = start_claim(s, base, keys.get(1), args.get(0), s.num(args.get(1))?);
    // Type-check before the first write.
    s.zcard(&[Arg::Text(keys.get(0))])?;
    s.zcard(&[Arg::Text(keys.get(1))])?;
    let found: i64 = s.exists(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(s.concat(&[base, text!(b"rate")])), Arg::Text(s.concat(&[base, text!(b"tokens")])), Arg::Text(s.concat(&[base, text!(b"ttl")])), Arg::Text(s.concat(&[base, text!(b"listeners")])), Arg::Text(keys.get(2))])?;
    let level: i64 = if found == 0 { NO_AUDIENCE } else { read_audience(s, base)? };
    let is_set: bool = found > (if level == NO_AUDIENCE { 0 } else { 1 }) && read_features(s, base, taken)?;
    // The event stream is a setting.
    let audience: i64 = if level == NO_AUDIENCE || is_set { level } else { level + LIVE_ONLY };
    taken.audience.set(audience);
    let open: bool = !is_set || is_open(s, base)?;
    let mut from: i64 = 3;
    let mut leaves: bool = false;
    let mut presence: i64 = -1;
    if args.len() > 3 && args.get(3) == text!(b"w") {
        presence = note_presence(s, base, args.get(0), args, 3)?;
        if presence == 1 {
            want = 0;
        }
        from += PRESENCE_WIDTH;
        leaves = args.get(6) == text!(b"0");
    }
    let settled: &'a Settled<'a> = settle_all(s, base, args, from, !is_set, audience)?;
    taken.looks.set(settled.count.get());
    // Callers without a `p` run keep the job hash of 0.1.0.
    taken.stamps.set(settled.ahead.get() >= 0);
    if presence == 1 {
        settled.ahead.set(i64::min(settled.ahead.get(), 0));
    }
    let reply: List<'a, Value<'a>> = go_round(s, keys, settled, taken, want, open, is_set)?;
    if audience != NO_AUDIENCE {
        emit_if_drained(s, base, taken.taken.get())?;
    }
    // This worker may have held the schedule timer, so wake another to take over.
    if leaves && s.exists(&[Arg::Text(keys.get(2))])? == 1 {
        push(s, keys.get(3))?;
    }
    if presence >= 0 {
        reply.set(4, Value::from(presence));
    }
    return Ok(reply);
}

/// Keys: pending, active, schedule, wake, base. Arguments: worker, lease_ms, want, presence, settlements.
pub fn turn<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_turn(s, keys, args)?;
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let reply: Option<List<'a, Value<'a>>> = plain_turn(s, keys, args)?;
    return Ok(Value::from(if reply.is_none() { general_turn(s, keys, args)? } else { reply.unwrap() }));
}