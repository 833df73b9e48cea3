// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Weighted round-robin across lanes. `pending` counts as one more lane.
//!
//! A turn is weight x share jobs. The call that starts a round sets share to max(1, floor(want / lanes)), so one call
//! visits each lane about once. For fairness, the share is fixed for the round. Empty and full lanes are skipped.
//!
//! The `cursor` hash stores `passed` (lanes served), `credit` (jobs left in this turn, negative for `pending`) and
//! `share`. It is used only while the ring has lanes. Other implementations would drop a marker in the ring itself.

use crate::runtime::*;
use crate::act::step::claim::claim::{Claim, claim_from};
use crate::act::step::claim::routing::{Routing, is_lane_for_others, start_routing};
use crate::act::step::claim::wake::{push};
use crate::act::step::lane::lane::{lane_key};
use crate::act::step::lane::lane_index::{has_lane_index, index_lane};
use crate::act::step::rate_limit::limit::{Rate, read_lane_rate, spend};
use crate::act::step::row::{count_of};

/// The most lanes in a row that one claim skips because their next jobs are for other workers.
pub const SKIPS_MAX: i64 = 500;

/// The round-robin position during one call.
pub struct Round<'a> {
    pub lanes: Cell<i64>,
    pub passed: Cell<i64>,
    pub credit: Cell<i64>,
    /// Jobs in one turn of a lane of weight 1; 0 before a round has begun.
    pub share: Cell<i64>,
    pub is_indexed: bool,
    pub here: Here<'a>,
}

/// Sizes a new round's share so that the call visits each lane and `pending` about once.
pub fn share_of<'a>(want: i64, lanes: i64, flat: i64) -> i64 {
    return i64::max(1, floor_div(want, i64::max(1, lanes + (if flat > 0 { 1 } else { 0 }))));
}

/// The round is complete. The next claim sets a new share.
pub fn end_round<'a>(round: &'a Round<'a>) {
    round.passed.set(0);
    round.credit.set(0);
    round.share.set(0);
}

/// Serves the lane at the head of the ring and returns the number of jobs claimed.
pub fn serve_head<'a>(s: &Server<'a>, claim: &'a Claim<'a>, round: &'a Round<'a>, room: i64) -> Act<i64> {
    let base: Text<'a> = claim.base;
    let ring: Text<'a> = s.concat(&[base, text!(b"ring")]);
    let group: Option<Text<'a>> = s.lindex(&[Arg::Text(ring), Arg::Int(0)])?;
    if group.is_none() {
        round.lanes.set(0);
        return Ok(0);
    }
    let key: Text<'a> = lane_key(s, base, group.unwrap());
    let weight: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"gweight")])), Arg::Text(group.unwrap())])?;
    let limit: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(group.unwrap())])?;
    let active: i64 = count_of(s, s.hget(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(group.unwrap())])?)?;
    let turn: i64 = round.share.get() * (if weight.is_none() { 1 } else { i64::max(1, s.num(weight.unwrap())?) });
    let rest: i64 = if round.credit.get() > 0 { i64::min(round.credit.get(), turn) } else { turn };
    let headroom: i64 = if limit.is_none() { room } else { i64::max(0, s.num(limit.unwrap())? - active) };
    let rate: Option<&'a Rate<'a>> = if claim.gate.get().rated.get() { read_lane_rate(s, base, group.unwrap())? } else { None };
    let left: i64 = if rate.is_none() { room } else { rate.unwrap().left.get() };
    claim.lane_rate.set(rate);
    let looks: i64 = claim.looks.get();
    let got: i64 = claim_from(s, claim, key, group.unwrap(), i64::min(i64::min(i64::min(rest, room), headroom), left))?;
    if round.is_indexed && claim.looks.get() > looks {
        index_lane(s, base, group.unwrap())?;
    }
    claim.looks.set(claim.looks.get() + 1);
    // A job that moved to the schedule and blocks its lane counts as active.
    let kept: i64 = if claim.held.get() { 1 } else { 0 };
    claim.held.set(false);
    claim.lane_rate.set(None);
    let tired: bool = rate.is_some() && spend(s, base, claim.gate.get(), rate.unwrap())?;
    // If only this lane is rate-limited, others can still be served.
    if rate.is_some() && rate.unwrap().lacks.get() > 0 {
        claim.short.set(false);
    }
    if tired || (limit.is_some() && got + kept >= headroom) || s.zcard(&[Arg::Text(key)])? == 0 {
        s.lpop(&[Arg::Text(ring)])?;
        round.lanes.set(round.lanes.get() - 1);
        round.credit.set(0);
    } else if got >= rest || kept > 0 {
        s.lmove(&[Arg::Text(ring), Arg::Text(ring), Arg::Word(text!(b"LEFT")), Arg::Word(text!(b"RIGHT"))])?;
        round.passed.set(round.passed.get() + 1);
        round.credit.set(0);
    } else {
        round.credit.set(rest - got);
    }
    return Ok(got);
}

/// Serves `pending`, which is last in a round, and returns the number of jobs claimed.
pub fn serve_flat<'a>(s: &Server<'a>, claim: &'a Claim<'a>, round: &'a Round<'a>, room: i64) -> Act<i64> {
    let rest: i64 = if round.credit.get() < 0 { i64::min(-round.credit.get(), round.share.get()) } else { round.share.get() };
    let got: i64 = claim_from(s, claim, s.concat(&[claim.base, text!(b"pending")]), text!(b""), i64::min(rest, room))?;
    if got >= rest || got < room {
        end_round(round);
    } else {
        round.credit.set(got - rest);
    }
    claim.looks.set(claim.looks.get() + 1);
    return Ok(got);
}

