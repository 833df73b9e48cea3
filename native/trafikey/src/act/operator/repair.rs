// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `REPAIR`: repairs one inconsistency, if it still exists.

use crate::runtime::*;
use crate::act::check::operator::repair::{check_repair};
use crate::act::step::claim::wake::{is_open, push_if_claimable};
use crate::act::step::repair::repair_job::{LEFT, MENDED, RIGHT, repair_job};
use crate::act::step::repair::repair_key::{repair_counter, repair_cursor, repair_dedup, repair_limiter, repair_repeat, repair_setting, repair_tokens, repair_wake, repair_workers};
use crate::act::step::repair::repair_lane::{repair_lane};

/// Arguments before the ids or fields.
pub const FIXED: i64 = 4;

/// Maximum ids or fields per call.
pub const MORE_MAX: i64 = 1000;

/// Unlinks a key that is unknown or has the wrong type.
pub fn drop_key<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, type_: Text<'a>, may_destroy: bool) -> Act<i64> {
    if keys.len() != 3 || s.holds(keys.get(2))? != type_ {
        return Ok(RIGHT);
    }
    if !may_destroy {
        return Ok(LEFT);
    }
    return Ok(if s.del(&[Arg::Text(keys.get(2))])? == 1 { MENDED } else { RIGHT });
}

/// Repairs the subject and returns 0, 1 or 2.
pub fn repair_subject<'a>(s: &Server<'a>, base: Text<'a>, args: List<'a, Text<'a>>, more: List<'a, Text<'a>>, open: bool) -> Act<i64> {
    let subject: Text<'a> = args.get(0);
    let name: Text<'a> = args.get(1);
    let may_destroy: bool = args.get(3) == text!(b"destroy");
    if subject == text!(b"job") {
        return Ok(repair_job(s, base, name, args.get(2), may_destroy, more)?);
    }
    if subject == text!(b"lane") {
        return Ok(repair_lane(s, base, name, more)?);
    }
    if subject == text!(b"wake") {
        return Ok(repair_wake(s, base, open)?);
    }
    if subject == text!(b"dedup") {
        return Ok(repair_dedup(s, base, name)?);
    }
    if subject == text!(b"cursor") {
        return Ok(repair_cursor(s, base)?);
    }
    if subject == text!(b"counter") {
        return Ok(repair_counter(s, base, name, may_destroy)?);
    }
    if subject == text!(b"limiter") {
        return Ok(repair_limiter(s, base)?);
    }
    if subject == text!(b"tokens") {
        return Ok(repair_tokens(s, base)?);
    }
    if subject == text!(b"workers") {
        return Ok(repair_workers(s, base)?);
    }
    if subject == text!(b"repeat") {
        return Ok(repair_repeat(s, base, args.get(2), name)?);
    }
    return Ok(repair_setting(s, base, name, may_destroy)?);
}

/// Keys: pending, base, optionally one to unlink. Arguments: subject, name, lane or empty, mode, ids or fields. Returns
/// 0, 1 or 2.
pub fn repair<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_repair(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let stop: i64 = args.len();
    if stop > MORE_MAX + FIXED {
        return Ok(Value::Error(text!(b"ERR EMQ.REPAIR bad argument more")));
    }
    let more: List<'a, Text<'a>> = s.list::<Text<'a>>(&[]);
    {
        let mut i: i64 = FIXED;
        while i < stop {
            more.push(args.get(i));
            i += 1;
        }
    }
    let base: Text<'a> = keys.get(1);
    // Delete an invalid key first, because it may be the one that stores the pause.
    if args.get(0) == text!(b"key") {
        return Ok(Value::from(drop_key(s, keys, args.get(1), args.get(3) == text!(b"destroy"))?));
    }
    let open: bool = is_open(s, base)?;
    let outcome: i64 = repair_subject(s, base, args, more, open)?;
    if outcome == MENDED {
        push_if_claimable(s, base, open)?;
    }
    return Ok(Value::from(outcome));
}