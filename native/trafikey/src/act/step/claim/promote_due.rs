// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Promotes due jobs from the schedule.
//!
//! Moves only `scheduled` jobs and parents that timed out waiting for children. Stale members are dropped without
//! creating a hash or counting towards the limit. Each pass reads all hashes before writing.

use crate::runtime::*;
use crate::act::step::bulk::{remove_members};
use crate::act::step::claim::waiting::{place_at_lane_front, place_due};
use crate::act::step::lane::lane::{read_lanes, release_lane};

/// A promotion's result and the budget it used.
pub struct Promoted<'a> {
    pub moved: Cell<i64>,
    pub looks: Cell<i64>,
    pub here: Here<'a>,
}

/// Reads due jobs and type-checks their destination keys.
pub fn read_due<'a>(s: &Server<'a>, base: Text<'a>, due: List<'a, Text<'a>>) -> Act<List<'a, List<'a, Option<Text<'a>>>>> {
    let rows: List<'a, List<'a, Option<Text<'a>>>> = s.list::<List<'a, Option<Text<'a>>>>(&[]);
    let groups: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    for id in due.iter() {
        let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"owner"))])?;
        let group: Option<Text<'a>> = fields.pick(1);
        if group.is_some() {
            groups.push(group.unwrap());
        }
        if fields.pick(0) == Some(text!(b"awaiting_children")) {
            s.zcard(&[Arg::Text(s.concat(&[base, text!(b"awaiting")]))])?;
        }
        rows.push(fields);
    }
    s.zcard(&[Arg::Text(s.concat(&[base, text!(b"pending")]))])?;
    read_lanes(s, base, groups, 1)?;
    return Ok(rows);
}

/// Releases a parent that timed out waiting for children.
#[cold]
pub fn end_wait<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>) -> Act<()> {
    s.zrem(&[Arg::Text(s.concat(&[base, text!(b"awaiting")])), Arg::Text(id)])?;
    Ok(())
}

/// Promotes a job into its lane. A job that was blocking the lane goes to the front.
pub fn enter_again<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, group: Text<'a>, priority: Option<Text<'a>>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    let order: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(row), Arg::Word(text!(b"held")), Arg::Word(text!(b"due"))])?;
    if order.pick(1).is_some() {
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"due"))])?;
    }
    if order.pick(0).is_none() {
        place_due(s, base, id, Some(group), priority)?;
        return Ok(());
    }
    place_at_lane_front(s, base, id, group)?;
    release_lane(s, base, group)?;
    Ok(())
}

/// Promotes a job. Clears any `owner` left by another implementation, which would validate an old token.
pub fn promote_job<'a>(s: &Server<'a>, base: Text<'a>, id: Text<'a>, fields: List<'a, Option<Text<'a>>>) -> Act<()> {
    let row: Text<'a> = s.concat(&[base, text!(b"job:"), id]);
    s.hset(&[Arg::Text(row), Arg::Word(text!(b"state")), Arg::Word(text!(b"pending"))])?;
    if fields.pick(3).is_some() {
        s.hdel(&[Arg::Text(row), Arg::Word(text!(b"owner"))])?;
    }
    let group: Option<Text<'a>> = fields.pick(1);
    if group.is_none() {
        place_due(s, base, id, group, fields.pick(2))?;
    } else {
        enter_again(s, base, id, group.unwrap(), fields.pick(2))?;
    }
    Ok(())
}

/// Promotes up to `batch` due jobs, examining at most `most` members.
pub fn promote_due<'a>(s: &Server<'a>, schedule: Text<'a>, base: Text<'a>, batch: i64, most: i64) -> Act<&'a Promoted<'a>> {
    let now: i64 = s.now();
    let promoted: &'a Promoted<'a> = s.make(Promoted { moved: Cell::new(0), looks: Cell::new(0), here: Here::new() });
    while promoted.moved.get() < batch && promoted.looks.get() < most {
        let room: i64 = i64::min(batch - promoted.moved.get(), most - promoted.looks.get());
        let due: List<'a, Text<'a>> = s.zrangebyscore(&[Arg::Text(schedule), Arg::Word(text!(b"-inf")), Arg::Int(now), Arg::Word(text!(b"LIMIT")), Arg::Int(0), Arg::Int(room)])?;
        let stop: i64 = due.len();
        if stop == 0 {
            return Ok(promoted);
        }
        let rows: List<'a, List<'a, Option<Text<'a>>>> = read_due(s, base, due)?;
        remove_members(s, schedule, due)?;
        {
            let mut i: i64 = 0;
            while i < stop {
                let is_parent: bool = rows.get(i).pick(0) == Some(text!(b"awaiting_children"));
                if is_parent {
                    end_wait(s, base, due.get(i))?;
                }
                if is_parent || rows.get(i).pick(0) == Some(text!(b"scheduled")) {
                    promote_job(s, base, due.get(i), rows.get(i))?;
                    promoted.moved.set(promoted.moved.get() + 1);
                }
                i += 1;
            }
        }
        promoted.looks.set(promoted.looks.get() + stop);
        if stop < room {
            return Ok(promoted);
        }
    }
    return Ok(promoted);
}