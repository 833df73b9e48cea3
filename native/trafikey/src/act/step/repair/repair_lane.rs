// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! Repairs a lane's settings, active count and ring membership (see the invariant in step/lane/lane.ts).
//!
//! The count must equal the leased jobs plus scheduled jobs that block the lane. It is left unchanged if there are too
//! many leases to examine in one call.

use crate::runtime::*;
use crate::act::step::bound::{NUMBER_MAX};
use crate::act::step::lane::lane::{is_ordered, lane_key};
use crate::act::step::repair::evidence::{count_leased, rest_of, ring_places};
use crate::act::step::repair::repair_job::{MENDED, RIGHT};

/// The hashes whose fields are lanes.
pub fn lane_hashes<'a>(s: &Server<'a>) -> List<'a, Text<'a>> {
    s.list(&[text!(b"gactive"), text!(b"glimit"), text!(b"gweight")])
}

/// Removes an invalid lane name from every lane index.
pub fn drop_name<'a>(s: &Server<'a>, base: Text<'a>, name: Text<'a>) -> Act<i64> {
    s.llen(&[Arg::Text(s.concat(&[base, text!(b"ring")]))])?;
    s.sismember(&[Arg::Text(s.concat(&[base, text!(b"gordered")])), Arg::Text(name)])?;
    if name != text!(b"") {
        s.zscore(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(name)])?;
    }
    for hash in lane_hashes(s).iter() {
        s.hexists(&[Arg::Text(s.concat(&[base, hash])), Arg::Text(name)])?;
    }
    let mut dropped: i64 = s.srem(&[Arg::Text(s.concat(&[base, text!(b"paused")])), Arg::Text(name)])? + s.srem(&[Arg::Text(s.concat(&[base, text!(b"gordered")])), Arg::Text(name)])?;
    for hash in lane_hashes(s).iter() {
        dropped += s.hdel(&[Arg::Text(s.concat(&[base, hash])), Arg::Text(name)])?;
    }
    if name != text!(b"") {
        dropped += s.zrem(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(name)])?;
    }
    dropped += s.lrem(&[Arg::Text(s.concat(&[base, text!(b"ring")])), Arg::Int(0), Arg::Text(name)])?;
    return Ok(if dropped > 0 { MENDED } else { RIGHT });
}

/// How many of the given jobs are scheduled and hold the lane.
pub fn count_holding<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>, ids: List<'a, Text<'a>>) -> Act<i64> {
    let mut count: i64 = 0;
    for id in ids.iter() {
        if s.branded(id) {
            let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"job:"), id])), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"held"))])?;
            if fields.pick(0) == Some(text!(b"scheduled")) && fields.pick(1) == Some(lane) && fields.pick(2).is_some() {
                count += 1;
            }
        }
    }
    return Ok(count);
}

/// Restores an ordered lane's limit of 1. Returns the number of changes.
pub fn keep_order<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>, ordered: bool, limit: Option<Text<'a>>) -> Act<i64> {
    if !ordered || limit == Some(text!(b"1")) {
        return Ok(0);
    }
    // Deletes before writing, so that it works at `maxmemory`.
    s.hdel(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(lane)])?;
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(lane), Arg::Word(text!(b"1"))])?;
    return Ok(1);
}

/// Deletes malformed settings and returns the count.
pub fn drop_settings<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>, limit: Option<Text<'a>>, weight: Option<Text<'a>>) -> Act<i64> {
    let mut dropped: i64 = 0;
    if limit.is_some() && !s.int(limit.unwrap(), 1, NUMBER_MAX) {
        dropped += s.hdel(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(lane)])?;
    }
    if weight.is_some() && !s.int(weight.unwrap(), 1, NUMBER_MAX) {
        dropped += s.hdel(&[Arg::Text(s.concat(&[base, text!(b"gweight")])), Arg::Text(lane)])?;
    }
    return Ok(dropped);
}

/// Repairs one lane. `holders` are scheduled jobs that may block it.
pub fn repair_lane<'a>(s: &Server<'a>, base: Text<'a>, lane: Text<'a>, holders: List<'a, Text<'a>>) -> Act<i64> {
    if !s.name(lane) {
        return Ok(drop_name(s, base, lane)?);
    }
    let ring: Text<'a> = s.concat(&[base, text!(b"ring")]);
    let limit: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"glimit")])), Arg::Text(lane)])?;
    let weight: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"gweight")])), Arg::Text(lane)])?;
    let stored: Option<Text<'a>> = s.hget(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(lane)])?;
    let waits: bool = s.zcard(&[Arg::Text(lane_key(s, base, lane))])? > 0 && s.sismember(&[Arg::Text(s.concat(&[base, text!(b"paused")])), Arg::Text(lane)])? == 0;
    let places: i64 = ring_places(s, base, lane)?;
    let leased: i64 = count_leased(s, base, lane)?;
    let recorded: i64 = if stored.is_some() && s.int(stored.unwrap(), 1, NUMBER_MAX) { s.num(stored.unwrap())? } else { 0 };
    let active: i64 = if leased < 0 { recorded } else { leased + count_holding(s, base, lane, holders)? };
    let ordered: bool = is_ordered(s, base, Some(lane))?;
    let ceiling: Option<Text<'a>> = if ordered { Some(text!(b"1")) } else { limit };
    let is_full: bool = ceiling.is_some() && s.int(ceiling.unwrap(), 1, NUMBER_MAX) && active >= s.num(ceiling.unwrap())?;
    let rest: i64 = rest_of(s, base, lane)?;
    let wanted: i64 = if waits && !is_full && rest != 1 { 1 } else { 0 };
    let mut changes: i64 = drop_settings(s, base, lane, limit, weight)?;
    // A lane without a rate limit cannot be in cooldown.
    if rest == 2 {
        changes += s.zrem(&[Arg::Text(s.concat(&[base, text!(b"rest")])), Arg::Text(lane)])?;
    }
    changes += keep_order(s, base, lane, ordered, limit)?;
    // Remove first, which works at `maxmemory`. The lane then rejoins at the tail.
    if places != wanted {
        changes += 1 + s.lrem(&[Arg::Text(ring), Arg::Int(0), Arg::Text(lane)])?;
    }
    if stored.is_some() && active == 0 {
        changes += s.hdel(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(lane)])?;
    }
    if active > 0 && active != recorded {
        s.hset(&[Arg::Text(s.concat(&[base, text!(b"gactive")])), Arg::Text(lane), Arg::Int(active)])?;
        changes += 1;
    }
    if places != wanted && wanted == 1 {
        s.rpush(&[Arg::Text(ring), Arg::Text(lane)])?;
    }
    return Ok(if changes > 0 { MENDED } else { RIGHT });
}