/// Skips the lane at the head of the ring if its next job is for other workers. Returns whether it did.
pub fn skip_head<'a>(s: &Server<'a>, routing: &'a Routing<'a>, round: &'a Round<'a>, skipped: List<'a, Text<'a>>) -> Act<bool> {
    let ring: Text<'a> = s.concat(&[routing.base, text!(b"ring")]);
    let group: Option<Text<'a>> = s.lindex(&[Arg::Text(ring), Arg::Int(0)])?;
    if group.is_none() || !(is_lane_for_others(s, routing, group.unwrap())?) {
        return Ok(false);
    }
    // The trim changes nothing, but a full server accepts the move only after a write that cannot grow.
    s.ltrim(&[Arg::Text(ring), Arg::Int(0), Arg::Int(-1)])?;
    s.lmove(&[Arg::Text(ring), Arg::Text(ring), Arg::Word(text!(b"LEFT")), Arg::Word(text!(b"RIGHT"))])?;
    skipped.push(group.unwrap());
    round.passed.set(round.passed.get() + 1);
    round.credit.set(0);
    return Ok(true);
}

/// Returns skipped lanes to the head of the ring, because they have not had their turn.
pub fn restore_skipped<'a>(s: &Server<'a>, ring: Text<'a>, skipped: List<'a, Text<'a>>) -> Act<()> {
    {
        let mut i: i64 = skipped.len() - 1;
        while i >= 0 {
            if s.lrem(&[Arg::Text(ring), Arg::Int(-1), Arg::Text(skipped.get(i))])? == 1 {
                s.lpush(&[Arg::Text(ring), Arg::Text(skipped.get(i))])?;
            }
            i -= 1;
        }
    }
    Ok(())
}

/// Saves the cursor if it changed.
pub fn keep_place<'a>(s: &Server<'a>, base: Text<'a>, round: &'a Round<'a>, stored: List<'a, Option<Text<'a>>>) -> Act<()> {
    let cursor: Text<'a> = s.concat(&[base, text!(b"cursor")]);
    let is_same: bool = stored.pick(2).is_some() && s.num(stored.pick(2).unwrap())? == round.share.get() && count_of(s, stored.pick(0))? == round.passed.get();
    if round.lanes.get() <= 0 {
        s.del(&[Arg::Text(cursor)])?;
    } else if !is_same || count_of(s, stored.pick(1))? != round.credit.get() {
        s.hset(&[Arg::Text(cursor), Arg::Word(text!(b"passed")), Arg::Int(round.passed.get()), Arg::Word(text!(b"credit")), Arg::Int(round.credit.get()), Arg::Word(text!(b"share")), Arg::Int(round.share.get())])?;
    }
    Ok(())
}

/// Claims up to `want` jobs round-robin, until it has enough, has visited every lane or reaches its budget.
pub fn claim_round<'a>(s: &Server<'a>, claim: &'a Claim<'a>, want: i64) -> Act<()> {
    let base: Text<'a> = claim.base;
    let pending: Text<'a> = s.concat(&[base, text!(b"pending")]);
    let lanes: i64 = s.llen(&[Arg::Text(s.concat(&[base, text!(b"ring")]))])?;
    if lanes == 0 {
        claim_from(s, claim, pending, text!(b""), want)?;
        return Ok(());
    }
    let mut flat: i64 = s.zcard(&[Arg::Text(pending)])?;
    let place: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"cursor")])), Arg::Word(text!(b"passed")), Arg::Word(text!(b"credit")), Arg::Word(text!(b"share"))])?;
    let round: &'a Round<'a> = s.make(Round { lanes: Cell::new(lanes), passed: Cell::new(count_of(s, place.pick(0))?), credit: Cell::new(count_of(s, place.pick(1))?), share: Cell::new(count_of(s, place.pick(2))?), is_indexed: has_lane_index(s, base)?, here: Here::new() });
    let routing: &'a Routing<'a> = start_routing(s, base, claim.worker)?;
    let has_moved_jobs: bool = claim.looks.get() > 0;
    let skipped: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    let mut skips: i64 = 0;
    let mut taken: i64 = 0;
    while taken < want && !claim.full.get() && !claim.short.get() && (flat > 0 || skips < i64::min(round.lanes.get(), SKIPS_MAX)) {
        let room: i64 = want - taken;
        let is_past: bool = round.credit.get() < 0 || round.passed.get() >= round.lanes.get() || skips >= i64::min(round.lanes.get(), SKIPS_MAX);
        if is_past && flat == 0 {
            end_round(round);
        }
        if round.share.get() == 0 {
            round.share.set(share_of(want, round.lanes.get(), flat));
        }
        if is_past && flat > 0 {
            taken += serve_flat(s, claim, round, room)?;
            flat = s.zcard(&[Arg::Text(pending)])?;
        } else if routing.own != text!(b"") && skip_head(s, routing, round, skipped)? {
            skips += 1;
            claim.looks.set(claim.looks.get() + 1);
        } else {
            skips = 0;
            taken += serve_head(s, claim, round, room)?;
        }
        if claim.looks.get() >= 1000 {
            claim.full.set(true);
        }
    }
    // After too many skips the ring stays rotated, so that the next claim looks further.
    if skips < SKIPS_MAX {
        restore_skipped(s, s.concat(&[base, text!(b"ring")]), skipped)?;
    }
    // An idle turn sends no signal: workers without a handler would pass it around forever.
    if skipped.len() > 0 && has_moved_jobs {
        push(s, s.concat(&[base, text!(b"wake")]))?;
    }
    keep_place(s, base, round, place)?;
    Ok(())
}