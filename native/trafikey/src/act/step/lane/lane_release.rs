// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Frees the lane slots of a run of finished jobs.
//!
//! Usually a job is the only active one of its lane. The reads that type-check the lane then also decide what to write,
//! which saves five of its eleven commands.

use crate::runtime::*;
use crate::act::step::lane::lane::{lane_key, release_lane};
use crate::act::step::rate_limit::limit::{is_resting};

/// The lane has other active jobs.
pub const SHARED: i64 = 0;

/// The lane has no other active job, and its place on the ring does not change.
pub const LAST: i64 = 1;

/// The job blocked its lane, which rejoins the ring.
pub const BLOCKING: i64 = 2;

/// Type-checks the jobs' lanes and returns the plan for `releaseLanes`. Call before the first write.
pub fn plan_releases<'a>(s: &Server<'a>, base: Text<'a>, groups: List<'a, Text<'a>>) -> Act<List<'a, i64>> {
    let plan: List<'a, i64> = s.list(&[SHARED]);
    let seen: Dict<'a, bool> = s.dict();
    s.llen(&[Arg::Text(s.concat(&[base, text!(b"ring")]))])?;
    let may_rest: bool = s.zcard(&[Arg::Text(s.concat(&[base, text!(b"rest")]))])? > 0;
    let stop: i64 = groups.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            let group: Text<'a> = groups.get(i);
            let lane: Text<'a> = lane_key(s, base, group);
            plan.set(i, SHARED);
            if seen.get(lane) != Some(true) {
                seen.set(lane, true);
                let is_paused: bool = s.sismember(&[Arg::Text(s.concat(&[base, text!(b"paused")])), Arg::Text(group)])? == 1;
                let limit: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(group)])?;
                let active: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(group)])?;
                let is_blocked: bool = s.zcard(&[Arg::Text(lane)])? > 0 && limit.is_some() && s.num(limit.unwrap())? == 1 && !is_paused;
                if active == Some(text!(b"1")) {
                    plan.set(i, if is_blocked && !((may_rest && is_resting(s, base, group)?)) { BLOCKING } else { LAST });
                }
            }
            i += 1;
        }
    }
    return Ok(plan);
}

/// Applies a plan from `planReleases`. The lanes must not have changed since.
pub fn release_lanes<'a>(s: &Server<'a>, base: Text<'a>, groups: List<'a, Text<'a>>, plan: List<'a, i64>) -> Act<()> {
    let stop: i64 = groups.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            if plan.get(i) == SHARED {
                release_lane(s, base, groups.get(i))?;
            } else {
                s.hdel(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(groups.get(i))])?;
            }
            if plan.get(i) == BLOCKING {
                s.rpush(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Text(groups.get(i))])?;
            }
            i += 1;
        }
    }
    Ok(())
}