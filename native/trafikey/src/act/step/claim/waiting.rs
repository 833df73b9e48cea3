// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Places a job in `pending` or its lane, at the front or back of its priority (docs/protocol/order.md).

use crate::runtime::*;
use crate::act::step::bound::{PRIORITY_MAX};
use crate::act::step::claim::position::{Band, append_jobs, band_of, prepend_jobs, recall_yielded, yield_to_others};
use crate::act::step::lane::lane::{BEGUN_SCORE, enter_lane, is_ordered, is_servable, lane_key, leave_lane, read_lanes};
use crate::act::step::lane::lane_index::{lane_changed};
use crate::act::step::row::{score_of};

/// Places a job in ID order within its priority.
pub const BY_ID: i64 = 0;

/// Places a job first within its priority.
pub const FRONT: i64 = 1;

/// Places a job last within its priority.
pub const BACK: i64 = 2;

/// A job waits behind those in ID order, including later ones, until `takeTurns` recalls it.
pub const YIELDING: i64 = 3;

/// Type-checks a job's waiting set. Call before the first write.
pub fn read_place<'a>(s: &Server<'a>, base: Text<'a>, group: Option<Text<'a>>) -> Act<()> {
    if group.is_none() {
        s.zcard(&[Arg::Text(s.concat(&[base, text!(b"pending")]))])?;
    } else {
        read_lanes(s, base, s.list(&[group.unwrap()]), 1)?;
    }
    Ok(())
}

/// Returns `fifo`, `lifo`, or the empty string for ID order. Never raises, so it may follow a write.
pub fn order_of<'a>(s: &Server<'a>, base: Text<'a>, group: Option<Text<'a>>) -> Act<Text<'a>> {
    if group.is_some() && s.holds(s.concat(&[base, text!(b"gordered")]))? == text!(b"set") && is_ordered(s, base, Some(group.unwrap()))? {
        return Ok(text!(b"fifo"));
    }
    let order: Option<Text<'a>> = if s.holds(s.concat(&[base, text!(b"meta")]))? == text!(b"hash") { s.hget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"order"))])? } else { None };
    return Ok(if order == Some(text!(b"fifo")) { text!(b"fifo") } else { if order == Some(text!(b"lifo")) { text!(b"lifo") } else { text!(b"") } });
}

/// Returns where a job enters its priority under an order. `isNew`: it has never been claimed.
pub fn side_of<'a>(order: Text<'a>, is_new: bool, is_lifo: bool) -> i64 {
    if is_new && (is_lifo || order == text!(b"lifo")) {
        return FRONT;
    }
    return if order == text!(b"") { BY_ID } else { BACK };
}

/// Returns the waiting set's key: the lane, or `pending`.
pub fn waiting_key<'a>(s: &Server<'a>, base: Text<'a>, group: Option<Text<'a>>) -> Text<'a> {
    return if group.is_none() { s.concat(&[base, text!(b"pending")]) } else { lane_key(s, base, group.unwrap()) };
}

/// Places jobs at a side other than `BY_ID`. The first jobs of a servable lane bring it onto the ring.
#[cold]
pub fn place_all<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, group: Option<Text<'a>>, level: i64, side: i64) -> Act<()> {
    let band: &'a Band<'a> = band_of(s, waiting_key(s, base, group), level);
    let opens_lane: bool = group.is_some() && s.zcard(&[Arg::Text(band.key)])? == 0;
    if side == FRONT {
        prepend_jobs(s, band, ids)?;
    } else if side == BACK {
        append_jobs(s, band, ids)?;
    } else {
        for id in ids.iter() {
            yield_to_others(s, band, id)?;
        }
    }
    if group.is_some() {
        lane_changed(s, base, group.unwrap())?;
    }
    if group.is_some() && opens_lane && is_servable(s, base, group.unwrap())? {
        s.rpush(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(group.unwrap())])?;
    }
    Ok(())
}

/// Places one job, or moves it if it already waits in that set. The caller sets the job's state.
pub fn place_one<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Option<Text<'a>>, priority: i64, side: i64) -> Act<()> {
    if side != BY_ID {
        place_all(s, base, s.list(&[id]), group, priority, side)?;
    } else if group.is_none() {
        s.zadd(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Int(priority), Arg::Text(id)])?;
    } else {
        enter_lane(s, base, group.unwrap(), id, priority)?;
    }
    Ok(())
}

/// Places a stored job that becomes ready: it is due, retried, moved, or its children have finished.
pub fn place_ready<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Option<Text<'a>>, priority: Option<Text<'a>>) -> Act<()> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"lifo"))])?;
    let side: i64 = side_of(order_of(s, base, group)?, fields.pick(0) == Some(text!(b"0")), fields.pick(1).is_some());
    place_one(s, base, id, group, score_of(s, priority)?, side)?;
    Ok(())
}

