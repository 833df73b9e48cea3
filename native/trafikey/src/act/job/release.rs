// Generated from `src/transition/` by `npm run generate`. Do not edit: a test fails when this file is stale.

//! `RELEASE`: promotes one scheduled job before its due time.

use crate::runtime::*;
use crate::act::check::job::release::{check_release};
use crate::act::step::claim::promote_due::{promote_job};
use crate::act::step::claim::waiting::{read_place};
use crate::act::step::claim::wake::{is_open, push_if_claimable};

/// Keys: row, schedule, pending, base. Arguments: id. Returns 1, or -1 when the job is gone.
pub fn release<'a>(s: &Server<'a>, keys: List<'a, Text<'a>>, args: List<'a, Text<'a>>) -> Act<Value<'a>> {
    let refusal: Text<'a> = check_release(s, keys, args);
    if refusal != text!(b"") {
        return Ok(Value::Error(refusal));
    }
    let fields: List<'a, Option<Text<'a>>> = s.hmget(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"state")), Arg::Word(text!(b"group")), Arg::Word(text!(b"priority")), Arg::Word(text!(b"owner"))])?;
    if fields.pick(0).is_none() {
        return Ok(Value::from(-1));
    }
    // A delayed job in an ordered lane is already in position; only its due time blocks it.
    if fields.pick(0) == Some(text!(b"pending")) && s.hdel(&[Arg::Text(keys.get(0)), Arg::Word(text!(b"due"))])? == 1 {
        return Ok(Value::from(1));
    }
    if fields.pick(0) != Some(text!(b"scheduled")) {
        return Ok(Value::Error(text!(b"EMQSTATE not scheduled")));
    }
    let open: bool = is_open(s, keys.get(3))?;
    read_place(s, keys.get(3), fields.pick(1))?;
    s.zrem(&[Arg::Text(keys.get(1)), Arg::Text(args.get(0))])?;
    promote_job(s, keys.get(3), args.get(0), fields)?;
    push_if_claimable(s, keys.get(3), open)?;
    return Ok(Value::from(1));
}