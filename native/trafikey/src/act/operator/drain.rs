// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `DRAIN`: removes waiting jobs in batches.
//!
//! The order is `pending`, the schedule (if declared), lanes on the ring, then other lanes. Each non-empty lane yields a
//! job, which bounds the lanes visited. Empty lanes have a separate budget of the same size.

use crate::runtime::*;
use crate::act::check::operator::drain::{check_drain};
use crate::act::step::claim::reservation::{mark_drained};
use crate::act::step::claim::wake::{is_open, push_if_claimable};
use crate::act::step::event::event::{find_audience};
use crate::act::step::lane::lane::{lane_key};
use crate::act::step::lane::lane_index::{lane_changed};
use crate::act::step::lane::lane_scan::{LanePage, scan_lanes};
use crate::act::step::remove::drain::{drain_scheduled, drain_waiting};

/// Drains lanes from the head of the ring and drops the emptied ones. Returns the number of jobs removed.
pub fn drain_ring<'a>(s: &Server<'a>, base: Text<'a>, budget: i64, audience: i64) -> Act<i64> {
    let ring: Text<'a> = s.concat(&[base, text!(b"ring")]);
    let mut drained: i64 = 0;
    let mut empty: i64 = 0;
    while drained < budget && empty < budget {
        let group: Option<Text<'a>> = s.lindex(&[Arg::Text(ring), Arg::Int(0)])?;
        if group.is_none() {
            return Ok(drained);
        }
        let lane: Text<'a> = lane_key(s, base, group.unwrap());
        let removed: i64 = drain_waiting(s, base, lane, budget - drained, audience)?;
        if removed == 0 {
            empty += 1;
        } else {
            lane_changed(s, base, group.unwrap())?;
        }
        drained += removed;
        if s.exists(&[Arg::Text(lane)])? == 0 {
            s.lpop(&[Arg::Text(ring)])?;
        }
    }
    return Ok(drained);
}

/// Drains the lanes in a settings key, which must all be off the ring. Returns the number of jobs removed.
pub fn drain_named<'a>(s: &Server<'a>, base: Text<'a>, settings: Text<'a>, budget: i64, audience: i64) -> Act<i64> {
    let mut drained: i64 = 0;
    let mut looks: i64 = 0;
    let mut cursor: Text<'a> = text!(b"0");
    while drained < budget && looks < budget {
        let page: &'a LanePage<'a> = scan_lanes(s, base, settings, cursor)?;
        for lane in page.lanes.iter() {
            looks += 1;
            let removed: i64 = drain_waiting(s, base, lane_key(s, base, lane), budget - drained, audience)?;
            if removed > 0 {
                lane_changed(s, base, lane)?;
            }
            drained += removed;
        }
        cursor = page.cursor;
        if cursor == text!(b"0") {
            return Ok(drained);
        }
    }
    return Ok(drained);
}

/// Keys: pending, base and optionally schedule. Arguments: budget, lanes. Returns how many jobs were removed.
pub fn drain<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_drain(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let base: Text<'a> = keys.get(1);
    let budget: i64 = s.num(args.get(0))?;
    let open: bool = is_open(s, base)?;
    let audience: i64 = find_audience(s, base)?;
    let mut drained: i64 = drain_waiting(s, base, keys.get(0), budget, audience)?;
    if keys.len() > 2 {
        drained += drain_scheduled(s, base, keys.get(2), budget - drained, audience)?;
    }
    if args.get(1) == text!(b"1") {
        drained += drain_ring(s, base, budget - drained, audience)?;
        // Lanes on the ring must be drained through it, so that their ring entries are removed too.
        if s.llen(&[Arg::Text(s.concat(&[base, text!(b"ring")]))])? == 0 {
            drained += drain_named(s, base, text!(b"paused"), budget - drained, audience)?;
            drained += drain_named(s, base, text!(b"glimit"), budget - drained, audience)?;
            // Lanes with a rate limit may be in cooldown.
            drained += drain_named(s, base, text!(b"rate"), budget - drained, audience)?;
        }
    }
    if s.exists(&[Arg::Text(keys.get(0))])? == 0 {
        mark_drained(s, base)?;
    }
    push_if_claimable(s, base, open)?;
    return Ok(Value::from(drained));
}