/// Places a job that leaves the schedule. In ID order, one that keeps snoozing yields to the jobs that wait.
pub fn place_due<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Option<Text<'a>>, priority: Option<Text<'a>>) -> Act<()> {
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"attempts")), Arg::Word(text!(b"lifo")), Arg::Word(text!(b"deferred"))])?;
    let side: i64 = side_of(order_of(s, base, group)?, fields.pick(0) == Some(text!(b"0")), fields.pick(1).is_some());
    let keeps_snoozing: bool = fields.pick(2).is_some() && fields.pick(2) != Some(text!(b"1"));
    place_one(s, base, id, group, score_of(s, priority)?, if side == BY_ID && keeps_snoozing { YIELDING } else { side })?;
    Ok(())
}

/// Returns a claimed job to its place: by ID, or to the front from which it was taken. The caller sets its state.
pub fn place_returned<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Option<Text<'a>>, priority: Option<Text<'a>>) -> Act<()> {
    let is_by_id: bool = order_of(s, base, group)? == text!(b"") && s.hexists(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"lifo"))])? == 0;
    place_one(s, base, id, group, score_of(s, priority)?, if is_by_id { BY_ID } else { FRONT })?;
    Ok(())
}

/// Restores the order of jobs that `placeReturned` has just returned one by one, which reverses them at the front.
pub fn restore_order<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>) -> Act<()> {
    let is_by_id: bool = order_of(s, base, None)? == text!(b"");
    {
        let mut i: i64 = ids.len() - 2;
        while i >= 0 {
            let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), ids.get(i)])), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"held")), Arg::Word(text!(b"lifo")), Arg::Word(text!(b"state"))])?;
            if fields.pick(4) == Some(text!(b"pending")) && fields.pick(2).is_none() && (!is_by_id || fields.pick(3).is_some()) {
                place_one(s, base, ids.get(i), fields.pick(0), score_of(s, fields.pick(1))?, FRONT)?;
            }
            i -= 1;
        }
    }
    Ok(())
}

/// Places jobs that were taken from the head of the queue in lanes, keeping their order among themselves.
pub fn move_to_lanes<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, lanes: List<'a, Text<'a>>, priorities: List<'a, i64>) -> Act<()> {
    let sides: List<'a, i64> = s.list::<i64>(&[]);
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let row: Text<'a> = s.concat(&[base, text!(b"job:"), ids.get(i)]);
            s.hset(&[Arg::Text(row), Arg::Word(text!(b"group")), Arg::Text(lanes.get(i))])?;
            sides.set(i, side_of(order_of(s, base, Some(lanes.get(i)))?, true, s.hexists(&[Arg::Text(row), Arg::Word(text!(b"lifo"))])? == 1));
            if sides.get(i) != FRONT {
                place_one(s, base, ids.get(i), Some(lanes.get(i)), priorities.get(i), sides.get(i))?;
            }
            i += 1;
        }
    }
    {
        let mut i: i64 = stop - 1;
        while i >= 0 {
            if sides.get(i) == FRONT {
                place_one(s, base, ids.get(i), Some(lanes.get(i)), priorities.get(i), FRONT)?;
            }
            i -= 1;
        }
    }
    Ok(())
}

/// Recalls one yielding job for each first claim among `tokens`, so that new jobs cannot starve snoozing ones either.
#[cold]
pub fn take_turns<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>, tokens: List<'a, i64>) -> Act<()> {
    let group: Option<Text<'a>> = if lane == text!(b"") { None } else { Some(lane) };
    let mut count: i64 = 0;
    for token in tokens.iter() {
        if token == 1 {
            count += 1;
        }
    }
    if count == 0 || order_of(s, base, group)? != text!(b"") {
        return Ok(());
    }
    let key: Text<'a> = waiting_key(s, base, group);
    let head: List<'a, Text<'a>> = s.zrange(&[Arg::Text(key), Arg::Int(0), Arg::Int(0), Arg::Word(text!(b"WITHSCORES"))])?;
    let priority: i64 = if head.len() == 0 { -1 } else { s.scaled(head.get(1), 1)? };
    if priority >= 0 && priority <= PRIORITY_MAX {
        recall_yielded(s, band_of(s, key, priority), count)?;
    }
    Ok(())
}

/// Places a started job at the front of its ordered lane.
pub fn place_at_lane_front<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Text<'a>) -> Act<()> {
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"held")), Arg::Word(text!(b"1"))])?;
    enter_lane(s, base, group, id, BEGUN_SCORE)?;
    Ok(())
}

/// Removes a job from its waiting set. Returns 1 if it was there.
pub fn stop_waiting<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Option<Text<'a>>) -> Act<i64> {
    if group.is_none() {
        return Ok(s.zrem(&[Arg::Text(s.concat(&[base, text!(b"pending")])), Arg::Text(id)])?);
    }
    return Ok(leave_lane(s, base, group.unwrap(), id)?);
}