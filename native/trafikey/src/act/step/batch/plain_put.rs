// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! The fast path of `PUT`: bare adds of one priority whose IDs and aliases are free. It gives up before its first write
//! if anything is unusual.

use crate::runtime::*;
use crate::act::step::batch::batch::{Batch, publish_by_ref, start_batch, whole_or};
use crate::act::step::batch::put_job::{store_new};
use crate::act::step::batch::step_syntax::{BARE_ADD_WIDTH, is_bare_add};
use crate::act::step::bulk::{are_distinct};
use crate::act::step::claim::waiting::{place_all, side_of};
use crate::act::step::claim::wake::{push_if_claimable};

/// As many as fit in one entry of the change log.
pub const JOBS_MAX: i64 = 100;

#[cold]
pub fn publish_added<'a>(s: &Server<'a>, base: Text<'a>, now: Text<'a>, ids: List<'a, Text<'a>>, changes: List<'a, Text<'a>>) -> Act<()> {
    let batch: &'a Batch<'a> = start_batch(s, base, now)?;
    let stop: i64 = ids.len();
    {
        let mut i: i64 = 0;
        while i < stop {
            publish_by_ref(s, batch, text!(b"added"), ids.get(i), changes.get(i * 2), s.list(&[text!(b"state"), text!(b"pending"), text!(b"name"), changes.get(i * 2 + 1)]))?;
            i += 1;
        }
    }
    Ok(())
}

#[cold]
pub fn move_to_back<'a>(s: &Server<'a>, base: Text<'a>, ids: List<'a, Text<'a>>, level: Text<'a>) -> Act<()> {
    place_all(s, base, ids, None, s.num(level)?, side_of(text!(b"fifo"), true, false))?;
    Ok(())
}

/// Adds the jobs in ID order, which is usually the order of arrival, and corrects it otherwise.
pub fn append_new<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, ids: List<'a, Text<'a>>, level: Text<'a>) -> Act<()> {
    let stop: i64 = ids.len();
    let members: List<'a, Text<'a>> = s.list(&[level, ids.get(0)]);
    {
        let mut i: i64 = 1;
        while i < stop {
            members.set(i * 2, level);
            members.set(i * 2 + 1, ids.get(i));
            i += 1;
        }
    }
    s.zadd(s.spread(&[Arg::Text(keys.get(1))], members))?;
    // Without priorities the jobs end the whole set, and a read by rank is cheaper than one by score.
    if stop == 1 && level == text!(b"0") && s.zrange(&[Arg::Text(keys.get(1)), Arg::Word(text!(b"-1")), Arg::Word(text!(b"-1"))])?.get(0) == ids.get(0) {
        return Ok(());
    }
    let last: List<'a, Text<'a>> = s.zrange(&[Arg::Text(keys.get(1)), Arg::Text(s.concat(&[text!(b"("), level, text!(b".5")])), Arg::Text(level), Arg::Word(text!(b"BYSCORE")), Arg::Word(text!(b"REV")), Arg::Word(text!(b"LIMIT")), Arg::Word(text!(b"0")), Arg::Int(stop)])?;
    let mut at: i64 = 0;
    while at < stop && last.get(at) == ids.get(stop - 1 - at) {
        at += 1;
    }
    if at < stop {
        move_to_back(s, keys.get(0), ids, level)?;
    }
    Ok(())
}

/// Runs the groups at `from` and appends their replies. Returns where it stopped.
pub fn plain_put<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>, from: i64, replies: List<'a, Value<'a>>) -> Act<i64> {
    if !is_bare_add(args, from) {
        return Ok(from);
    }
    let base: Text<'a> = keys.get(0);
    let level: Text<'a> = args.get(from + 8);
    let settings: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"serial")), Arg::Word(text!(b"changes_left")), Arg::Word(text!(b"order")), Arg::Word(text!(b"paused"))])?;
    let serial: i64 = whole_or(s, settings.pick(0), 0)?;
    let ids: List<'a, Text<'a>> = s.list(&[text!(b"")]);
    let free: List<'a, Text<'a>> = s.list(&[text!(b""), text!(b"")]);
    let changes: List<'a, Text<'a>> = s.list(&[text!(b""), text!(b"")]);
    let mut has_aliases: bool = false;
    let mut count: i64 = 0;
    let mut at: i64 = from;
    while count < JOBS_MAX && is_bare_add(args, at) && args.get(at + 8) == level {
        let mut ref_: Text<'a> = args.get(at + 4);
        if ref_ == text!(b"") {
            ref_ = s.concat(&[text!(b"%id:"), s.text(serial + count + 1)]);
        } else {
            has_aliases = true;
        }
        ids.set(count, args.get(at + 3));
        free.set(count * 2, s.concat(&[base, text!(b"job:"), args.get(at + 3)]));
        free.set(count * 2 + 1, s.concat(&[base, text!(b"de:"), ref_]));
        changes.set(count * 2, ref_);
        changes.set(count * 2 + 1, args.get(at + 5));
        count += 1;
        at += BARE_ADD_WIDTH;
    }
    let left: i64 = whole_or(s, settings.pick(1), 0)? - count;
    if left <= 0 || settings.pick(2).is_none() || !(are_distinct(s, if has_aliases { free } else { ids })) {
        return Ok(from);
    }
    let has_audience: bool = s.exists(s.spread(&[Arg::Text(s.concat(&[base, text!(b"listeners")]))], free))? > 0;
    if has_audience && s.exists(s.spread(&[], free))? > 0 {
        return Ok(from);
    }
    append_new(s, keys, ids, level)?;
    {
        let mut i: i64 = 0;
        while i < count {
            store_new(s, free.get(i * 2), free.get(i * 2 + 1), changes.get(i * 2), text!(b""), args, from + i * BARE_ADD_WIDTH + 2)?;
            replies.push(Value::from(changes.get(i * 2)));
            i += 1;
        }
    }
    s.hset(&[Arg::Text(s.concat(&[base, text!(b"meta")])), Arg::Word(text!(b"serial")), Arg::Int(serial + count), Arg::Word(text!(b"changes_left")), Arg::Int(left)])?;
    s.xadd(s.spread(&[Arg::Text(s.concat(&[base, text!(b"stream:changes")])), Arg::Word(text!(b"*")), Arg::Word(text!(b"event")), Arg::Word(text!(b"enqueued")), Arg::Word(text!(b"from")), Arg::Word(text!(b""))], changes))?;
    push_if_claimable(s, base, settings.pick(3).is_none())?;
    if has_audience {
        publish_added(s, base, args.get(0), ids, changes)?;
    }
    return Ok(at);
}